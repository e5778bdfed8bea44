"""A cluster in the lab, for the duration of a `with` block."""

from __future__ import annotations

import itertools
import json
import os
import re
import select
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from types import TracebackType
from typing import Any

from tests.stacks.stack import CACHE

from . import places, services, soundness
from .inside import DROP, ENVIRONMENT, LabError, peek
from .node import Node, ask
from .plan import DESK, Plan
from .priority import favour_corosync
from .switch import Switch

CHECKOUT = Path(__file__).parents[2]
UNSHARE = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child")
START_LIMIT = 30.0
END_LIMIT = 15.0
POLL = (0.2, 0.4, 0.6, 1.0)
"""The pauses grow, because the questions take processor time from the cluster that should answer."""
_numbers = itertools.count(1)


class Cluster:
    """A cluster from a plan. `wait`: return only when it is healthy, within `limit` seconds."""

    def __init__(
        self, plan: Plan, name: str | None = None, *, wait: bool = True, limit: float = 90
    ) -> None:
        problem = plan.problem()
        if problem:
            raise ValueError(problem)
        self.plan = plan
        self.name = name or f"test-{os.getpid()}-{next(_numbers)}"
        if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_-]{0,40}", self.name):
            raise ValueError(f"a cluster cannot be called {self.name!r}")
        self.nodes = tuple(Node(self.name, plan, node) for node in plan.names)
        self.desk = Node(self.name, plan.at_desk, DESK)
        self.remotes = tuple(Node(self.name, plan.at_desk, remote) for remote in plan.remotes)
        self.machines = (*self.nodes, *self.remotes)
        """These computers run resources."""
        self.switch = Switch(self.name, plan)
        self.left_off: set[Node] = set()
        """A test has powered these nodes off, so nobody waits for their boot."""
        self._wait, self._limit = wait, limit
        self._process: subprocess.Popen[bytes] | None = None
        self._ended = threading.Event()

    @classmethod
    def running(cls, name: str) -> Cluster:
        """A cluster that another process started; see `places.names`."""
        state = places.state(name)
        if not state or not places.alive(state["pid"], state["birth"]):
            raise LabError(f"there is no cluster {name!r}")
        plan = Plan(**state["plan"])
        plan = plan._replace(
            services=tuple(plan.services), remotes=tuple(plan.remotes), unames=tuple(plan.unames)
        )
        return cls(plan, name)

    def __enter__(self) -> Cluster:
        self.start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def __getitem__(self, name: str) -> Node:
        """A node by its name in the lab or in Pacemaker, or by its host name."""
        for node in self.nodes:
            if name in (node.name, node.uname):
                return node
        for node in self.nodes:
            if peek(node.pid, "root/etc/hostname").strip() == name:
                return node
        raise LabError(f"no node {name!r}; there are {', '.join(self.plan.names)}")

    def start(self, *, keep: bool = False) -> None:
        """Start it; `keep`: it keeps running when this process ends."""
        places.sweep_dead()
        try:
            places.place(self.name).mkdir(parents=True)
        except FileExistsError:
            raise LabError(f"there is a cluster {self.name!r} already") from None
        plan = json.dumps(self.plan._replace(files=dict(self.plan.files))._asdict())
        places.plan_file(self.name).write_text(plan, encoding="utf-8")
        arguments = [f"{__package__}.supervisor", self.name, *(["--keep"] if keep else [])]
        with places.log(self.name).open("wb") as log:
            # The pipe keeps the cluster alive: it closes when this process ends, for whatever
            # reason.
            self._process = subprocess.Popen(
                [*DROP, *UNSHARE, sys.executable, "-B", "-m", *arguments],
                cwd=CHECKOUT,
                env=ENVIRONMENT | {"HADOCTOR_TEST_CACHE": str(CACHE)},
                stdin=subprocess.DEVNULL if keep else subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                # Ctrl-C is for the tests, which then stop the cluster cleanly.
                start_new_session=True,
            )
        self._ended.clear()
        threading.Thread(
            target=favour_corosync, args=(self.nodes, self._ended), daemon=True
        ).start()
        try:
            self._until_ready()
            for node in self.nodes:
                node.wait_booted()
            if self.plan.firewall != "none":
                for node in self.nodes:
                    node.firewall(self.plan.firewall)
            if self._wait:
                self.wait_sound(self._limit)
        except BaseException:
            self.close()
            raise

    def _until_ready(self) -> None:
        assert self._process is not None
        assert self._process.stdout is not None
        log = places.log(self.name).open()
        ready, _, _ = select.select([self._process.stdout], [], [], START_LIMIT)
        with log:
            if not ready or not self._process.stdout.readline():
                raise LabError(f"the cluster does not start: {log.read()[-2000:]}")

    def close(self) -> None:
        """Stop it and leave nothing behind."""
        self._ended.set()
        process, self._process = self._process, None
        state = places.state(self.name)
        with suppress(LabError):
            if state:
                ask(self.name, {"action": "down"})
        if process is not None:
            for pipe in (process.stdin, process.stdout):
                if pipe is not None:
                    pipe.close()
            try:
                process.wait(END_LIMIT)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        elif state:
            _wait_for_end(state)
        # Does nothing after a clean stop.
        places.sweep(self.name)

    def sound(self) -> list[str]:
        """Its problems; empty if it is healthy, see `soundness`."""
        plan = self._plan_of_members()
        return soundness.problems(plan, self.nodes[: plan.nodes]) or services.problems(self)

    def _plan_of_members(self) -> Plan:
        """A spare node is a member once the corosync.conf of the first node names it."""
        first, last = self.nodes[0], self.nodes[-1]
        if self.plan.spare and last.name not in first.read("/etc/corosync/corosync.conf").split():
            return self.plan.without_spare
        return self.plan

    def wait_sound(self, limit: float = 60) -> None:
        """Wait until it is healthy; raise an error after `limit` seconds."""
        deadline = time.monotonic() + limit
        pauses = itertools.chain(POLL, itertools.repeat(POLL[-1]))
        while problems := self.sound():
            if time.monotonic() > deadline:
                raise LabError(f"not sound after {limit} s: {'; '.join(problems)}\n{self.logs()}")
            time.sleep(next(pauses))
            plan = self._plan_of_members()
            while time.monotonic() < deadline and not soundness.promising(plan, self.nodes[0]):
                time.sleep(next(pauses))

    def logs(self, lines: int = 15) -> str:
        """The last lines of the logs of all nodes, for error messages."""
        files = "/var/log/boot.log /var/log/corosync/corosync.log /var/log/pacemaker/pacemaker.log"
        told = []
        for node in self.nodes:
            with suppress(LabError):
                told.append(f"{node.name}:\n{node.sh(f'tail -n {lines} {files} 2>/dev/null').out}")
        return "\n".join(told)


def _wait_for_end(state: dict[str, Any]) -> None:
    deadline = time.monotonic() + END_LIMIT
    while places.alive(state["pid"], state["birth"]):
        if time.monotonic() > deadline:
            raise LabError("the cluster does not end")
        time.sleep(0.02)
