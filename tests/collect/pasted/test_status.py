"""Pacemaker's status as text. The real crm_mon says what the text means, by its XML."""

import random
import re
import textwrap
from pathlib import Path

import pytest

from hadoctor.collect.pasted.crm_mon import parse_failure
from hadoctor.collect.pasted.part import PastedPart
from hadoctor.collect.pasted.readers import pacemaker
from hadoctor.collect.pasted.readers.hana import HANA_READERS
from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.cluster import ClusterState, NoCluster, without_instance_number
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.instances import by_resource
from tests.generated import rounds

NODES = Path(__file__).parents[3] / "fixtures/nodes"
OLD = """\
Last updated: Mon Mar  2 11:40:07 2015
Stack: corosync
Current DC: yew1 (1) - partition with quorum
2 Nodes configured

Node yew2 (2): UNCLEAN (offline)
Online: [ yew1 ]

 Resource Group: shop
     address\t(ocf::heartbeat:IPaddr2):\tStarted yew1
     web\t(lsb:nginx):\tStopped
 mail\t(ocf::heartbeat:postfix):\tFAILED yew1 (unmanaged)
 Master/Slave Set: disks [disk]
     Masters: [ yew1 ]
     Stopped: [ yew2 ]
 Docker container set: queue-bundle [registry/queue:latest]
   queue-bundle-0\t(ocf::heartbeat:rabbitmq-cluster):\tStarted yew1
   queue-bundle-1\t(ocf::heartbeat:rabbitmq-cluster):\tStopped

Failed Actions:
* mail_stop_0 on yew1 'unknown error' (1): call=9, status=complete, exitreason='it hangs',
    last-rc-change='Mon Mar  2 11:39:00 2015', queued=0ms, exec=9ms

Failed Fencing Actions:
* reboot of yew2 failed: delegate=yew1, client=crmd.12, origin=yew1,
    last-failed='Mon Mar  2 11:39:30 2015'

Daemon Status:
  corosync: active/disabled
"""


def facts(text, reader=pacemaker.STATUS_READERS[0]):
    return {kind: fact for one in reader.read(PastedPart(text)) for kind, fact in one.facts.items()}


def essence(state):
    """What text and XML both show."""
    return {
        "summary": (state.dc, state.quorate, state.maintenance),
        "nodes": {(n.name, n.online, n.standby, n.unclean, n.pending) for n in state.nodes},
        "resources": {
            (one.id, one.stopped, tuple(map(without_instance_number, one.first.parents))): {
                (c.role, frozenset(c.nodes), c.failed, c.blocked, c.managed)
                for c in one.instances
                if c.active
            }
            for one in by_resource(state)
        },
        "failures": {
            (
                without_instance_number(f.resource),
                f.task,
                f.node,
                effective_exit_code(f),
                f.reason,
                f.interval,
            )
            for f in state.failures
        },
        "counts": {
            (without_instance_number(c.resource), c.node, c.failures, c.threshold)
            for c in state.fail_counts
        },
    }


@pytest.mark.real
@pytest.mark.parametrize("name", ["cib-with-failures.xml", "cib-with-mixed-states.xml"])
def test_text_and_xml_give_the_same_state(each_stack, name):
    def state(*options):
        ran = each_stack.run("env", f"CIB_file={NODES / name}", "crm_mon", "-1Afr", *options)
        return essence(facts(ran.stdout)[ClusterState])

    expected = state("--output-as=xml")
    assert expected["failures"]
    assert state() == expected
    assert state("--show-detail") == expected


def test_pacemaker_1():
    found = facts(OLD)
    state = found[ClusterState]
    assert [(one.name, one.unclean) for one in state.nodes] == [("yew2", True), ("yew1", False)]
    assert [(one.id, one.nodes, one.first.parents) for one in by_resource(state)] == [
        ("address", ("yew1",), ("shop",)),
        ("web", (), ("shop",)),
        ("mail", ("yew1",), ()),
        ("disk", ("yew1",), ("disks",)),
        ("queue-bundle", ("yew1",), ("queue-bundle",)),
    ]
    assert [one.reason for one in state.failures] == ["it hangs"]
    (event,) = found[FenceHistory].events
    assert (event.target, event.status, event.completed) == (
        "yew2",
        "failed",
        "2015-03-02 11:39:30",
    )


def test_wrapped_lines_say_the_same():
    lines = (textwrap.fill(one, 48, break_on_hyphens=False) for one in OLD.splitlines())
    assert facts("\n".join(lines)) == facts(OLD)


@pytest.mark.parametrize(
    ("line", "code", "reason"),
    [
        ("a_b_start_0 (node=n, call=5, rc=6, status=complete): not configured", 6, ""),
        (
            "a_b_start_0 on n 'unknown error' (1): call=5, status=Timed Out, exit-reason='none',",
            124,
            "",
        ),
        (
            "a_b start on n returned 'error' because 'no disk' at Mon Mar 2 11:39:00 2026",
            1,
            "no disk",
        ),
        ("a_b start on n could not be executed (Timed Out) because 'too slow'", 124, "too slow"),
        (
            "a_b probe on n could not be executed (Not installed: no (such) file)",
            5,
            "no (such) file",
        ),
    ],
)
def test_wordings_of_a_failure(line, code, reason):
    found = parse_failure(line)
    assert (found.resource, found.node, effective_exit_code(found), found.reason) == (
        "a_b",
        "n",
        code,
        reason,
    )


def test_what_is_not_shown_is_marked():
    state = facts("Pacemaker Nodes:\n Online: a\n Standby: b\n Offline:\n")[ClusterState]
    assert [(one.name, one.standby) for one in state.nodes] == [("a", False), ("b", True)]
    assert state.missing_parts == ("configuration", "dc", "resources")


def test_a_later_success_ends_a_failed_fencing():
    line = "* reboot of b by a for pacemaker-controld.1@a last failed{} at 2026-03-02 11:39:30Z"
    (event,) = facts(line.format(" (No route)"))[FenceHistory].events
    assert (event.delegate, event.reason) == ("a", "No route")
    superseded = facts(line.format(" (a later attempt succeeded)"))
    assert (FenceHistory in superseded, len(superseded[ClusterState].unparsed_failures)) == (
        False,
        1,
    )


@pytest.mark.parametrize(
    "line",
    [
        "Error: cluster is not currently running on this node",
        "crm_mon: Error: cluster is not available on this node",
        "ERROR: status: crm_mon (rc=107): Connection to cluster failed: Connection refused",
    ],
)
def test_no_cluster(line):
    assert facts(line) == {NoCluster: NoCluster(line)}


def test_table_of_hana():
    text = "Hosts clone_state roles site\n------------\nyew1 UNDEFINED 1:N:master1::worker: A\n"
    (found,) = facts(text, HANA_READERS[0])[ClusterState].attributes
    assert (found.node, found.value) == ("yew1", "1:N:master1::worker:")


def test_damaged_text_never_crashes():
    chance, pieces = random.Random(1), re.split(r"(\W)", OLD)
    for _ in range(rounds(100)):
        kept = (one if chance.random() < 0.9 else chance.choice(pieces) for one in pieces)
        state = facts("".join(kept)).get(ClusterState, ClusterState(""))
        assert all(one.id for one in state.resources)
