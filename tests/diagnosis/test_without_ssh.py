"""How the repair of one node continues on the others."""

from hadoctor.defect import FailedWhileCutOff
from hadoctor.diagnosis.next_command import NextCommand, next_command
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.without_ssh import pcs_command, peers_without_pacemaker
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import Authkey, FileState
from hadoctor.facts.node.packet_paths import PacketPath
from hadoctor.facts.node.services import Service, Services
from hadoctor.phrase import FIX_COMMAND
from hadoctor.report.services import describe_services
from hadoctor.scheduler import simulate
from hadoctor.thing import daemon, file
from tests.cli.test_one_verdict import NODES, Case, diagnosed, state_of
from tests.repair.tables import table

from .test_cause import found, tree

START, SYNC = "pcs cluster start --all", "pcs cluster sync"
PCSD = {Services: Services((Service("pcsd", active_state="active"),))}
STOPPED = {ClusterState: Unknown("not running")}
ALONE = state_of(Case(n2="offline"))


def key(size):
    return {Authkey: Authkey(FileState("/etc/key", "file", 0o400, "root", "root", size))}


def facts(changes):
    return Facts({**NODES["n1"].facts, **PCSD, **key(256), **changes})


@table(
    "codes, changes, flags, command",
    {
        "nothing is left": ("", {}, "", None),
        "a node is missing": ("RUN029", {}, "", START),
        "only its Pacemaker is": ("RUN032", {ClusterState: ALONE}, "", START),
        "no pcsd": ("RUN029", {Services: Services()}, "", None),
        "pcsd is stopped": ("RUN029", {Services: Services((Service("pcsd"),))}, "", None),
        "a refused start": ("RUN029", {}, "has_refusal", None),
        "this node was left stopped": ("RUN029", STOPPED, "", None),
        "this node waits": ("RUN029", STOPPED, "is_waiting", START),
        "its firewall blocks": ("FW001 RUN029", {}, "", None),
        "a corrected file": ("RUN029", {}, "has_edited_conf", SYNC),
        "its reload is refused": ("", {}, "has_edited_conf has_refusal", SYNC),
        "another key": ("RUN010 RUN029", {}, "", "pcs cluster authkey corosync /etc/key"),
        "another key in the past": ("RUN037 RUN029", {}, "", START),
        "a refused reload of the key": ("RUN010 RUN029", {}, "has_refusal", None),
        "a key that pcs rejects": ("RUN010 RUN029", key(128), "", None),
    },
)
def test_the_command_of_pcs(codes, changes, flags, command):
    findings = [found(code) for code in codes.split()]
    pcs = pcs_command(facts(changes), findings, **dict.fromkeys(flags.split(), True))
    assert (pcs and pcs.command) == command


def test_another_address_needs_the_file_and_not_the_key():
    path = PacketPath(*[None] * len(PacketPath._fields))._replace(unlisted_source="10.0.0.9")
    other = found("RUN350")
    other = other._replace(finding=other.finding._replace(data=path))
    assert pcs_command(facts({}), [other]).command == SYNC


def test_the_repair_continues_where_pacemaker_is_still_stopped(monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    made = diagnosed(Case("stopped", "offline", view="on n1"))
    assert next_command(made, after_fix=True) == NextCommand(FIX_COMMAND, "n2")


def test_nobody_is_missing_before_the_election():
    assert peers_without_pacemaker(facts({ClusterState: ALONE._replace(dc="")})) == ()


@table(
    "case, fences, warns",
    {
        "missing": (Case(n2="offline", view="on n1"), False, True),
        "fenced": (Case(n2="offline", view="on n1"), True, False),
        "examined": (Case(n2="offline"), False, False),
        "online": (Case(view="on n1"), False, False),
    },
)
def test_services_may_also_run_on_an_unfenced_peer(case, fences, warns, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    made = diagnosed(case, state_of(case)._replace(fencing_enabled=fences))
    assert (
        "might also be running on n2" in describe_services(service_overview(made.snapshots))
    ) is warns


def test_a_defect_that_cuts_the_node_off_ranks_above_the_guess_in_the_log():
    stopped = found("RUN017", daemon("corosync"), file("/etc/corosync/corosync.conf"))
    assert tree(stopped, found("NET004")) == [("RUN017", []), ("NET004", [])]
    failed = stopped._replace(finding=stopped.finding._replace(data=FailedWhileCutOff("corosync")))
    assert tree(failed, found("NET004")) == [("NET004", ["RUN017"])]
