"""Each simple fault ends in each situation, for a user who only does what the last line says.

The user starts with `diagnose --fix`, and agrees to everything. The judges are the nodes and a client.
The table runs on two sites, because a friendly one hides faults."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import pytest

from tests.docs.pages import shows
from tests.docs.readme import PORT_IS_FREE, PORT_IS_TAKEN, Dialogue
from tests.tiers import by_tier, typical

from . import executed, soundness, tutorial
from .administrator import sh
from .cluster import Cluster
from .failed_resources import set_meta
from .faults import CONF
from .fixtures import lab
from .inside import LabError
from .lab import Lab
from .mishaps import AWAIT_ELECTION, CLOSE_PORTS, START, STOP, TAKE_WEB_PORT
from .node import Node
from .obedient import Command, Step, last_line, run_line, steps_in
from .polling import until
from .service_faults import BY_NAME
from .services import LIMIT, NGINX, options, settle
from .terminal import on_a_terminal

__all__ = ["lab"]
pytestmark = pytest.mark.lab
FIX = "hadoctor diagnose --fix"
MOST_RUNS = 4
WAIT = "crm_resource --wait"
LOGS = "/var/log/nginx"
TYPO = BY_NAME["nginx-typo"]
AGAIN, CHECK_POWER, USE_ALL = "run this again", "check the power", "(use --all)"
ACCEPT_OWN_TOKEN = f"if grep -q udpu {CONF}; then iptables -I INPUT -i lo -j ACCEPT; fi"
"""With udpu, a lone node sends the token to itself. Pacemaker never comes up if that is dropped."""


class Site(NamedTuple):
    """`pair` returns its healthy cluster with nginx. `firewall` is the script that makes its own rules."""

    pair: Callable[[Lab], Cluster]
    sudo: str = ""
    firewall: str = "true"


WITH_FENCING = Site(lambda lab: lab.shared(**options(NGINX) | {"links": 1}))
"""Nodes and hosts have the same names, and root can log in everywhere."""
TUTORIAL = Site(tutorial.shared_web_site, "sudo ", tutorial.from_the_tutorial("firewall.sh"))
"""Nodes and hosts have different names, fencing is off, and the only login needs a password."""


def running(cluster: Cluster) -> list[Node]:
    return [node for node in cluster.nodes if node.pid]


def together(nodes: Sequence[Node], *commands: str) -> None:
    with ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(lambda node: sh(node, *commands), nodes))


def failures(cluster: Cluster) -> set[str]:
    """Returns the nodes for which Pacemaker has a failure on record."""
    found = set()
    for node in running(cluster):
        try:
            status = soundness.status_of(node)
        except LabError:
            continue
        found |= {cluster[one.attrib["node"]].name for one in status.iterfind("failures/failure")}
    return found


def break_start(script: str) -> Callable[[Cluster, Sequence[Node]], None]:
    """If nginx runs on one of the nodes, it stops for the change, and then fails to start there."""

    def make(cluster: Cluster, nodes: Sequence[Node]) -> None:
        active = NGINX.active(cluster)
        if active not in nodes:
            together(nodes, script)
            return
        sh(active, set_meta(NGINX.resource, "target-role", "Stopped"), WAIT)
        together(nodes, script)
        sh(active, f"crm_resource --resource {NGINX.resource} --meta -d target-role", WAIT)
        assert failures(cluster) == {node.name for node in nodes}

    return make


def start_behind_closed_port(_: Cluster, nodes: Sequence[Node]) -> None:
    together(nodes, "systemctl stop pacemaker")
    together(nodes, STOP, CLOSE_PORTS, ACCEPT_OWN_TOKEN)
    together(nodes, START, AWAIT_ELECTION)


def stop_pacemaker(_: Cluster, nodes: Sequence[Node]) -> None:
    together(nodes, "systemctl stop pacemaker")


def set_monitor(interval: str, on_fail: str) -> str:
    operation = f'<op id="nginx-monitor-10s" interval="{interval}" on-fail="{on_fail}"/>'
    return f"cibadmin --modify --xml-text '{operation}'"


def crash(cluster: Cluster, nodes: Sequence[Node]) -> None:
    """nginx crashes on one node, and again where it has moved to."""
    sh(nodes[0], set_monitor("3s", "standby"), WAIT)
    for count in range(len(nodes)):
        sh(NGINX.active(cluster), "kill -s KILL -- -$(cat /run/nginx.pid)")
        assert len(until(lambda: failures(cluster), lambda now, old=count: len(now) > old)) > count
        settle(cluster)


class Fault(NamedTuple):
    """`is_there` and `correction` are scripts for a node. `advice` finds the words that ask a person for
    that correction; without it, hadoctor must make the change, or print its command.

    A fault that `splits` the pair leaves Pacemaker running on a node without quorum."""

    name: str
    make: Callable[[Cluster, Sequence[Node]], None]
    is_there: str
    correction: str
    advice: str = ""
    splits: bool = False


PACEMAKER_STOPPED = Fault(
    "pacemaker-stopped", stop_pacemaker, "! pidof pacemakerd", "systemctl start pacemaker"
)
FAULTS = (
    Fault(
        "typo",
        break_start(str(TYPO.make)),
        f"grep -q sendfiles {NGINX.config}",
        str(TYPO.undo),
        rf"correct line \d+ of {NGINX.config}",
    ),
    Fault(
        "missing-folder",
        break_start(f"mv {LOGS} /root/logs"),
        f"test ! -d {LOGS}",
        f"mv /root/logs {LOGS}",
        rf"(?:provide|check that the directory) {LOGS}\b",
    ),
    Fault(
        "port-in-use",
        break_start(TAKE_WEB_PORT),
        "systemctl is-active squatter",
        "systemctl stop squatter",
        r"stop (?:and disable squatter|the process that listens on port 80)\b",
    ),
    Fault(
        "closed-port",
        start_behind_closed_port,
        "iptables -S INPUT | grep -m 1 5405 | grep -q DROP",
        "iptables -F INPUT",
        splits=True,
    ),
    PACEMAKER_STOPPED,
    Fault(
        "crash",
        crash,
        'crm_mon --output-as=xml | grep -q "<node name=.$(crm_node -n). .*standby_onfail=.true"',
        "crm_resource --cleanup --node $(crm_node -n)",
    ),
)


def assert_no_node_is_spared(cluster: Cluster, fault: Fault) -> None:
    """The service is down. Only the tutorial's site ignores quorum, so each part of a split runs it there."""
    if fault.splits and not cluster.plan.fencing:
        together(running(cluster), "until pidof nginx; do sleep 0.5; done", WAIT)
    else:
        assert not NGINX.answers(cluster)


# Each situation makes a fault, and returns the node at which the user sits.


def on_one_node(cluster: Cluster, fault: Fault) -> Node:
    """The service runs on the other node, and has never left it."""
    idle = NGINX.standby(cluster)
    fault.make(cluster, [idle])
    assert NGINX.answers(cluster)
    assert with_cause(cluster, fault) == {idle.name}
    return idle


def on_both(cluster: Cluster, fault: Fault) -> Node:
    active = NGINX.active(cluster)
    fault.make(cluster, cluster.nodes)
    assert_no_node_is_spared(cluster, fault)
    assert with_cause(cluster, fault) == {"n1", "n2"}
    return active


def on_the_last_node(cluster: Cluster, fault: Fault) -> Node:
    last, lost = NGINX.active(cluster), NGINX.standby(cluster)
    if cluster.plan.fencing:
        # The usual fencing would switch it on again.
        sh(last, "crm_attribute --name stonith-action --update off", WAIT)
    lost.power("off")
    sh(last, f"until crm_mon -1 | grep -q 'OFFLINE: . {lost.uname} '; do sleep 0.5; done", WAIT)
    if cluster.plan.fencing:
        sh(last, "crm_attribute --name stonith-action --delete", WAIT)
    fault.make(cluster, [last])
    assert_no_node_is_spared(cluster, fault)
    assert (running(cluster), with_cause(cluster, fault)) == ([last], {last.name})
    return last


def after_a_move(cluster: Cluster, fault: Fault) -> Node:
    old, new = NGINX.active(cluster), NGINX.standby(cluster)
    fault.make(cluster, [old])
    sh(new, WAIT)
    assert until(lambda: NGINX.answers(cluster), bool)
    assert new.run("pidof", "nginx").code == 0
    assert with_cause(cluster, fault) == {old.name}
    return new


def corrected_on_both(cluster: Cluster, fault: Fault) -> Node:
    node = on_both(cluster, fault)
    together(cluster.nodes, fault.correction)
    if not fault.advice:
        cluster.wait_sound(LIMIT)
    return node


def corrected_after_a_move(cluster: Cluster, fault: Fault) -> Node:
    old = NGINX.active(cluster)
    node = after_a_move(cluster, fault)
    sh(old, fault.correction)
    return node


SITUATIONS = (
    on_one_node,
    on_both,
    on_the_last_node,
    after_a_move,
    corrected_on_both,
    corrected_after_a_move,
)
_HEALS = "this correction leaves a healthy cluster, as in corrected_on_both"
LEFT_OUT = {
    ("crash", on_one_node): "nginx can only crash where it runs, and then it moves",
    ("crash", corrected_after_a_move): _HEALS,
    ("closed-port", corrected_after_a_move): _HEALS,
    ("pacemaker-stopped", corrected_after_a_move): _HEALS,
}
TYPICAL = {("typo", on_both)}


class Cell(NamedTuple):
    fault: Fault
    situation: Callable[[Cluster, Fault], Node]
    typical: bool = False

    def __str__(self) -> str:
        return f"{self.fault.name}-{self.situation.__name__}"


def cells() -> Iterator[Cell]:
    for fault in FAULTS:
        for situation in SITUATIONS:
            cell, key = Cell(fault, situation), (fault.name, situation)
            if key not in LEFT_OUT:
                yield typical(cell) if key in TYPICAL else cell


def with_cause(cluster: Cluster, fault: Fault) -> set[str]:
    return {node.name for node in running(cluster) if node.sh(fault.is_there).code == 0}


def is_over(cluster: Cluster, fault: Fault) -> bool:
    """A failure on record would keep nginx away from its node."""
    return not (with_cause(cluster, fault) or failures(cluster)) and NGINX.answers(cluster)


def follow_last_lines(site: Site, cluster: Cluster, node: Node, fault: Fault) -> None:
    """Returns when the fault is over. Fails if a last line is stale, or leads nowhere."""
    command: Command | None = Command(node.name, site.sudo + FIX)
    for _ in range(MOST_RUNS):
        assert command, "the fault is not over, but the last line asks for no further run"
        evidence = failures(cluster) & with_cause(cluster, fault)
        screen = run_line(cluster[command.node], command.line, as_admin=bool(site.sudo))
        if fault is PACEMAKER_STOPPED:
            # Nothing hinders a start here.
            assert "FAILED" not in screen.screen, "a start that has worked is reported as FAILED"
        erased = (evidence & with_cause(cluster, fault)) - failures(cluster)
        assert not erased, "a failure was erased, although its cause is still there"

        steps = list(steps_in(last_line(screen.rows), cluster, command.node))
        corrections = [
            step for step in steps if fault.advice and re.search(fault.advice, step.words)
        ]
        named = {name for step in corrections for name in step.nodes}
        assert named <= with_cause(cluster, fault), "the last line asks for a needless correction"
        if is_over(cluster, fault):
            return
        command = take(steps, corrections, cluster, fault, command)
        if not command and until(lambda: is_over(cluster, fault), bool, 45):
            return
    raise AssertionError(f"the fault is not over after {MOST_RUNS} runs")


def take(
    steps: list[Step], corrections: list[Step], cluster: Cluster, fault: Fault, run: Command
) -> Command | None:
    """Takes the steps up to the next run of hadoctor, and returns that."""
    for step in steps:
        if step.command.removeprefix("sudo ").startswith("hadoctor"):
            return Command(step.nodes[0], step.command)
        for node in map(cluster.__getitem__, step.nodes):
            if step in corrections:
                print(f"{node.name}$ {fault.correction}", flush=True)
                sh(node, fault.correction)
            elif step.command:
                run_line(node, step.command, as_admin=run.line.startswith("sudo "))
        # A node that is off may be broken. It is no way out for a service that can run without it.
        if CHECK_POWER in step.words and not has_quorum(cluster[run.node]):
            switch_on(cluster)
            return None
        if AGAIN in step.words:
            return run
        if USE_ALL in step.words:
            return run._replace(line=f"{run.line} --all")
    return None


def has_quorum(node: Node) -> bool:
    return bool(re.search(r"Quorate: +Yes", node.run("corosync-quorumtool", "-s").out))


def switch_on(cluster: Cluster) -> None:
    for node in cluster.nodes:
        if not node.pid:
            print(f"{node.name} is switched on", flush=True)
            node.power("on")
            node.wait_booted()


def lend(site: Site, lab: Lab) -> Iterator[Cluster]:
    """A cell that fails ends its cluster, so that its fault does not reach the next one."""
    cluster = site.pair(lab)
    yield cluster
    if cluster.sound() or any(with_cause(cluster, fault) for fault in FAULTS):
        cluster.close()
        return
    together(cluster.nodes, "iptables -F", site.firewall)
    forget_fencing = "stonith_admin --cleanup --history '*'"
    sh(cluster["n1"], set_monitor("10s", "restart"), forget_fencing, WAIT)


@pytest.fixture
def pair(lab: Lab) -> Iterator[Cluster]:
    yield from lend(WITH_FENCING, lab)


@pytest.fixture
def tutorial_pair(lab: Lab) -> Iterator[Cluster]:
    yield from lend(TUTORIAL, lab)


def assert_the_fault_ends(site: Site, pair: Cluster, cell: Cell) -> None:
    node = cell.situation(pair, cell.fault)
    boots = {each: each.pid for each in running(pair)}
    earlier = executed.logs(pair)

    follow_last_lines(site, pair, node, cell.fault)

    later = executed.logs(pair)
    # The log of a node that was off cannot be compared.
    since = executed.actions_between(earlier, {each.name: later[each.name] for each in boots})
    assert [action for action in since if action.task == "failed start"] == []

    switch_on(pair)
    pair.wait_sound(LIMIT)
    old = NGINX.active(pair)
    NGINX.fail_over(pair)
    assert NGINX.active(pair) is not old
    assert {each: each.pid for each in boots} == boots, "a node was fenced"


@pytest.mark.parametrize("cell", by_tier(cells()), ids=str)
def test_the_last_line_ends_the_fault(pair: Cluster, cell: Cell) -> None:
    assert_the_fault_ends(WITH_FENCING, pair, cell)


@pytest.mark.exhaustive
@pytest.mark.parametrize("cell", list(cells()), ids=str)
def test_on_the_site_of_the_tutorial(tutorial_pair: Cluster, cell: Cell) -> None:
    assert_the_fault_ends(TUTORIAL, tutorial_pair, cell)


def assert_shown(node: Node, dialogue: Dialogue) -> None:
    session = on_a_terminal(node, *dialogue.command.split()[1:])
    print(session)
    # Either node may be the active one, and the PID differs.
    assert shows(re.sub(r"\bn[12]\b|(?<=PID )\d+", "…", dialogue.output), session.screen)


def test_the_repair_of_the_guide(pair: Cluster) -> None:
    (fault,) = (fault for fault in FAULTS if fault.name == "port-in-use")
    node = on_both(pair, fault)
    assert_shown(node, PORT_IS_TAKEN)
    assert failures(pair) == {"n1", "n2"}

    together(pair.nodes, fault.correction)
    assert_shown(node, PORT_IS_FREE)
    assert is_over(pair, fault)
