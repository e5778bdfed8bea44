"""What the rules about the running cluster report: daemons, nodes, resources, fencing."""

from __future__ import annotations

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.defect import AwaitsRecovery
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, NodeState, ResourceState
from hadoctor.facts.node.fencing import Coverage, FenceDevices, FenceEvent, FenceHistory
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState, Voter
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.finding import Reported
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

WHOLE = (
    "corosync pacemakerd pacemaker-based pacemaker-fence pacemaker-execd pacemaker-attrd"
    " pacemaker-sched pacemaker-contr"
).split()
RUNNING = RunningMap(
    {
        "nodelist.local_node_pos": "0",
        "nodelist.node.0.name": "a",
        "nodelist.node.0.nodeid": "1",
        "nodelist.node.0.ring0_addr": "10.0.0.1",
        "nodelist.node.1.name": "b",
        "nodelist.node.1.nodeid": "2",
        "nodelist.node.1.ring0_addr": "10.0.0.2",
        "runtime.members.1.status": "joined",
        "runtime.members.2.status": "joined",
    }
)
ONLINE = NodeState("a", True, id="1"), NodeState("b", True, id="2")


def found(*facts: object) -> list[Reported]:
    """What the rules of a node's state report of these facts alone."""
    known = {type(fact): fact for fact in facts}
    subject = Subject(Input("a", "node"), Facts(known), scope=NODE)
    report = run([subject], select_rules(["RUN"]))
    assert not report.broken
    return list(report.findings)


def codes(*facts: object) -> list[str]:
    return [one.code for one in found(*facts)]


def stack(*names: str, **more: object) -> Stack:
    processes = tuple(Process(name, n + 10) for n, name in enumerate(names))
    return Stack(processes)._replace(**more)


def test_missing_daemons() -> None:
    assert codes(stack(*WHOLE)) == []
    assert codes(stack()) == ["RUN017"]
    assert codes(stack("corosync")) == ["RUN018"]
    assert codes(stack("corosync", *WHOLE[2:])) == ["RUN018"]
    (partly,) = found(stack(*WHOLE[:-1]))
    assert partly.code == "RUN019"
    assert [thing.name for thing in partly.finding.about] == ["pacemaker-controld"]
    # 1.1 has daemons of other names.
    assert codes(stack("corosync", "pacemakerd")) == []
    sbd = Service("sbd", enabled=True, active_state="failed")
    assert codes(stack(*WHOLE), Services((sbd,))) == ["RUN020"]
    by_hand = Service("corosync", active_state="inactive")
    assert codes(stack(*WHOLE), Services((by_hand,))) == ["RUN026"]


def test_pacemaker_only_where_it_is_used() -> None:
    gone = stack("corosync", pacemaker_installed=False)
    assert codes(gone) == []
    boots = Services((Service("pacemaker", enabled=True, active_state="failed"),))
    assert codes(gone, boots) == ["RUN018"]
    assert codes(stack("corosync", pacemaker_used=False)) == []


def test_what_systemd_says_of_a_daemon_is_shown() -> None:
    def message(**unit: object) -> str:
        (one,) = found(stack(), Services((Service("corosync")._replace(**unit),)))
        return one.finding.message

    plain = message()
    said = {
        message(active_state="failed", result="exit-code"),
        message(
            active_state="failed", result="exit-code", exit_status=203, drop_ins=("/etc/x.conf",)
        ),
        message(active_state="failed", result="start-limit-hit"),
        message(active_state="activating", sub_state="auto-restart", result="exit-code"),
        message(active_state="inactive", unit_file_state="masked"),
        message(active_state="inactive", has_bad_setting=True),
    }
    assert len(said) == 6
    assert all(one.startswith(plain) and one != plain for one in said)


def test_a_file_that_is_gone() -> None:
    nothing = stack(has_corosync_conf=False)
    boots = Services((Service("pacemaker", enabled=True),))
    (lost,) = found(nothing, boots)
    assert (lost.code, lost.severity.word) == ("RUN027", "error")
    # A node that is not started at boot may have been taken out of its cluster.
    assert [one.severity.word for one in found(nothing)] == ["warning"]
    assert codes(nothing._replace(pacemaker_used=False), boots) == []
    assert codes(stack("corosync", has_corosync_conf=False)) == ["RUN027"]
    elsewhere = Process("corosync", 7, "/etc/other.conf")
    assert codes(nothing._replace(processes=(elsewhere,))) == []


def test_a_daemon_that_is_suspended() -> None:
    def with_fencer(state: str) -> Stack:
        whole = stack(*WHOLE)
        processes = (
            p._replace(state=state * (p.name == "pacemaker-fence")) for p in whole.processes
        )
        return whole._replace(processes=tuple(processes))

    hangs = {ClusterState: Unknown("crm_mon did not answer in 10 s", Missing.NO_ANSWER)}
    assert codes(with_fencer("D")) == []
    (one,) = found(with_fencer("T"))
    assert (one.code, one.finding.about[0].name) == ("RUN023", "pacemaker-fenced")
    for state, wanted in (("S", ["RUN025"]), ("T", ["RUN023"])):
        subject = Subject(
            Input("a", "node"), Facts({Stack: with_fencer(state), **hangs}), scope=NODE
        )
        assert [r.code for r in run([subject], select_rules(["RUN001"])).findings] == wanted


def test_a_daemon_that_is_silent() -> None:
    def with_map(kind: Missing) -> list[str]:
        known = {Stack: stack("corosync", pacemaker_used=False), RunningMap: Unknown("why", kind)}
        subject = Subject(Input("a", "node"), Facts(known), scope=NODE)
        return [r.code for r in run([subject], select_rules(["RUN001"])).findings]

    assert with_map(Missing.NO_ANSWER) == ["RUN024"]
    assert with_map(Missing.NO_PERMISSION) == []


def test_a_node_that_joins() -> None:
    left = RunningMap({**RUNNING.keys, "runtime.members.2.status": "left"})
    waiting = ClusterState("", nodes=(NodeState("b", False, pending=True, id="2"),))
    severities = {one.code: one.severity.word for one in found(left, waiting)}
    assert severities == {"RUN029": "error", "RUN032": "warning", "RUN033": "error"}


def test_a_remote_node_that_has_to_be_fenced() -> None:
    """Everything that is to start waits for it. That a remote node is offline matters to nobody here."""
    far = NodeState("far", False, type="remote", id="far")
    assert codes(RUNNING, ClusterState("a", nodes=(*ONLINE, far))) == []
    (one,) = found(RUNNING, ClusterState("a", nodes=(*ONLINE, far._replace(unclean=True))))
    assert (one.code, one.finding.about[0].name) == ("RUN031", "far")


def test_pacemaker_that_was_started_just_now() -> None:
    """crm_mon shows all nodes as offline until there is a designated controller."""
    offline = ClusterState("", nodes=(NodeState("b", False, id="2"),), starting=True)
    assert [(r.code, r.severity.word) for r in found(RUNNING, offline)] == [("RUN033", "warning")]


def resources(*found: ResourceState, **more: object) -> ClusterState:
    return ClusterState("a", nodes=ONLINE, resources=found)._replace(**more)


WEB = ResourceState("web", "ocf:x:y", "Started", ("a",))
MONITOR = Failure("web", "monitor", "a", 7, "not running")


def test_a_resource_has_one_finding() -> None:
    def one(*found: ResourceState, **more: object) -> str:
        return " ".join(codes(resources(*found, **more)))

    failed = {"failures": (MONITOR,), "fail_counts": (FailCount("web", "a", 1, 1000000),)}
    assert one(WEB, **failed) == "RUN046"
    assert one(WEB, **failed | {"fail_counts": (FailCount("web", "b", 3, 3),)}) == "RUN045"
    assert one(WEB._replace(failed=True), **failed) == "RUN044"
    assert one(WEB._replace(failed=True, blocked=True), **failed) == "RUN042"
    assert one(WEB._replace(failed=True, ignored=True)) == ""
    stopped = WEB._replace(role="Stopped", nodes=())
    assert one(stopped, **failed) == "RUN044"
    # Nothing is started without quorum, nor in maintenance: that it is stopped says nothing.
    assert one(stopped, **failed, quorate=False) == "RUN046"
    assert one(stopped, **failed, maintenance=True) == "RUN046"


def test_an_agent_that_is_not_executable_is_named() -> None:
    denied = Failure("web", "start", "a", 4, "insufficient privileges")
    (one,) = found(resources(WEB._replace(failed=True), failures=(denied,)))
    assert one.finding.fix is not None
    assert "/usr/lib/ocf/resource.d/x/y" in one.finding.fix.title


def test_a_resource_that_is_active_twice() -> None:
    twice = WEB._replace(nodes=("a", "b"))
    assert codes(resources(twice)) == ["RUN043"]
    # On a node that is unclean it may or may not run.
    lost = (ONLINE[0], ONLINE[1]._replace(online=False, unclean=True))
    assert "RUN043" not in codes(resources(twice, nodes=lost))
    assert codes(resources(twice._replace(role="Migrating"))) == []
    copies = [
        WEB._replace(id=f"p:{n}", parent_kind="clone", nodes=(on,)) for n, on in enumerate("ab")
    ]
    assert codes(resources(*copies)) == []


PLAIN = """<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration>
<crm_config><cluster_property_set id="p"><nvpair id="p1" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="a"/></nodes><resources>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="f" class="stonith" type="fence_ipmilan"/>
</resources><constraints>%s</constraints></configuration><status/></cib>"""


def configured(constraints: str = "") -> Pacemaker:
    found = pacemaker_subject(
        Source("cib.xml", (PLAIN % constraints).encode()), "cib", DEFAULT_TARGETS
    )
    assert isinstance(found, Subject)
    pacemaker = found.facts.get(Pacemaker)
    assert isinstance(pacemaker, Pacemaker)
    return pacemaker


def test_a_resource_that_is_not_started() -> None:
    web = ResourceState("web", "ocf:heartbeat:Dummy", "Stopped")
    db = ResourceState("db", "ocf:heartbeat:Dummy", "Stopped", target_role="Stopped")

    def still(constraints: str = "", *more: ResourceState, **state: object) -> list[str]:
        reported = found(resources(web, *(more or (db,)), **state), configured(constraints))
        stopped = [one for one in reported if one.code == "RUN048"]
        return [f"{one.finding.about[0].name}: {one.severity.word}" for one in stopped]

    assert still() == ["web: error"]
    assert still('<rsc_location id="l" rsc="web" node="a" score="-INFINITY"/>') == ["web: error"]
    # It waits for a resource that somebody has stopped.
    order = '<rsc_order id="o" first="db" then="web"/>'
    assert still(order) == []
    # Rules and tickets decide: one that depends on the time of the day may be right.
    night = (
        '<rsc_location id="l" rsc="web"><rule id="r" score="-INFINITY"><date_expression id="d"'
        ' operation="gt" start="2020-01-01"/></rule></rsc_location>'
    )
    assert still(night) == ["web: warning"]
    assert still(night.replace('"gt"', '"date_spec"')) == ["web: info"]
    other = night.replace("date_expression", "expression").replace("gt", "not_defined")
    assert still(other) == ["web: warning"]
    assert still('<rsc_ticket id="t" rsc="web" ticket="T"/>') == ["web: info"]
    # It waits for a resource that has failed, which has a finding of its own.
    failed, failure = db._replace(target_role=""), Failure("db", "start", "a", 5)
    assert still(order, failed, failures=(failure,)) == []
    assert still("", failed, failures=(failure,)) == ["web: error"]
    assert still(pending_resources=("web",)) == []
    assert still(in_transition=True) == []
    lost = (ONLINE[0], ONLINE[1]._replace(online=False, unclean=True))
    assert still(in_transition=True, nodes=lost) == ["web: error"]
    assert still(maintenance=True) == []
    assert still(quorate=False) == []
    assert still(nodes=(ONLINE[0]._replace(standby=True),)) == []


def test_resources_that_wait_for_one_that_is_not_started() -> None:
    web, db = (ResourceState(name, "ocf:heartbeat:Dummy", "Stopped") for name in ("web", "db"))

    def subjects(constraint: str) -> list[list[str]]:
        reported = found(resources(web, db), configured(constraint))
        return [[t.name for t in r.finding.about] for r in reported if r.code == "RUN048"]

    assert subjects("") == [["web"], ["db"]]
    assert subjects('<rsc_order id="o" first="db" then="web"/>') == [["db", "web"]]
    assert subjects('<rsc_order id="o" first="db" then="web" kind="Optional"/>') == [
        ["web"],
        ["db"],
    ]
    together = '<rsc_colocation id="c" rsc="db" with-rsc="web" score="INFINITY"/>'
    assert subjects(together) == [["web", "db"]]
    assert subjects(together.replace('"INF', '"-INF')) == [["web"], ["db"]]
    # Each waits for the other one.
    loop = '<rsc_order id="o" first="db" then="web"/><rsc_order id="p" first="web" then="db"/>'
    assert len(subjects(loop)) == 1


def test_fencing_that_failed() -> None:
    failed = FenceHistory((FenceEvent("b", "reboot", "failed", completed="2026-11-25 04:33:00Z"),))

    def severity(*facts: object) -> list[str]:
        return [one.severity.word for one in found(failed, *facts) if one.code == "RUN056"]

    assert severity() == ["warning"]
    assert severity(resources()) == ["warning"]
    assert severity(resources(nodes=ONLINE[:1])) == ["warning"]
    off = ONLINE[1]._replace(online=False)
    assert severity(resources(nodes=(ONLINE[0], off))) == ["warning"]
    assert severity(resources(nodes=(ONLINE[0], off._replace(unclean=True)))) == ["error"]


def test_a_failed_fencing_may_have_no_time() -> None:
    history = FenceHistory((FenceEvent("b", "reboot", "failed", delegate="a"),))
    (message,) = (entry.finding.message for entry in found(history) if entry.code == "RUN056")
    assert message.endswith("failed (reboot by a)")


def test_fence_devices_that_the_fencer_does_not_know() -> None:
    def unknown(registered: tuple[str, ...], constraints: str = "") -> list[str]:
        return codes(FenceDevices(registered), resources(), configured(constraints))

    assert unknown(()) == ["RUN058"]
    assert unknown(("f",)) == []
    # The fencer need not know a device that is banned here, but then no other node can fence b.
    assert unknown((), '<rsc_location id="l" rsc="f" node="a" score="-INFINITY"/>') == ["RUN414"]
    covered = FenceDevices(("f",), (Coverage("a", ("f",)), Coverage("b", ()), Coverage("r", ())))
    assert codes(covered, resources(), configured(), RUNNING) == ["RUN059"]
    # A fencer cannot answer for its own node, nor if it does not know every device.
    there = RunningMap({**RUNNING.keys, "nodelist.local_node_pos": "1"})
    assert codes(covered, resources(), configured(), there) == []
    few = covered._replace(registered=())
    assert codes(few, resources(), configured(), RUNNING) == ["RUN058"]


def test_votes_that_are_missing() -> None:
    def reasons(state: QuorumState, *more: object) -> list[str]:
        (one,) = [r.finding for r in found(state, RUNNING, *more) if r.code == "RUN002"]
        return [one.message.partition(": ")[2], *(note.text for note in one.notes)]

    device = QuorumState(False, expected=3, total=1, quorum=2, flags=("Qdevice",))
    device = device._replace(voters=(Voter(1, 1), Voter(0, 0)))
    assert reasons(device, QdeviceState("Net", "Connect failed", "10.0.0.9:5403")) == [
        "it has 1 of 3 votes and needs 2; missing: b",
        "the quorum device gives no vote (connect failed, 10.0.0.9:5403)",
    ]
    assert "does not vote" in reasons(device, QdeviceState("Net", "Connected", "10.0.0.9"))[1]
    ghost = QuorumState(False, expected=4, total=2, quorum=3, voters=(Voter(1, 1), Voter(2, 1)))
    assert reasons(ghost) == [
        "it has 2 of 4 votes and needs 3",
        "4 votes are expected, but the nodes in the nodelist have only 2",
    ]


def test_resources_that_wait_for_fencing() -> None:
    lost = (ONLINE[0], ONLINE[1]._replace(online=False, unclean=True))
    there = WEB._replace(nodes=("b",))

    def waiting(*found: ResourceState, **more: object) -> list[str]:
        reported = codes(resources(*found, **{"nodes": lost, **more}))
        return [code for code in reported if code == "RUN077"]

    assert waiting(there, WEB._replace(id="db")) == ["RUN077"]
    assert waiting(there, nodes=ONLINE) == []
    assert waiting(WEB) == []
    # The copies of a clone on the other nodes still run.
    copies = [
        WEB._replace(id=f"p:{n}", parent_kind="clone", nodes=(on,)) for n, on in enumerate("ab")
    ]
    assert waiting(*copies) == []
    assert waiting(there._replace(agent="stonith:fence_x")) == []


def test_an_unhealthy_node_is_reported_with_its_attribute() -> None:
    cib = b"""<cib><configuration><crm_config><cluster_property_set id="p">
    <nvpair id="s" name="node-health-strategy" value="migrate-on-red"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="a"/><node id="2" uname="b"><instance_attributes id="b">
    <nvpair id="b-s" name="standby" value="on"/></instance_attributes></node></nodes>
    <resources/><constraints/></configuration>
    <status><node_state id="1" uname="a"><transient_attributes id="1"><instance_attributes id="t">
    <nvpair id="c" name="#health-cpu" value="green"/><nvpair id="d" name="#health-disk" value="red"/>
    </instance_attributes></transient_attributes></node_state></status></cib>"""
    subject = pacemaker_subject(Source("cib.xml", cib), "cib", DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    state = resources(nodes=(ONLINE[0]._replace(health="red"), ONLINE[1]._replace(standby=True)))
    reported = found(state, subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile))
    (finding,) = (entry.finding for entry in reported if entry.code == "RUN065")
    assert finding.message.endswith("is red (#health-disk): 0 of 2 nodes can run resources")
    assert finding.fix
    assert "--name='#health-disk'" in finding.fix.title
    # The configuration does not show that the other node is unhealthy, so it must not count that as usable.
    (standby,) = run([subject], select_rules(["PCM005"])).findings
    assert "leaves at most 1 of 2 nodes" in standby.finding.message


def test_a_resource_must_be_managed_before_it_can_be_restarted() -> None:
    text = b"primitive vip IPaddr2 params ip=10.0.0.100 op monitor interval=10s\n"
    subject = pacemaker_subject(Source("a.crm", text), "crm", DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    vip = ResourceState("vip", "ocf:heartbeat:IPaddr2", "Started", ("a",), managed=False)
    addresses = read_interfaces(Source("ip.json", b'[{"ifname": "eth0", "addr_info": []}]'))
    reported = found(resources(vip), subject.facts.get(Pacemaker), RUNNING, addresses)
    (finding,) = (entry.finding for entry in reported if entry.code == "RUN050")
    assert isinstance(finding.data, AwaitsRecovery)
    assert finding.fix
    assert finding.fix.title.startswith(
        "let the cluster manage it again, after you have refreshed each resource started or stopped"
        " by hand: crm_resource --refresh -r NAME; then restart it"
    )


def test_a_stopped_daemon_that_is_disabled_says_so_outside_its_message() -> None:
    def stopped(*, enabled: bool):
        services = Services((Service("corosync", enabled, active_state="inactive"),))
        return next(item.finding for item in found(stack(), services) if item.code == "RUN017")

    assert stopped(enabled=False).message == "corosync is not running"
    assert [note.text for note in stopped(enabled=False).notes] == ["not enabled at boot"]
    assert stopped(enabled=True).notes == ()
