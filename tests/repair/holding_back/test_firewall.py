"""When the planners of the firewall hold back."""

import json

from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallUnit, FirewallUnits
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.model.address import parse
from hadoctor.model.firewall.corosync_traffic import Host
from hadoctor.model.firewall.firewalld_zones import Zone, ZoneDifference
from hadoctor.model.firewall.obstacles import obstacles
from hadoctor.model.firewall.passage import Passage
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.plan.planners import firewall as planners
from hadoctor.repair.plan.planners import firewall_procedures as procedures
from hadoctor.repair.plan.planners.clock import NO_STEP
from hadoctor.repair.work.step import FINDS_TIME, JOINS, ClusterEvent
from hadoctor.repair.work.step_events import work_events
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.worlds import CONF
from tests.model.firewall.recorded import text
from tests.repair.planned import only
from tests.repair.tables import table
from tests.repair.test_firewall import DROP
from tests.repair.test_firewall import table as saved_rules
from tests.repair.test_healthy_peers import written

from .planners import UNKNOWN, command_lines, offered, plan_with, printed, reported

COROSYNC = parse_conf(CONF.encode(), DEFAULT_TARGETS)
LOCAL, PEER = parse("10.0.0.1"), parse("10.0.0.2")
HOST = Host(COROSYNC.nodes[0], {LOCAL: "eth1"}, {}, {(LOCAL, PEER): "eth1"})
RULES = "/etc/iptables/rules.v4"
SOMETIMES = "-A INPUT -p udp -m statistic --mode random --probability 0.9 -j DROP\n"
REPLIES = "-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT\n"
DROP_OUT = DROP.replace("INPUT", "OUTPUT")
DAEMONS = [ProcessInfo("chronyd", 7), ProcessInfo("corosync", 8)]


def iptables(rules="", *chains):
    return Firewall(iptables=saved_rules(rules, "".join(f":{name} - [0:0]\n" for name in chains)))


def in_chain(chain, rules=DROP, *chains):
    return iptables(f"-A INPUT -j {chain}\n{rules.replace('INPUT', chain)}", chain, *chains)


def firewalld(chain):
    return in_chain(chain, DROP, "INPUT_ZONES")


def with_legacy(firewall, other):
    return firewall._replace(legacy=other.iptables.replace(" (nf_tables)", ""))


def network(firewall, host=HOST):
    return FirewallContext(firewall.rules(), host)


def findings_of(firewall, code="FW001", **fields):
    return [
        reported(code, item._replace(**fields))
        for item in obstacles(firewall.rules(), COROSYNC, HOST)
    ]


def unit(name="netfilter-persistent", *, active=True, at_boot=True):
    return FirewallUnits((FirewallUnit(name, active, at_boot),))


def opening(firewall, units=UNKNOWN, host=HOST, also=(), **answers):
    facts = COROSYNC, firewall, network(firewall, host), units
    return plan_with(planners.open_for_peers, [*findings_of(firewall), *also], *facts, **answers)


CLOSED, ZONE = iptables(DROP), firewalld("IN_public")
ZONES = {"firewall-cmd --list-all-zones": "public\n  interfaces: eth1\n"}
DEFAULT_ZONE = {"firewall-cmd --get-default-zone": "public\n"}


@table("firewall, arguments, expected", {
    "a rule drops them": (CLOSED, {}, "repair"),
    "only replies pass": (iptables(REPLIES + DROP), {}, "repair"),
    "a rule may drop them": (iptables(SOMETIMES), {}, ""),
    "it is unknown which node this is": (CLOSED, {"host": UNKNOWN}, ""),
    "another program would restore the rule": (in_chain("KUBE-FIREWALL"), {}, "procedure"),
    "firewalld names the zone": (firewalld("INPUT_POLICIES"), {"commands": ZONES | DEFAULT_ZONE}, "repair"),
    "its zones are unknown": (firewalld("INPUT_POLICIES"), {"commands": DEFAULT_ZONE}, "procedure"),
    "its default zone is unknown": (firewalld("INPUT_POLICIES"), {"commands": ZONES}, "procedure"),
    "no zone applies":
        (firewalld("INPUT_POLICIES"),
         {"commands": dict.fromkeys(ZONES, "dmz\n") | DEFAULT_ZONE}, "procedure"),
})  # fmt: skip
def test_whether_the_port_is_opened(firewall, arguments, expected):
    plan = opening(firewall, **arguments)
    assert offered(plan) == expected
    for repair in plan.repairs:
        assert (repair.may_disconnect, work_events(repair)) == (True, {*JOINS})


@table("firewall, expected", {
    "all packets pass then": (CLOSED, ["FW001", "FW003", "FW004"]),
    "some stay blocked": (in_chain("f2b-sshd", DROP + DROP_OUT), ["FW001"]),
})  # fmt: skip
def test_which_findings_an_opening_claims(firewall, expected):
    repair = only(opening(firewall, also=[reported("FW003"), reported("FW004")]))
    assert [cure.code for cure in repair.cures] == expected


@table("rules, chains", {
    "both are certain": (DROP + DROP_OUT, {"INPUT", "OUTPUT"}),
    "only the outgoing one is": (SOMETIMES + DROP_OUT, {"OUTPUT"}),
    "only the incoming one is": (DROP + SOMETIMES.replace("INPUT", "OUTPUT"), {"INPUT"}),
})  # fmt: skip
def test_which_of_two_rules_is_overridden(rules, chains):
    assert {line.split()[5] for line in command_lines(opening(iptables(rules)))} == chains


def test_each_program_that_would_restore_its_rule_gets_a_procedure():
    plan = opening(with_legacy(in_chain("f2b-sshd"), in_chain("CROWDSEC_CHAIN")))
    assert offered(plan) == "procedure procedure"
    assert "cscli decisions delete --ip 10.0.0.2" in printed(plan)


SAVED = {"files": {RULES: CLOSED.iptables}}
NFT = Firewall(nft=text("nft-only-ssh.json"))
CHAIN = "table ip filter {\n chain input {\n }\n}\n"


def nft_files(main, **answers):
    return {
        "files": {"/etc/nftables.conf": main, "/etc/nft/a.nft": CHAIN},
        "folders": {"/etc/nft": ("a.nft", "unreadable.nft")},
        "commands": {"nft -c -f /etc/nftables.conf": ""},
        **answers,
    }


@table("firewall, units, answers, lasts", {
    "the unit starts at boot": (CLOSED, unit(active=False), SAVED, True),
    "it is only active": (CLOSED, unit(at_boot=False), SAVED, True),
    "it may not be in use": (CLOSED, unit(active=False, at_boot=None), SAVED, False),
    "the units are unknown": (CLOSED, UNKNOWN, SAVED, False),
    "another unit loads the rules": (CLOSED, unit("nftables"), SAVED, False),
    "the file is for another tool": (NFT, unit(), SAVED, False),
    "the file is unreadable": (CLOSED, unit(), {}, False),
    "firewalld saves its rules": (ZONE, UNKNOWN, {}, True),
    "firewalld saves only some": (with_legacy(ZONE, CLOSED), UNKNOWN, {}, False),
    "nft accepts the file": (NFT, unit("nftables"), nft_files(CHAIN), True),
    "nft does not answer": (NFT, unit("nftables"), nft_files(CHAIN, commands={}), False),
    "an included file has the chain": (NFT, unit("nftables"), nft_files('include "/etc/nft/*.nft"'), True),
    "that file is not included": (NFT, unit("nftables"), nft_files('include "/etc/nft/*.conf"'), False),
    "its folder is unreadable": (NFT, unit("nftables"), nft_files('include "/etc/nft/*"', folders={}), False),
})  # fmt: skip
def test_whether_an_opening_outlasts_a_reboot(firewall, units, answers, lasts):
    repair = only(opening(firewall, units, **answers))
    assert (repair.is_temporary, "next reboot" in repair.risk) == (not lasts, not lasts)


def test_nft_tests_the_new_file():
    repair = only(opening(NFT, unit("nftables"), **nft_files(CHAIN)))
    assert repair.steps[-1].check == ("nft", "-c", "-f", "{file}")
    assert repair.steps[-1].before == CHAIN.encode()


@table("service, events", {
    "a time source": ("NTP", {ClusterEvent.TIME_SOURCE}),
    "the quorum device": ("qnetd", {ClusterEvent.QUORUM_GAIN}),
    "pcsd": ("pcsd", set()),
})  # fmt: skip
def test_what_follows_from_the_port_of_a_helper(service, events):
    findings, facts = (
        findings_of(CLOSED, "FW007", service=service),
        (CLOSED, network(CLOSED), UNKNOWN),
    )
    repair = only(plan_with(planners.open_for_helpers, findings, *facts, processes=DAEMONS))
    assert (work_events(repair), repair.steps[0] == NO_STEP) == (events, service == "NTP")


INFO = "firewall-cmd --info-service=high-availability"
PORTS = {INFO: "ports: 5405/udp"}


def service_plan(firewall=ZONE, code="FW001", service="pcsd", commands=PORTS, **fields):
    findings = findings_of(firewall, code) + findings_of(
        firewall, "FW007", service=service, **fields
    )
    return plan_with(
        planners.restore_firewalld_service,
        findings,
        network(firewall),
        commands=commands,
    )


@table("arguments, expected", {
    "the zone blocks corosync and pcsd": ({}, "proposal"),
    "pcsd passes": ({"service": "DLM"}, ""),
    "corosync passes": ({"code": "FW007"}, ""),
    "pcsd may pass": ({"passage": Passage.UNKNOWN}, ""),
    "a rich rule rejects them": ({"firewall": firewalld("IN_public_deny")}, ""),
    "a policy blocks them": ({"firewall": firewalld("IN_policy_site")}, ""),
    "iptables blocks them too": ({"firewall": with_legacy(ZONE, CLOSED)}, ""),
    "fail2ban blocks them too":
        ({"firewall": with_legacy(ZONE, in_chain("f2b-sshd"))}, ""),
    "the service is unknown": ({"commands": {}}, ""),
    "the service has the port for TCP": ({"commands": {INFO: "ports: 5405/tcp"}}, ""),
    "the service has a higher port": ({"commands": {INFO: "ports: 5406/udp"}}, ""),
    "the service has it in a range": ({"commands": {INFO: "ports: 5404-5405/udp"}}, "proposal"),
})  # fmt: skip
def test_whether_the_whole_service_is_offered(arguments, expected):
    assert offered(service_plan(**arguments)) == expected


@table(
    "exit_code, options",
    {"it is permanent already": (0, [""]), "it is not": (1, ["--permanent ", ""])},
)
def test_the_service_is_only_added_where_it_is_missing(exit_code, options):
    command = "firewall-cmd {}--zone=public --{}-service=high-availability".format
    plan = service_plan(commands={**PORTS, command("--permanent ", "query"): (exit_code, "", "")})
    assert command_lines(plan) == [command(option, "add") for option in options]
    assert (only(plan).may_disconnect, work_events(only(plan))) == (True, {*JOINS})
    assert "whole zone" in only(plan).risk


def exemption(firewall, units=UNKNOWN):
    facts = firewall, network(firewall), units
    return plan_with(planners.exempt_from_uncertain_rules, findings_of(firewall), *facts, **SAVED)


@table("firewall, expected", {
    "the rule is uncertain": (iptables(SOMETIMES), "proposal"),
    "it is certain": (CLOSED, ""),
    "another program would restore one of two":
        (in_chain("f2b-sshd", SOMETIMES + SOMETIMES.replace("INPUT", "OUTPUT")), ""),
})  # fmt: skip
def test_whether_packets_are_exempted(firewall, expected):
    assert offered(exemption(firewall)) == expected


@table(
    "units, is_temporary",
    {"it is saved": (unit(), False), "the units are unknown": (UNKNOWN, True)},
)
def test_the_risks_of_an_exemption(units, is_temporary):
    repair = only(exemption(iptables(SOMETIMES), units))
    assert (repair.may_disconnect, work_events(repair)) == (True, {*JOINS})
    assert (repair.is_temporary, "next reboot" in repair.risk) == (is_temporary, is_temporary)


@table("firewall, host, expected", {
    "the rule is uncertain": (iptables(SOMETIMES), HOST, "procedure"),
    "another rule certainly blocks": (iptables(SOMETIMES + DROP_OUT), HOST, ""),
    "only replies pass": (iptables(REPLIES + DROP), HOST, ""),
    "the rules are unreadable": (Firewall(why_unreadable=("nft failed",)), HOST, ""),
    "it is unknown which node this is": (iptables(SOMETIMES), UNKNOWN, ""),
})  # fmt: skip
def test_whether_a_person_is_asked_to_watch_a_rule(firewall, host, expected):
    plan = plan_with(
        procedures.check_uncertain_rules, [reported("RUN004")], COROSYNC, network(firewall, host)
    )
    assert offered(plan) == expected


PANIC = {"firewall-cmd --query-panic": "yes"}


@table("name, commands, expected", {
    "it is on": ("firewalld_policy_drop", PANIC, "proposal"),
    "firewalld does not answer": ("firewalld_policy_drop", {}, ""),
    "the rules do not show it": ("firewalld", PANIC, ""),
})  # fmt: skip
def test_whether_panic_mode_is_ended(name, commands, expected):
    firewall = Firewall(nft=json.dumps({"nftables": [{"table": {"family": "inet", "name": name}}]}))
    plan = plan_with(
        planners.end_panic_mode,
        [reported("FW001")],
        network(firewall),
        commands=commands,
        processes=DAEMONS,
    )
    assert offered(plan) == expected
    for repair in plan.repairs:
        assert (repair.steps[0], work_events(repair)) == (NO_STEP, {*JOINS, *FINDS_TIME})
        assert repair.steps[1].undo == ("firewall-cmd", "--panic-on")
        assert "attack" in repair.risk


def boot_plan(saved=CLOSED, host=HOST, loaded=RULES, readable=RULES, findings=()):
    boot = BootFirewall("netfilter-persistent", (loaded,), saved)
    facts = COROSYNC, network(iptables(), host), iptables(), boot, unit()
    findings = findings or findings_of(saved, "FW012")
    return plan_with(planners.open_at_boot, findings, *facts, files={readable: saved.iptables})


@table("arguments, expected", {
    "the file lacks a rule": ({}, "repair"),
    "it is unknown which node this is": ({"host": UNKNOWN}, ""),
    "only something else is reported": ({"findings": [reported("FW012")]}, ""),
    "the unit loads another file": ({"loaded": "/etc/site/rules"}, "procedure"),
    "the file is unreadable": ({"readable": "/etc/site/rules"}, "procedure"),
    "some packets would stay blocked": ({"saved": in_chain("f2b-sshd", DROP + DROP_OUT)}, "procedure"),
})  # fmt: skip
def test_whether_the_rules_at_boot_are_changed(arguments, expected):
    plan = boot_plan(**arguments)
    assert (offered(plan), command_lines(plan)) == (expected, [])
    assert all("-s 10.0.0.2" in written(repair)[0] for repair in plan.repairs)


@table("is_only_at_runtime, reported_zone, expected", {
    "only at runtime": (True, "dmz", ["repair", ""]),
    "only permanent": (False, "dmz", ["", "procedure"]),
    "only at runtime, but not reported": (True, "public", ["", ""]),
    "only permanent, but not reported": (False, "public", ["", ""]),
})  # fmt: skip
def test_an_entry_that_firewalld_has_only_once(is_only_at_runtime, reported_zone, expected):
    zones = (Zone("dmz", ports=("5405/udp",)),), (Zone("dmz"),)
    runtime, permanent = zones if is_only_at_runtime else reversed(zones)
    units = FirewallUnits(runtime=runtime, permanent=permanent)
    findings = [
        reported("FW005", ZoneDifference(reported_zone, "port 5405/udp", is_only_at_runtime))
    ]
    plans = [
        plan_with(planner, findings, units, COROSYNC)
        for planner in (planners.make_permanent, procedures.review_permanent)
    ]
    assert [offered(plan) for plan in plans] == expected
    assert all(repair.may_disconnect for repair in plans[0].repairs)


@table("ports, expected", {
    "only corosync's port": ("5405/udp", ("repair", False)),
    "its neighbours too": ("5404-5412/udp", ("repair", True)),
    "a wide range": ("1024-65535/udp", ("proposal", True)),
})  # fmt: skip
def test_a_permanent_entry_needs_consent_if_it_opens_more_than_corosync(ports, expected):
    units = FirewallUnits(runtime=(Zone("dmz", ports=(ports,)),), permanent=(Zone("dmz"),))
    findings = [reported("FW005", ZoneDifference("dmz", f"port {ports}", True))]
    plan = plan_with(planners.make_permanent, findings, units, COROSYNC)
    (repair,) = plan.repairs
    assert (offered(plan), bool(repair.later_effect)) == expected
    (step,) = repair.steps
    assert step.undo == ("firewall-cmd", "--permanent", "--zone=dmz", f"--remove-port={ports}")


def open_to_all(ports):
    return iptables(f"-A INPUT -p udp -m udp --dport {ports} -j ACCEPT\n-A INPUT -j DROP\n")


BY_SERVICE = Firewall(nft=text("firewalld-service.json"))


@table("firewall, host, units, expected", {
    "it only has corosync's port": (open_to_all("5405"), HOST, UNKNOWN, ["-D INPUT"]),
    "it has other ports too": (open_to_all("5405:5412"), HOST, UNKNOWN, ["replace the rule"]),
    "it is unknown which node this is": (open_to_all("5405"), UNKNOWN, UNKNOWN, []),
    "firewalld's zones are unknown": (BY_SERVICE, HOST, UNKNOWN, ["--remove-service"]),
    "the zone lacks the service":
        (BY_SERVICE, HOST, FirewallUnits(runtime=(Zone("internal"),)), ["--remove-port"]),
})  # fmt: skip
def test_how_a_person_removes_a_rule_that_allows_everyone(firewall, host, units, expected):
    plan = plan_with(
        procedures.restrict_to_peers, [reported("FW002")], COROSYNC, network(firewall, host), units
    )
    ways = ("-D INPUT", "replace the rule", "--remove-service", "--remove-port")
    assert (plan.repairs, [way for way in ways if way in printed(plan)]) == ((), expected)
