"""A client of the services in a cluster of `layout`. It is connected to the switch."""

from __future__ import annotations

import ctypes
import re
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from . import places
from .cluster import Cluster
from .copies import ADDRESS, PRIMARY, Copies, copies_on, machines_of
from .inside import LabError
from .network import mac
from .node import Node
from .plan import FLOATING
from .services import NGINX

SAMPLING = 0.25
PATIENCE = 2.0
"""A request for the web page fails after these seconds."""
_CLONE_NEWNET = 0x40000000


def keep_arp_cache(cluster: Cluster) -> None:
    """Lets the client trust its ARP cache for an hour, as a router does. Linux asks again within a minute."""
    hour = "3600000"
    table = ("ip", "ntable", "change", "name", "arp_cache", "dev", "br0")
    times = ("base_reachable", hour, "delay_probe", hour, "gc_stale", hour)
    cluster.switch.run(*table, *times, check=True)


def sends_to(cluster: Cluster, address: str, node: Node) -> bool:
    """Returns whether the client's ARP cache has this node for the address."""
    return mac(node.address()) in cluster.switch.run("ip", "neigh", "show", address).out


def reaches(cluster: Cluster, address: str) -> bool:
    return cluster.switch.run("ping", "-c", "1", "-W", str(PATIENCE), address).code == 0


def web_status(cluster: Cluster) -> int | None:
    """Asks nginx for its page. Returns None without an answer, or if the cluster has no nginx."""
    if NGINX.name not in cluster.plan.services:
        return None
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(_request, cluster).result()


def _request(cluster: Cluster) -> int | None:
    """Moves the calling thread into the network of the switch for good. Starting curl four times a
    second would cost more than the cluster does."""
    with Path(f"/proc/{places.state(cluster.name)['pid']}/ns/net").open("rb") as network:
        if ctypes.CDLL(None).setns(network.fileno(), _CLONE_NEWNET):
            raise LabError("the client cannot enter the network of the switch")
    try:
        with closing(HTTPConnection(NGINX.address, NGINX.port, timeout=PATIENCE)) as connection:
            connection.request("GET", "/")
            return connection.getresponse().status
    except (OSError, HTTPException):
        return None


class Client:
    """Uses the service for the duration of a `with` block: it pings the floating address, fetches
    the web page, and notes where the services run."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._boots = {node.name: node.pid for node in cluster.machines}
        self._ended = threading.Event()
        self._first = copies_on(self._boots)
        self.copies: set[Copies] = set()
        self.moves: set[str] = set()
        self.rebooted: list[str] = []
        self.without_answer = 0.0
        self.without_primary = 0.0
        self.without_page = 0.0
        self.error_pages: set[int] = set()

    def __enter__(self) -> Client:
        self._replies = tempfile.TemporaryFile("w+")
        command = [*self._cluster.switch.enter(), "ping", "-O", "-n", "-i", str(SAMPLING), FLOATING]
        self._ping = subprocess.Popen(command, stdout=self._replies, stderr=subprocess.DEVNULL)
        self._threads = ThreadPoolExecutor(2)
        self._watchers = [self._threads.submit(watch) for watch in (self._sample, self._browse)]
        return self

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        self._threads.shutdown()
        self._ping.terminate()
        self._ping.wait()
        for watcher in self._watchers:
            watcher.result()
        with self._replies as replies:
            replies.seek(0)
            said = replies.read()
        # Counting packets instead of seconds ignores the time in which ping itself could not run.
        answered = sorted(map(int, re.findall(r"bytes from .* icmp_seq=(\d+)", said)))
        last = max(map(int, re.findall(r"icmp_seq=(\d+)", said)), default=0)
        gaps = (end - start for start, end in zip([0, *answered], [*answered, last], strict=True))
        self.without_answer = SAMPLING * max(gaps)
        nodes = self._cluster.machines
        self.rebooted = [node.name for node in nodes if node.pid != self._boots[node.name]]

    def _sample(self) -> None:
        missing, previous = 0, self._first
        had_primary = machines_of(PRIMARY, self._first)
        while not self._ended.wait(SAMPLING):
            copies = copies_on(self._boots)
            missing = 0 if machines_of(PRIMARY, copies) or not had_primary else missing + 1
            self.without_primary = max(self.without_primary, SAMPLING * missing)
            for what, name in copies - self._first:
                if what in (ADDRESS, PRIMARY) and machines_of(what, self._first):
                    self.moves.add(f"{what} moved to {name}")
            # The machines are read in turn, so one sample may see both ends of a move.
            self.copies.add(copies & previous)
            previous = copies

    def _browse(self) -> None:
        failing_since = None
        while NGINX.name in self._cluster.plan.services and not self._ended.wait(SAMPLING):
            asked = time.monotonic()
            status = _request(self._cluster)
            if status == HTTPStatus.OK:
                failing_since = None
                continue
            failing_since = failing_since or asked
            self.without_page = max(self.without_page, time.monotonic() - failing_since)
            if status:
                self.error_pages.add(status)
