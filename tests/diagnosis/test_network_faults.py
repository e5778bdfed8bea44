"""Faults of the network, the membership and quorum, each followed to its cause.

`fixtures/clusters/faults/` has the facts about corosync that the lab's nodes saved during each fault."""

import json
import re

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.advice import with_quorum_wait_first
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine import Cause
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.node.absent_nodes import WaitsForAll
from hadoctor.finding import Severity
from hadoctor.target import DEFAULT_TARGETS

from .recorded import FOLDER, alone, recorded
from .test_cause import found

RULES = select_rules(
    "RUN002 RUN004 RUN005 RUN017 RUN351 SYS010 FW001 NET021 NET343 NET350 CLU026".split()
)


def saved(fault):
    return json.loads((FOLDER / "faults" / f"{fault}.json").read_text())


def on_node(nodes, rules=RULES):
    (facts,) = nodes.values()
    report = alone(load_facts(json.dumps(facts).encode()), rules).report
    assert not report.broken
    return report.causes


def on_all(nodes, rules=RULES):
    members = (
        make_member(name, load_facts(json.dumps(facts).encode()), DEFAULT_TARGETS)
        for name, facts in nodes.items()
    )
    report = diagnose(Snapshots(tuple(members)), rules, Settings()).report
    assert not report.broken
    return report.causes


def test_a_changed_node_id_is_not_blamed_on_the_other_node():
    for causes in on_node(saved("node-id-changed")), on_all(saved("node-id-changed")):
        finding = causes[0].finding.finding
        assert "this node's nodeid has changed from 2 to 12" in finding.message
        assert "nodeid" in finding.fix.title


def test_a_node_id_that_the_other_node_has_accepted_is_no_cause():
    nodes = saved("node-id-changed")
    events = nodes["n2"]["facts"]["Log"]["events"]
    joined = next(event for event in events if event["values"] == {"peer": "n1"})
    events.append(joined | {"time": max(event["time"] for event in events) + 1})
    finding = on_node(nodes)[0].finding.finding
    assert "lost in one direction only" in finding.message
    assert "firewall" not in finding.message
    assert "possible reasons: a firewall on n1" in finding.why


def test_arp_requests_from_a_node_that_answers_none_show_a_loss_in_one_direction():
    nodes = saved("one-way-switch")
    assert "lost in one direction only" in on_node(nodes)[0].finding.finding.message
    # Soon after a loss, the kernel still has the hardware address of a host that is off.
    log = nodes["n2"]["facts"]["Log"]
    log["now"] = log["since"] + 40
    assert "n1 is off or cut off" in on_node(nodes)[0].finding.finding.message


def test_a_node_without_a_cipher_is_told_so():
    nodes = saved("no-cipher")
    assert "this node has crypto_cipher: none" in on_node(nodes)[0].finding.finding.why
    nodes["n2"]["facts"]["RunningMap"]["keys"]["totem.crypto_cipher"] = "aes128"
    finding = on_node(nodes)[0].finding.finding
    assert "none" not in finding.why
    assert finding.notes[0].at.text == "crypto_cipher: aes128, crypto_hash: sha256"


def test_a_rate_limit_that_is_seen_to_drop_packets_is_the_cause():
    nodes = saved("rate-limit")
    (cause,) = on_node(nodes)
    assert (cause.finding.code, cause.finding.severity) == ("FW001", Severity.ERROR)
    assert "dropped 6 of 7" in cause.finding.finding.why
    nodes["n2"]["facts"]["Traffic"]["capture"]["passed"][0]["packets"] = 7
    severities = {cause.finding.code: cause.finding.severity for cause in on_node(nodes)}
    assert severities["FW001"] is Severity.WARNING


def test_a_blocked_port_does_not_deny_a_connected_link():
    nodes = saved("blocked-but-connected")
    assert all("still up" in cause.finding.finding.why for cause in on_node(nodes))
    nodes["n2"]["facts"]["KnetLinks"]["links"][0]["connected"] = False
    assert "cannot reach each other" in on_node(nodes)[0].finding.finding.why


def test_the_owner_of_an_address_is_not_blamed_for_its_second_use():
    (cause,) = on_all(saved("address-twice"))
    assert (cause.finding.code, cause.finding.on) == ("NET021", ("n3",))
    assert "NET343" in [consequence.code for consequence in cause.consequences]


def test_a_path_that_corosync_cannot_read_is_traced_to_its_options():
    nodes = saved("path-in-options")
    finding = on_node(nodes)[0].finding.finding
    assert "that path is set in /etc/default/corosync" in finding.message
    assert "COROSYNC_OPTIONS" in finding.fix.title
    nodes["n2"]["texts"]["default/corosync"]["text"] += 'COROSYNC_OPTIONS=""\nOPTIONS=""\n'
    assert "/etc/default" not in on_node(nodes)[0].finding.finding.message


def test_a_full_state_folder_of_corosync_is_not_said_to_affect_the_logs():
    nodes = saved("path-in-options")
    folder = "/var/lib/corosync"
    room = {"path": folder, "mount": folder, "total": 65536, "free": 0}
    nodes["n2"]["facts"]["Storage"] = {"rooms": [room]}
    first = on_node(nodes)[0].finding
    assert (first.code, first.finding.why) == (
        "SYS010",
        "corosync cannot store its ring ID, and exits",
    )


def test_after_an_orderly_stop_wait_for_all_comes_first_with_the_way_out():
    for causes in on_node(saved("wait-for-all")), on_all(saved("wait-for-all")):
        assert [cause.finding.code for cause in causes] == ["RUN002", "RUN029"]
        assert "cancel_wait_for_all" in causes[0].finding.finding.fix.title


def test_the_way_out_names_lost_writes_only_where_there_are_replicas():
    for kind, is_warned in ("master", True), ("clone", False):
        nodes = saved("wait-for-all")
        database = '<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>'
        resources = f'<resources><{kind} id="copies">{database}</{kind}></resources>'
        cib = f"<cib><configuration>{resources}</configuration><status/></cib>"
        nodes["n1"]["texts"]["cib.xml"] = {"origin": "cibadmin --query", "text": cib}
        way_out = on_node(nodes)[0].finding.finding.fix.title
        assert "cancel_wait_for_all" in way_out
        assert ("last writes" in way_out) == is_warned


def test_the_wait_is_not_to_be_ended_while_the_other_node_may_run():
    for fault in "node-id-changed", "one-way-switch", "no-cipher":
        (cause,) = on_node(saved(fault))
        assert "RUN002" in [consequence.code for consequence in cause.consequences]
        assert "cancel_wait_for_all" not in str([found.finding.fix for found in cause.findings])


def test_a_dead_quorum_device_comes_before_the_orderly_stop_that_exposed_it():
    device, stop = on_node(saved("dead-device"))
    assert [found.code for found in device.findings] == ["RUN030", "RUN002"]
    assert "has no quorum" in device.finding.finding.why
    assert stop.incident.is_orderly


def test_a_silent_quorum_server_is_told_from_one_that_refuses():
    nodes = saved("dead-device")
    refused = on_node(nodes)[0].finding.finding
    assert "refused" in refused.message
    assert "systemctl status corosync-qnetd" in refused.fix.title
    nodes["n1"]["facts"]["QdeviceState"]["state"] = "Connecting"
    silent = on_node(nodes)[0].finding.finding
    assert "neither answers nor refuses" in silent.message
    assert silent.fix.title.endswith("nc -vz -w 5 10.10.0.99 5403")


def test_a_diagnosis_of_all_nodes_does_not_advise_to_diagnose_them():
    for fault in "dead-device", "no-cipher", "one-way-switch":
        fixes = [found.finding.fix for cause in on_all(saved(fault)) for found in cause.findings]
        assert not [
            fix for fix in fixes if fix and re.search("hadoctor diagnose(?! --fix)", fix.title)
        ]


def test_a_firewall_is_not_guessed_if_another_cluster_may_use_the_multicast_address():
    def path_finding(nodes):
        (cause,) = on_all(nodes, select_rules(["CLU022"]))
        return cause.finding.finding

    nodes = recorded("no-multicast")
    assert "firewall" not in path_finding(nodes).fix.title
    assert "another cluster" in path_finding(nodes).why
    former_member = {
        "runtime.members.8.ip": "r(0) ip(10.10.0.8)",
        "runtime.members.8.status": "left",
    }
    nodes["n1"]["facts"]["RunningMap"]["keys"] |= former_member
    assert path_finding(nodes).why.endswith(": 10.10.0.8")
    assert "another mcastaddr" in path_finding(nodes).fix.title


def test_after_a_power_cut_the_cause_names_the_wait():
    (cause,) = (item for item in on_node(saved("wait-for-all")) if item.finding.code == "RUN029")
    wait = found("RUN002")
    wait = wait._replace(finding=wait.finding._replace(data=WaitsForAll("end it")))
    for consequences in (), (wait,):
        (named,) = with_quorum_wait_first(Cause(cause.finding, consequences))
        assert ("wait_for_all" in named.finding.finding.message) is bool(consequences)
