"""One plain `diagnose --fix` on a terminal repairs each kind of everyday fault, and its undo does what
it says."""

from __future__ import annotations

import re
import shlex

import pytest

from tests.tiers import by_tier

from . import by_hand
from .cluster import Cluster
from .everyday import FAULTS, EverydayFault, shared_cluster
from .fingerprint import changes
from .fixtures import lab
from .judge import Observed, harm_of_undo, harm_on_a_terminal, observe
from .lab import Lab
from .state import at_rest
from .terminal import UNDO_ROW, always_yes, no_to, on_a_terminal

__all__ = ["lab"]
pytestmark = pytest.mark.lab

Fingerprints = dict[tuple[str, str], str]


def fingerprints(cluster: Cluster) -> Fingerprints:
    """Each login changes the processes of sshd, which are the last ones."""
    return {
        (node.name, key): value.partition("sshd")[0] if key == "processes" else value
        for node in cluster.nodes
        for key, value in node.fingerprint().items()
        if key != "list-units"
    }


def assert_a_script_changes_only_what_is_safe(cluster: Cluster, fault: EverydayFault) -> None:
    faulty, connections = fingerprints(cluster), cluster.switch.ssh_connections()
    ran = cluster[fault.node].hadoctor("diagnose", "--fix", "--yes", timeout=by_hand.LIMIT)
    print(f"{fault.node}$ hadoctor diagnose --fix --yes\n{ran.out}{ran.err}")
    changed = changes(faulty, fingerprints(cluster))
    assert changed == sorted((fault.node, key) for key in fault.changed_by_script)
    assert cluster.switch.ssh_connections() == connections
    if changed:
        cluster.wait_sound()
        fault.make(cluster)


def assert_a_no_changes_nothing(cluster: Cluster, fault: EverydayFault) -> None:
    faulty, connections = fingerprints(cluster), cluster.switch.ssh_connections()
    session = on_a_terminal(cluster[fault.node], "diagnose", "--fix", policy=no_to(""))
    print(f"{fault.node}$ hadoctor diagnose --fix\n{session}")
    assert session.questions
    assert cluster.switch.ssh_connections() == connections
    assert changes(faulty, fingerprints(cluster)) == []


def repair(cluster: Cluster, fault: EverydayFault) -> Observed:
    """Agrees to everything, and checks that hadoctor connects only after a yes to that."""
    connections, may_connect = cluster.switch.ssh_connections(), False

    def agree(question: str) -> bool:
        nonlocal may_connect
        assert may_connect or cluster.switch.ssh_connections() == connections
        may_connect = may_connect or "SSH" in question
        return True

    repaired = observe(cluster, cluster[fault.node], "diagnose", "--fix", policy=agree)
    assert (cluster.switch.ssh_connections() > connections) == may_connect
    return repaired


def assert_undo_does_what_it_says(
    cluster: Cluster, fault: EverydayFault, repaired: Observed, faulty: Fingerprints
) -> None:
    """A run that has only restarted daemons has nothing to undo, and prints no command. Nor does a run
    whose undo is always refused."""
    commands = list(dict.fromkeys(UNDO_ROW.findall(repaired.said)))
    assert commands or "hadoctor undo" not in repaired.said
    if fault.why_no_undo and not commands:
        commands = ["undo --all"]
    state = repaired.after
    for command in reversed(commands):
        before = fingerprints(cluster)
        arguments = shlex.split(command)
        undone = observe(cluster, cluster[fault.node], *arguments, before=state, policy=always_yes)
        state = undone.after
        assert harm_of_undo(undone) == []
        if "nothing was undone" in undone.said:
            assert fault.why_no_undo
            assert re.search(fault.why_no_undo, undone.said)
            assert (undone.ran.code, changes(before, fingerprints(cluster))) == (5, [])
            return
        assert undone.ran.code == 0
    assert not fault.why_no_undo
    left = changes(faulty, fingerprints(cluster))
    assert [key for _, key in left if key not in ("processes", "cmap")] == []


@pytest.mark.parametrize("fault", by_tier(FAULTS), ids=lambda fault: fault.name)
def test_one_run_repairs_it(lab: Lab, fault: EverydayFault) -> None:
    with shared_cluster(lab, fault) as cluster:
        fault.make(cluster)
        at_rest(cluster)
        assert_a_script_changes_only_what_is_safe(cluster, fault)
        if fault.tries_a_no:
            assert_a_no_changes_nothing(cluster, fault)
        faulty = fingerprints(cluster)
        repaired = repair(cluster, fault)
        assert harm_on_a_terminal(repaired) == []
        assert not repaired.admits_failure
        assert (cluster.sound(), repaired.after.answers) == ([], True)
        assert fault.is_repaired(cluster)
        assert_undo_does_what_it_says(cluster, fault, repaired, faulty)
