"""Interrupts a rollout at a random moment, lets the next run clean up, and reports what was violated."""

from __future__ import annotations

import hashlib
import json
import os
import random
import re
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import NamedTuple

from .cluster import Cluster
from .faults import CONF, KEY
from .inside import ENVIRONMENT, LabError
from .node import Node
from .plan import DESK, FLOATING, Plan
from .polling import until

KILL, DESK_CUT, NODE_CUT, POWER = BLOWS = ("kill -9", "desk cut off", "node cut off", "power off")
LIMIT = 300.0
_STEP = re.compile(
    r"\s*(installing /|reloading|stopping|starting|turning|putting|bringing|restoring)"
)
_OUTAGE = re.compile(r"outage", re.IGNORECASE)


class Kind(NamedTuple):
    name: str
    steps: int
    """How many it prints on two nodes."""
    first: Callable[[Cluster], list[str]]
    again: Callable[[Cluster], list[str]]
    """The next run."""
    files: Callable[[Plan], Mapping[str, str]] = lambda _: {}
    """The fault."""
    transport: str = "knet"


class Trial(NamedTuple):
    seed: int
    kind: str
    nodes: int
    blow: str
    after: str
    """The last step before the blow."""
    interrupted: bool
    quorum: bool
    """Whether the nodes that were not hit had quorum before the next run."""
    unanswered: int
    """Echo requests to the floating address."""
    violations: tuple[str, ...]
    log: str


def tried(seed: int, kinds: tuple[Kind, ...]) -> Trial:
    """Consecutive seeds cover all pairs of a kind and a blow."""
    chance = random.Random(seed)
    kind = kinds[seed % len(kinds)]
    blow = BLOWS[(seed // len(kinds) + seed % len(kinds)) % len(BLOWS)]
    # Of two nodes that lose each other, either may be fenced.
    size = 3 if blow == NODE_CUT else chance.choice((2, 2, 3))
    plan = Plan(size, kind.transport, pacemaker=True, full=True, desk=True, token=3000)
    with Cluster(plan._replace(files=kind.files(plan)), limit=LIMIT) as cluster:
        victim = chance.choice(cluster.nodes)
        hit = victim if blow in (NODE_CUT, POWER) else None
        pids = {node: node.pid for node in cluster.nodes if node is not hit}
        old = _files(cluster.nodes[0])
        with _client(cluster) as lost:
            step, delay = chance.randint(1, kind.steps), chance.random() ** 2 * 2
            after, running, log = struck(cluster, kind, (step, delay), blow, victim)
            healed(cluster, victim)
            torn = [f"{node.name}: {one}" for node in cluster.nodes for one in _torn(node, old)]
            quorum = until(lambda: _quorate(pids), bool, 60)
            again = cluster.desk.run(*kind.again(cluster), timeout=LIMIT)
            log += f"--- {blow} ({victim.name}); the next run:\n{again.out}{again.err}"
            found = [*torn, *until(lambda: _unfinished(cluster), lambda left: not left, 60)]
        found += [f"the next run ended with {again.code}"] * bool(again.code)
        found += [f"{node.name} was fenced" for node, pid in pids.items() if node.pid != pid]
        if lost and hit is None and not _OUTAGE.search(log):
            found.append("an outage that the plan did not announce")
        log += cluster.logs(40) if found else ""
    return Trial(seed, kind.name, size, blow, after, running, quorum, len(lost), (*found,), log)


def struck(
    cluster: Cluster, kind: Kind, moment: tuple[int, float], blow: str, victim: Node
) -> tuple[str, bool, str]:
    """The last step, whether hadoctor was still running, and its output."""
    script = ("sh", "-c", 'echo $$ > /run/pid; exec "$@"', "sh", *kind.first(cluster))
    with subprocess.Popen(
        [*cluster.desk.enter(), "timeout", str(LIMIT), *script],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env=ENVIRONMENT | {"PYTHONUNBUFFERED": "1"},
        text=True,
    ) as process:
        assert process.stdout is not None
        log, steps = "", []
        while len(steps) < moment[0] and (line := process.stdout.readline()):
            log += line
            steps += [line.strip()] * bool(_STEP.match(line))
        time.sleep(moment[1])  # The random moment within this step.
        running = process.poll() is None
        if blow == KILL:
            cluster.desk.sh("kill -9 $(cat /run/pid)")
        elif blow == POWER:
            victim.power("off")
        else:
            cluster.switch.cut(DESK if blow == DESK_CUT else victim.name)
        return "".join(steps[-1:]), running, f"{log}--- about here\n{process.stdout.read()}"


def healed(cluster: Cluster, victim: Node) -> None:
    """Returns when all nodes are on, and have noticed that hadoctor is gone."""
    cluster.switch.heal()
    if victim.pid is None:
        # Otherwise it would be switched on first, and fenced afterwards.
        other = next(one for one in cluster.nodes if one is not victim)
        online = re.compile(rf'<node name="{victim.name}" id="\d+" online="true"')
        status = ("crm_mon", "--one-shot", "--output-as=xml")
        until(lambda: victim.pid or not online.search(other.run(*status).out), bool, 60)

    def ready() -> bool:
        with suppress(LabError):
            if victim.pid is None and not _is_being_fenced(cluster, victim):
                victim.power("on")
            free = "systemctl is-active ssh && flock -n /var/lib/hadoctor/lock true"
            if all(node.sh(free).code == 0 for node in cluster.nodes):
                return not _is_being_fenced(cluster, victim)
        return False

    until(ready, bool, 120)
    # In the lab, a node has a new MAC address each time that it is switched on.
    cluster.desk.run("ip", "neigh", "flush", "all", check=True)


def _is_being_fenced(cluster: Cluster, victim: Node) -> bool:
    """Pacemaker fences a lost node some seconds later, even if it is back by then."""
    other = next(one for one in cluster.nodes if one is not victim)
    shown = other.run("crm_mon", "--one-shot", "--output-as=xml").out
    acts = 'with_quorum="true"' in shown and 'maintenance-mode="true"' not in shown
    return acts and ('unclean="true"' in shown or 'status="pending"' in shown)


def _files(node: Node) -> list[bytes]:
    return [bytes.fromhex(node.run("od", "-Anone", "-vtx1", one).out) for one in (CONF, KEY)]


def _torn(node: Node, old: list[bytes]) -> Iterator[str]:
    """Each file is the old one, or one that was staged. Of an installed key, only the digest is kept."""
    runs = "/var/lib/hadoctor/rollouts/*"
    staged = node.sh(f"sha256sum {runs}/*.after; cat {runs}/*.digest").out
    for path, now, before in zip((CONF, KEY), _files(node), old, strict=True):
        if now != before and hashlib.sha256(now).hexdigest() not in staged:
            yield f"{path} is half written"


def _quorate(nodes: Iterable[Node]) -> bool:
    with suppress(LabError):
        return all(node.run("corosync-quorumtool", "-s").code == 0 for node in nodes)
    return False


def _unfinished(cluster: Cluster) -> list[str]:
    if problems := cluster.sound():
        return problems
    if len({tuple(_files(node)) for node in cluster.nodes}) > 1:
        problems.append("the nodes have different files")
    cat = "cat /var/lib/hadoctor/rollouts/*/run.json"
    records = [json.loads(one) for node in cluster.nodes for one in node.sh(cat).out.splitlines()]
    ended = {one["identity"] for one in records if one["state"] in ("done", "undone")}
    problems += [f"{one} is not finished" for one in {one["identity"] for one in records} - ended]
    for node in cluster.nodes:
        left = "ls -A /etc/corosync | grep hadoctor; systemctl --no-legend list-units 'hadoctor*'"
        problems += [f"{node.name}: left over: {one}" for one in node.sh(left).out.splitlines()]
    return problems


@contextmanager
def _client(cluster: Cluster) -> Iterator[list[int]]:
    """Pings the floating address from the switch. Afterwards, the list has the unanswered requests."""
    lost: list[int] = []
    with tempfile.TemporaryFile("w+") as out:
        command = [*cluster.switch.enter(), "ping", "-n", "-i", "0.1", FLOATING]
        with subprocess.Popen(command, stdout=out, stderr=subprocess.DEVNULL) as process:
            try:
                yield lost
            finally:
                process.terminate()
        out.seek(0, os.SEEK_SET)
        answered = {int(one) for one in re.findall(r"icmp_seq=(\d+) ttl", out.read())}
    assert answered, "the floating address never answered"
    lost += sorted(set(range(1, max(answered))) - answered)
