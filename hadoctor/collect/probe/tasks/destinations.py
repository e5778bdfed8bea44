"""Finds the servers that the lines of a service name, and whether this node reaches them. This module also
runs under Python 3.6."""

from __future__ import annotations

import errno
import os
import re
import selectors
import socket
import struct
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack
from ipaddress import ip_address
from itertools import groupby

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.footprint import Destination

CONNECT_TIMEOUT = 1.5
"""Seconds to wait for a server. The kernel repeats its first packet after one second."""
DESTINATIONS_MAX = 128
_IPV4 = r"\d{1,3}(?:\.\d{1,3}){3}"
_HOST = rf"{_IPV4}|\[[\da-fA-F:]+\]|[A-Za-z][A-Za-z\d.-]{{0,100}}"
_URL = re.compile(rf"(?<!\w)(\w+)://(?:[^\s/]*@)?({_HOST})(?::(\d{{1,5}}))?(?![\w.@:$-])")
_HOST_AND_PORT = re.compile(rf"(?<![\w.:/$%{{\[-])({_HOST}):(\d{{2,5}})(?![\w.@:-])")
_QUOTED_PAIR = re.compile(rf"""\(["']({_HOST})["'], *(?:port *= *)?(\d{{2,5}})\b""")
_SETTING = re.compile(r"""(?:export +|: +\$\{)?["'-]*([\w.-]*)["']?[\s=:]*["']?(.*?)["',;}]*""")
_HOST_KEY = re.compile(r"(.*?)(?:host(?:name)?|server|addr(?:ess)?|ip)")
_NO_DESTINATION = re.compile(
    r"listen|bind|redirect|return|rewrite|header|server_?name|allow|deny|acl|advertise|announce|origin"
    r"|refer|reverse|error_?(?:page|doc)|replicaof|slaveof|conninfo|peer|syslog|http-|^(?:echo|print|user|group|chown)"
    r"|(?<![a-z])log(?:ger)?(?![a-z])"
)
"""Matches the keywords of lines with the service's own addresses, those of its other instances, or text."""
_XML_LINE = re.compile(r"<[!?\w]|xmlns|^\w+://")
"""Matches the lines in which a URL is likely to be the name of a format or a licence."""
_SECRET_LINE = re.compile(r"(?i)auth|passw|secret|token|cred")
_DEFAULT_PORTS = {"http": 80, "https": 443, "ldap": 389, "ldaps": 636, "redis": 6379, "amqp": 5672}


def named_destinations(lines: Sequence[tuple[str, str]]) -> list[Destination]:
    """Returns the servers that these lines name, without their addresses. Adjacent lines with the same
    keyword are a pool."""
    settings = []
    for line, place in lines:
        # In a program, only a string can name a server.
        if ".py:" in place and not re.search(r"""["']|= *\d+$""", line):
            continue
        match = _SETTING.fullmatch(line)
        settings.append(
            (match[1].lower(), match[2], line, place) if match else ("", "", line, place)
        )
    ports = {key: int(value) for key, value, _, _ in settings if re.fullmatch(r"\d{1,5}", value)}
    # A proxy gives its pools names that are used like those of hosts.
    pool_names = {value.split()[0] for key, value, _, _ in settings if key == "upstream" and value}
    destinations: dict[tuple[str, int, str], Destination] = {}
    for keyword, group in groupby(settings, lambda setting: re.sub(r"\d", "", setting[0])):
        if _NO_DESTINATION.search(keyword):
            continue
        named = [
            ([*_endpoints(key, value, line, ports)], place) for key, value, line, place in group
        ]
        hosts = {host for endpoints, _ in named for host, _ in endpoints}
        has_pool = len(hosts) > 1 and sum(bool(endpoints) for endpoints, _ in named) > 1
        for endpoints, place in named:
            for host, port in endpoints:
                is_listed = any(other != host and port == same for other, same in endpoints)
                pool = f"{named[0][1]} {keyword}" if has_pool or is_listed else ""
                if host not in pool_names and port < 65536:
                    destinations.setdefault(
                        (host, port, pool), Destination(host, port, "", place, pool)
                    )
    return [*destinations.values()][:DESTINATIONS_MAX]


def _endpoints(key: str, value: str, line: str, ports: dict[str, int]) -> Iterator[tuple[str, int]]:
    """Yields the hosts in a line, each with its port or 0. `ports` has all settings that are numbers."""
    pairs = [
        (host, int(port or _DEFAULT_PORTS.get(scheme, 0)))
        for scheme, host, port in _URL.findall(line)
        if scheme not in ("balancer", "file", "unix") and (port or not _XML_LINE.search(line))
    ]
    # A user with a password of digits looks like a host with a port.
    if not _SECRET_LINE.search(line):
        rest = re.sub(r"://\S*?(?=[\s,]|$)", " ", line)
        matches = (*_HOST_AND_PORT.findall(rest), *_QUOTED_PAIR.findall(rest))
        pairs += ((host, int(port)) for host, port in matches)
        prefix = _HOST_KEY.fullmatch(key)
        host = re.fullmatch(rf"({_HOST})|(?:\S+ +)?({_IPV4})(?: .*)?", value)
        if prefix and host and not pairs:
            port = ports.get(f"{prefix[1]}port", 0)
            # Without a port, a single word is more likely to be a switch or a variable.
            if port or "." in host[0]:
                pairs.append((host[1] or host[2], port))
    return ((host.strip("[]").lower(), port) for host, port in pairs)


def resolve_hosts(world: World, hosts: Iterable[str]) -> dict[str, str]:
    """Returns an address for each host, or an empty string if it has none. All are looked up at once."""
    addresses = {host: host for host in hosts}

    def look_up(name: str) -> None:
        answer = world.resolve(name)
        # Servers more often lack IPv6 than IPv4, and most clients try both.
        ordered = (
            () if isinstance(answer, Unknown) else sorted(answer, key=lambda text: ":" in text)
        )
        addresses[name] = ordered[0] if ordered else ""

    names = [host for host in addresses if not re.fullmatch(rf"{_IPV4}|.*:.*", host)]
    threads = [threading.Thread(target=look_up, args=(name,)) for name in names]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return addresses


def is_server_address(address: str) -> bool:
    """Returns whether an address means the same server on every node, or the node itself. A link-local one
    does not; it may also be the metadata service of a cloud."""
    try:
        parsed = ip_address(address)
    except ValueError:
        return False
    is_netmask = address.startswith("255.")
    return not (parsed.is_unspecified or parsed.is_multicast or parsed.is_link_local or is_netmask)


def source_address(address: str) -> str:
    """Returns the address from which this node would send to another; empty if it has no route. Connecting
    a UDP socket sends nothing."""
    try:
        with socket.socket(_family(address), socket.SOCK_DGRAM) as datagrams:
            datagrams.connect((address, 9))
            return str(datagrams.getsockname()[0])
    except OSError:
        return ""


def why_unreachable(endpoints: Iterable[tuple[str, int]]) -> dict[tuple[str, int], str]:
    """Returns for each address and port why this node does not reach it; empty if it does. For the port 0,
    a route is enough."""
    reasons = {
        endpoint: "" if source_address(endpoint[0]) else "there is no route"
        for endpoint in endpoints
    }
    routed = [endpoint for endpoint, why in reasons.items() if endpoint[1] and not why]
    reasons.update(knock(routed[:DESTINATIONS_MAX]))
    return reasons


def knock(endpoints: Sequence[tuple[str, int]]) -> dict[tuple[str, int], str]:
    """Begins a TCP connection to each address and port at once, and returns the errors.

    The handshake is reset instead of completed, so the server's program never sees a client. MySQL would
    otherwise block this node after 100 connections without a login."""
    errors = dict.fromkeys(endpoints, "it does not answer")
    with ExitStack() as stack:
        selector = stack.enter_context(selectors.PollSelector())
        for endpoint in endpoints:
            stream = stack.enter_context(socket.socket(_family(endpoint[0])))
            stream.setblocking(False)
            stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
            stream.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            code = stream.connect_ex(endpoint)
            if code == errno.EINPROGRESS:
                selector.register(stream, selectors.EVENT_WRITE, (stream, endpoint))
            else:
                errors[endpoint] = _error_text(code)
        deadline = time.monotonic() + CONNECT_TIMEOUT
        while selector.get_map():
            events = selector.select(max(0.0, deadline - time.monotonic()))
            if not events:
                break
            for key, _ in events:
                stream, endpoint = key.data
                errors[endpoint] = _error_text(
                    stream.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
                )
                selector.unregister(stream)
                stream.close()
    return errors


def _error_text(code: int) -> str:
    return os.strerror(code).lower() if code else ""


def _family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET
