"""`plan --stop` and commands as arguments, on files. tests/lab/test_plan_stop.py really stops the nodes.

fixtures/planned-stop has the facts of a healthy lab cluster. nginx and PostgreSQL's primary run on n1."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest

from hadoctor.cli import main
from hadoctor.cli.stop_commands import ALL_NODES, THIS_NODE, read_stop_commands
from tests.repair.fake_cluster import conf as fake_conf
from tests.scheduler.plan.planning import CLUSTER, Planned
from tests.scheduler.verdict import available

SAVED = Path(__file__).parents[2] / "fixtures/planned-stop"
THREE_NODES = SAVED.with_name("planned-stop-quorum")


@pytest.mark.parametrize(
    ("command", "nodes"),
    [
        ("pcs cluster stop n2 --force", ("n2",)),
        ("pcs cluster stop --all", (ALL_NODES,)),
        ("sudo crm cluster stop", (THIS_NODE,)),
        ("crm -w node standby n1 reboot", ("n1",)),
        ("crm node standby reboot", (THIS_NODE,)),
        ("pcs node standby n1 'n2' --wait=60", ("n1", "n2")),
        ("systemctl stop pacemaker.service corosync", (THIS_NODE,)),
        ("ssh root@n2 'sudo /sbin/reboot'", ("n2",)),
        ("#!/bin/sh\npcs node standby n1 && shutdown -r now\n", ("n1", THIS_NODE)),
        ("reboot -f", None),
        ("systemctl reboot --force", None),
        ("shutdown -c", None),
        ("systemctl stop corosync-qdevice", None),
        ("systemctl stop pacemaker nginx", None),
        ("pcs cluster stop $NODE", None),
        ("pcs cluster stop n1; pcs resource disable web", None),
        ("pcs cluster stop 'n1", None),
        ("", None),
    ],
)
def test_commands_that_stop_a_node(command, nodes):
    request = read_stop_commands(command)
    assert (request and request.nodes) == nodes


@pytest.fixture
def plan(cli, capsys):
    available.require()
    Path("cluster.crm").write_text(CLUSTER)
    conf = json.loads((SAVED / "n1.json").read_text())["texts"]["corosync.conf"]["text"]
    Path("corosync.conf").write_text(conf)

    def run(line, against="cluster.crm corosync.conf", form="json"):
        inputs = [f"--against={path}" for path in shlex.split(against)]
        with pytest.raises(SystemExit) as end:
            main(["plan", *shlex.split(line), *inputs, "--format", form])
        out, err = capsys.readouterr()
        return Planned(end.value.code, out or err)

    return run


@pytest.mark.real
class TestConfiguration:
    def test_a_move_restarts_what_depends_on_it(self, plan):
        done = plan("--stop n1")
        stop = done.document["stop"]
        changes = [(change["resource"], change["action"]) for change in stop["resources"]]
        assert sorted(changes) == [("app", "restart"), ("ip", "move"), ("web", "move")]
        assert (done.code, stop["answer"], stop["moves_back"]) == (1, "moves", ["site"])
        assert {change["can_take_over"] for change in stop["resources"]} == {None}
        assert stop["reboot"][0]["comes_back"] is None
        assert plan("'pcs cluster stop n1'").document["stop"] == stop
        assert plan("'crm node standby N1'").document["stop"] == stop
        assert "as far as the input shows" in plan("--stop n1", form="human").out
        assert "1. `hadoctor drill --keep-standby n1 " in plan("--stop n1", form="markdown").out

    @pytest.mark.parametrize("banned", ["n2", "n1 n2"])
    def test_a_standby_that_leaves_a_service_down_fails_the_check(self, plan, banned):
        bans = "".join(f"location not-{name} batch -inf: {name}\n" for name in banned.split())
        Path("cluster.crm").write_text(
            "node 1: n1 attributes standby=on\nnode 2: n2\nproperty stonith-enabled=false\n"
            f"primitive batch ocf:pacemaker:Dummy\n{bans}"
        )
        done = plan("--stop n1 --fail-on unsafe")
        assert (done.code, done.document["stop"]["down_now"]) == (1, ["batch"])

    def test_only_unsafe_fails(self, plan):
        assert plan("--stop n1 --fail-on unsafe").code == 0
        done = plan("--stop n1 --stop n2 --fail-on unsafe")
        assert (done.code, done.document["stop"]["answer"]) == (1, "unsafe")
        assert done.document["stop"]["commands"] == {"stop": [], "return": []}
        assert plan("'crm resource stop site' --fail-on unsafe").code == 1

    @pytest.mark.parametrize(
        ("line", "file", "answer", "code"),
        [
            pytest.param("--stop b", "c-is-offline.xml", "unsafe", 1, id="another is offline"),
            pytest.param("--stop c", "c-is-offline.xml", "yes", 0, id="the offline node"),
            pytest.param("--stop b --stop c", "three.crm", "unsafe", 1, id="two of three"),
            pytest.param("--stop b", "three.crm", "yes", 0, id="one of three"),
        ],
    )
    def test_votes_are_counted_without_corosync_conf(self, plan, line, file, answer, code):
        done = plan(line, shlex.quote(str(THREE_NODES / file)))
        stop = done.document["stop"]
        assert (stop["answer"], stop["quorum"], done.code) == (answer, answer == "yes", code)

    @pytest.mark.parametrize(
        "form",
        [
            "{cib}{conf}",
            "{conf}{cib}",
            "root@a:~# cibadmin -Q\n{cib}root@a:~# cat corosync.conf\n{conf}",
            "",
        ],
        ids=["the CIB first", "corosync.conf first", "with prompts", "a folder"],
    )
    @pytest.mark.parametrize(("votes_of_b", "answer"), [(1, "yes"), (3, "unsafe")])
    def test_corosync_conf_counts_however_it_is_given(self, plan, form, votes_of_b, answer):
        """c is offline, so only the three votes of a are left: a majority of five, but not of seven."""
        nodes = "".join(
            f"  node {{\n    name: {name}\n    nodeid: {number}\n    ring0_addr: 10.0.0.{number}\n"
            f"    quorum_votes: {votes}\n  }}\n"
            for number, (name, votes) in enumerate([("a", 3), ("b", votes_of_b), ("c", 1)], 1)
        )
        conf = (
            "totem {\n  version: 2\n  cluster_name: three\n}\n"
            f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
        )
        cib = (THREE_NODES / "c-is-offline.xml").read_text()
        Path("input").mkdir()
        if form:
            Path("input/pasted.txt").write_text(form.format(cib=cib, conf=conf))
        else:
            Path("input/cib.xml").write_text(cib)
            Path("input/corosync.conf").write_text(conf)
        stop = plan("--stop b", "input/pasted.txt" if form else "input").document["stop"]
        assert (stop["answer"], stop["quorum"]) == (answer, answer == "yes")

    def test_half_of_the_votes_get_no_yes(self, plan):
        """n4 is offline. Only corosync.conf shows whether a tie breaker would keep quorum."""
        cib = shlex.quote(str(THREE_NODES / "n4-is-offline.xml"))
        done = plan("--stop n3", cib)
        assert (done.code, done.document["stop"]["quorum"]) == (1, False)
        assert "no quorum device or tie breaker" in done.out
        Path("four.conf").write_bytes(fake_conf(4))
        done = plan("--stop n3", f"{cib} four.conf")
        assert (done.code, done.document["stop"]["quorum"]) == (1, False)

    def test_two_nodes_need_corosync_conf_for_a_yes(self, plan):
        stop = plan("--stop n1", "cluster.crm").document["stop"]
        assert (stop["answer"], stop["quorum"], stop["fencing"]) == ("unknown", None, None)
        assert "add corosync.conf" in stop["unknown"][0]

    def test_corosync_conf_decides_on_quorum(self, plan):
        conf = Path("corosync.conf").read_text()
        Path("corosync.conf").write_text(conf.replace("two_node: 1", ""))
        stop = plan("--stop n1").document["stop"]
        assert (stop["answer"], stop["quorum"]) == ("unsafe", False)
        assert {change["action"] for change in stop["resources"]} == {"down"}

    @pytest.mark.parametrize(("server", "quorum"), [("n1", False), ("n2", None), ("n9", None)])
    def test_a_quorum_device_stops_with_its_host(self, plan, server, quorum):
        conf = Path("corosync.conf").read_text()
        device = f"device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {server}\n}}\n}}"
        Path("corosync.conf").write_text(conf.replace("two_node: 1", device))
        assert plan("--stop n1").document["stop"]["quorum"] is quorum

    @pytest.mark.parametrize(
        ("interleave", "restarts"), [("false", ["app", "data"]), ("true", ["app"])]
    )
    def test_the_return_of_a_clone_restarts_others(self, plan, interleave, restarts):
        """`app` restarts because `site` moves back."""
        clones = "".join(
            f"primitive {name} ocf:pacemaker:Dummy\nclone all-{name} {name} meta interleave={interleave}\n"
            for name in ("locks", "data")
        )
        Path("cluster.crm").write_text(f"{CLUSTER}{clones}order o Mandatory: all-locks all-data\n")
        assert plan("--stop n1").document["stop"]["restarts_on_return"] == restarts

    def test_a_file_wins_and_keeps_its_format(self, plan):
        Path("reboot").write_text("pcs node standby n2\n")
        assert "move app n2 n1" in plan("reboot").actions

    def test_a_password_in_the_argument_is_not_shown(self, plan):
        done = plan("'pcs stonith update fence password=second-secret'")
        assert done.actions == ["restart fence n2"]
        assert "second-secret" not in done.out

    @pytest.mark.parametrize(
        ("line", "code", "text"),
        [
            ("", 2, "either a CHANGE or --stop"),
            ("reboot --stop n1", 2, "either a CHANGE or --stop"),
            ("--stop ''", 2, "name of a node"),
            ("--stop n3", 3, "the cluster has n1 and n2"),
            ("reboot", 3, "name the node"),
            ("'reboot -f'", 3, "unknown"),
            ("'apt-get upgrade && reboot'", 3, "use --stop NODE"),
            ("missing.crm", 3, "no such file"),
        ],
    )
    def test_mistakes(self, plan, line, code, text):
        done = plan(line)
        assert done.code == code
        assert text in done.out


@pytest.fixture
def saved(plan):
    """The answer for n1, after setting fields of each node's facts."""

    def run(**edits):
        Path("facts").mkdir()
        for name in ("n1", "n2"):
            node = json.loads((SAVED / f"{name}.json").read_text())
            for kind, fields in edits.get(name, {}).items():
                is_new = "unknown" in {**fields, **node["facts"][kind]}
                node["facts"][kind] = fields if is_new else node["facts"][kind] | fields
            Path(f"facts/{name}.json").write_text(json.dumps(node))
        return plan("--stop n1", "facts").document["stop"]

    return run


DAEMONS = [{"name": name, "pid": 9} for name in ("corosync", "sbd")]
QUEUED = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p tcp -m tcp --dport 80 -j NFQUEUE\nCOMMIT\n"
DISKLESS = {
    "name": "r0",
    "role": "Primary",
    "disks": ["Diskless"],
    "peers": [{"name": "n1", "connection": "Connected", "disks": ["UpToDate"]}],
}


BIND = {"program": "nginx", "path": "/a", "line": "listen", "address": "10.10.0.101", "port": "80"}


def links_down(down):
    return {"links": [{"nodeid": 1, "link": link, "connected": link != down} for link in (0, 1)]}


def backend(node):
    address = f"10.10.0.{node[1]}"
    server = {"host": node, "port": 9000, "address": address, "place": "/etc/nginx/nginx.conf:9"}
    ports = [{"address": "*", "port": 9000}]
    return {"footprints": {"nginx": {"destinations": [server]}}, "ports": ports}


@pytest.mark.real
class TestSavedFacts:
    def test_healthy(self, saved):
        stop = saved()
        assert (stop["answer"], stop["reboot"][0]["comes_back"]) == ("moves", True)
        assert {change["can_take_over"] for change in stop["resources"]} == {True}
        assert "firewall" not in str(stop["not_checked"])

    @pytest.mark.parametrize(
        ("edits", "text"),
        [
            ({"n2": {"Stack": {"processes": DAEMONS}}}, "the watchdog would reset n2"),
            ({"n2": {"Drbd": {"resources": [DISKLESS]}}}, "no up-to-date disk"),
            ({"n1": {"UnitFiles": {"states": {"nginx.service": "enabled"}}}}, "would run twice"),
        ],
    )
    def test_unsafe_whatever_the_settings_ignore(self, saved, edits, text):
        Path("hadoctor.toml").write_text('ignore = ["RES", "RUN"]\n')
        stop = saved(**edits)
        assert stop["answer"] == "unsafe"
        assert text in str(stop["objections"])

    def test_the_start_comes_with_its_condition(self, saved):
        assert "hadoctor diagnose --fix" in saved()["before_return"]

    def test_a_doubt_about_the_reboot_is_in_the_first_line(self, saved, plan):
        saved(n1={"NextBoot": {"new_key": "/etc/corosync/authkey"}})
        assert (
            "n1 may need manual intervention"
            in plan("--stop n1", "facts", "human").out.splitlines()[0]
        )

    @pytest.mark.parametrize(("ignored", "answer"), [("RUN", "unknown"), ("CLU011", "moves")])
    def test_other_settings_on_the_target_need_the_users_word(self, saved, ignored, answer):
        Path("hadoctor.toml").write_text(f'ignore = ["{ignored}"]\n')
        assert saved(n2={"Readiness": {"settings": {"nginx": {}}}})["answer"] == answer

    @pytest.mark.parametrize(
        ("required", "answer"),
        [
            ({"number": 0}, "moves"),
            ({"number": 1}, "unsafe"),
            ({"number": 1, "outside": ["backup"]}, "moves"),
            ({"number": 1, "names": ["n1"], "outside": ["backup"]}, "unsafe"),
        ],
    )
    def test_the_new_primary_needs_its_synchronous_replicas(self, saved, required, answer):
        reports = {"required": [{"resource": "pgsqld", **required}]}
        assert saved(n2={"ReplicaReports": reports})["answer"] == answer

    def test_a_configuration_that_fails_its_test_everywhere(self, saved):
        test = {
            "kind": "test",
            "name": "nginx -t",
            "problem": "fails",
            "lines": ["dlopen() failed"],
        }
        failing = {"Readiness": {"needs": {"nginx": [test]}}}
        stop = saved(n1=failing, n2=failing)
        assert (stop["answer"], "dlopen" in stop["unknown"][0]) == ("unknown", True)

    @pytest.mark.parametrize(
        ("facts", "text"),
        [
            ({"Firewall": {"unknown": "needs root"}}, "clients of 'nginx': needs root"),
            ({"Firewall": {"iptables": QUEUED}}, "firewall of n2 accepts the clients of 'nginx'"),
            ({"KnetLinks": {"unknown": "timeout"}}, "network of 'nginx-ip' works on n2: timeout"),
            (
                {"Readiness": {"settings": {"nginx": {"unread": ["/etc/nginx/site.conf"]}}}},
                "/etc/nginx/site.conf could not be read on n2",
            ),
        ],
    )
    def test_what_could_not_be_compared_is_named(self, saved, facts, text):
        assert text in str(saved(n2=facts)["not_checked"])

    @pytest.mark.parametrize(
        ("edits", "text"),
        [
            (
                {"n1": {"Readiness": {"mount_users": {"nginx": ["backup.service"]}}}},
                "backup.service",
            ),
            ({"n2": {"KnetLinks": links_down(0), "Pings": {"pings": []}}}, "link 0 is down"),
            ({"n2": {"KnetLinks": links_down(1), "Pings": {"pings": []}}}, ""),
            # The pings show that only corosync's port is blocked.
            ({"n2": {"KnetLinks": links_down(0)}}, ""),
            ({name: {"Readiness": backend("n1")} for name in ("n1", "n2")}, "RUN445"),
            ({name: {"Readiness": backend("n2")} for name in ("n1", "n2")}, ""),
        ],
    )
    def test_a_sign_of_trouble_prevents_a_yes(self, saved, edits, text):
        stop = saved(**edits)
        assert stop["answer"] == ("unknown" if text else "moves")
        assert text in str(stop["unknown"])

    @pytest.mark.parametrize(
        ("facts", "gauges"),
        [
            ({}, (1, 0)),
            ({"Readiness": {"settings": {"nginx": {}}}}, (0, 0)),
            ({"KnetLinks": links_down(0), "Pings": {"pings": []}}, (0, 0)),
            ({"ReplicaReports": {"required": []}}, (0, 0)),
            ({"ReplicaReports": {"required": [{"resource": "pgsqld", "number": 1}]}}, (0, 1)),
        ],
    )
    def test_the_gauges_make_the_same_checks(self, saved, cli, facts, gauges):
        saved(n2={"ReplicaReports": {"required": [{"resource": "pgsqld", "number": 0}]}, **facts})
        text = cli("diagnose facts --format prometheus").out
        for name, value in zip(("survives", "outage_on"), gauges, strict=True):
            assert f'hadoctor_{name}_node_loss{{node="n1"}} {value}' in text

    def test_a_busy_cluster_has_no_answer(self, saved):
        assert saved(n2={"ClusterState": {"at_work": True}})["answer"] == "unknown"

    @pytest.mark.parametrize(
        ("facts", "text"),
        [
            ({"NextBoot": {"unstored_addresses": ["10.10.0.1"]}}, "10.10.0.1 is in no network"),
            ({"NextBoot": {"unstored_addresses": None}}, "found no network configuration"),
            ({"NextBoot": {"manual_mounts": ["/etc/nginx"]}}, "'nginx' needs /etc/nginx"),
            ({"NextBoot": {"new_key": "/etc/corosync/authkey"}}, "older key"),
            ({"Firewall": {"unknown": "needs root"}}, "its firewall: needs root"),
            (
                {
                    "NextBoot": {"unstored_sysctls": ["net.ipv4.ip_nonlocal_bind"]},
                    "ServiceBinds": {"binds": [BIND]},
                },
                "nginx binds 10.10.0.101",
            ),
        ],
    )
    def test_no_return_is_promised_without_evidence(self, saved, facts, text):
        (reboot,) = saved(n1=facts)["reboot"]
        assert reboot["comes_back"] is None
        assert text in str(reboot)
