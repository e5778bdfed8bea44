"""Manual procedures: they use this cluster's names and existing commands, and are safe to run as
printed."""

from __future__ import annotations

import re
import subprocess

import pytest

from hadoctor.command import Command, plain_lines
from hadoctor.facts import Facts
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.choose.wanted import Wanted
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.hosts import LiveHost, Observed, assume_alike
from hadoctor.repair.plan.activation import converge, drain_restart, restart_all
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.planners import corosync_files
from hadoctor.repair.plan.planners.corosync_files import get_key, replace_weak_key
from hadoctor.repair.plan.planners.missing_nodes import is_search
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import Need, Require, TextEdit
from hadoctor.repair.work.procedure import Procedure
from hadoctor.target import COROSYNC_TARGETS, DEFAULT_COROSYNC, DEFAULT_TARGETS
from tests.collect.probe.frozen import Frozen
from tests.commands.renamed import check_names
from tests.repair.changes import conf_change

from .planning import CIB, planned

FORBIDDEN = (
    *(
        "stonith-enabled=false",
        "no-quorum-policy=ignore",
        "--force",
        "kill ",
        "cancel_wait_for_all",
    ),
    *("--confirm", "--reboot", " create ", "address del", "--panic-on"),
)
"""Only right after checking something first, so such a line must not be a command to paste."""
HOLDER = re.compile(
    r"\b(?:NODE|OTHER|THIS|ADDRESS|GATEWAY|NETWORK|AGENT|CONNECTION|NUMBER|NAME|DRIVER)\b|…"
)
RECORDED = ["sound", "trouble", "unclean", "partition", "vip", "killed", "waiting", "hanging"]
SITE = ClusterContext(
    "n1", ("n2", "$(reboot)"), all_are_members=True, pacemaker=True, has_quorum_device=True
)
QUORUM = QuorumState(True, total=2, quorum=1)
TEXTS = b"totem {\n}\n", b"totem {\n    token: 5000\n}\n"


def printed(
    site: ClusterContext, needs: Requires, target=DEFAULT_COROSYNC, texts=TEXTS
) -> tuple[str, ...]:
    change = conf_change(site, needs, *texts, target)
    return plain_lines(script(site, Require(Need.MEMBERS, site.nodes), *change).steps)


def commands(procedure: Procedure) -> list[str]:
    return [line[2:] for line in procedure.lines if line.startswith("$ ")]


@pytest.mark.real
@pytest.mark.parametrize("name", RECORDED)
def test_commands_can_be_typed(name: str) -> None:
    for procedure in planned(name).procedures:
        assert procedure.why
        for command in commands(procedure):
            assert not [word for word in FORBIDDEN if word in command]
            assert not HOLDER.search(command), command
            assert subprocess.run(["bash", "-n", "-c", command]).returncode == 0


@pytest.mark.real
def test_a_partition_with_a_cause_on_this_node() -> None:
    """This node's interfaces are down; nothing is claimed about the other nodes, which are up."""
    titles = [p.title for p in planned("partition").procedures]
    assert {"bring up eth0", "bring up eth1"} <= {*titles}
    assert not [title for title in titles if "missing" in title]


@pytest.mark.real
def test_a_fault_of_the_host_is_not_one_of_the_file() -> None:
    """An interface is down; corosync.conf is right."""
    made = planned("trouble")
    assert "NET032" in {cure.code for one in made.procedures for cure in one.cures}
    assert not [one for one in made.procedures if one.title.startswith("correct")]


@pytest.mark.real
def test_after_a_power_cut_all_others_are_waited_for() -> None:
    (procedure,) = [p for p in planned("waiting").procedures if is_search(p)]
    last = next(n for n, line in enumerate(procedure.lines) if "powered off" in line)
    assert "cancel_wait_for_all" in procedure.lines[last + 1]
    assert all("--confirm" not in line for line in procedure.lines[:last])
    assert "(wait_for_all)" in procedure.lines[last - 1]


@pytest.mark.real
@pytest.mark.parametrize(
    ("meta", "is_warned"),
    [
        ({"promotable": "true"}, True),
        ({"promotable": "true", "target-role": "Stopped"}, True),
        ({"promotable": "true", "promoted-max": "2"}, True),
        ({"promotable": "false"}, False),
    ],
)
def test_going_on_alone_names_the_writes_at_risk(meta, is_warned) -> None:
    pairs = "".join(f'<nvpair id="db-{key}" name="{key}" value="{meta[key]}"/>' for key in meta)
    clone = (
        f'<clone id="db-clone"><meta_attributes id="db-meta">{pairs}</meta_attributes>'
        '<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>'
    )
    made = planned("waiting", cib=lambda cib: cib.replace("</resources>", f"{clone}</resources>"))
    (procedure,) = filter(is_search, made.procedures)
    condition = next(n for n, line in enumerate(procedure.lines) if "powered off" in line)
    above = procedure.lines[condition - 1]
    assert ("If n2 had the last primary of db," in above) == is_warned


@pytest.mark.real
def test_an_unread_configuration_may_have_replicas() -> None:
    made = planned("waiting", commands={CIB: (102, "", "Could not connect to the CIB")})
    (procedure,) = filter(is_search, made.procedures)
    assert any("the last primary of a database" in line for line in procedure.lines)


@pytest.mark.real
@pytest.mark.parametrize("has_ssh", [True, False])
def test_the_search_for_a_missing_node_uses_ssh_only_if_that_works(has_ssh) -> None:
    (procedure,) = [
        p for p in planned("waiting", has_ssh=has_ssh).procedures if "missing" in p.title
    ]
    steps = "\n".join(procedure.lines)
    assert ("ssh " in steps, "--all" in steps, "$ cksum " in steps) == (
        has_ssh,
        has_ssh,
        not has_ssh,
    )


@pytest.mark.real
def test_a_node_that_corosync_does_not_know_is_forgotten_by_hand() -> None:
    made = planned(
        cib=lambda cib: cib.replace("</nodes>", '<node id="9" uname="old one"/></nodes>')
    )
    assert [r for r in made.repairs if any(c.code == "PCM032" for c in r.cures)] == []
    (procedure,) = [p for p in made.procedures if p.cures[0].code == "PCM032"]
    assert any("crm_node --force --remove 'old one'" in line for line in procedure.lines)


@pytest.mark.real
@pytest.mark.parametrize("shell", Shell)
def test_a_failed_standby_ends_the_restart(shell) -> None:
    site = ClusterContext("n1", ("n2",), all_are_members=True, pacemaker=True, shell=shell)
    line = script(site, drain_restart(site, "n1")).steps[-1]
    stand_ins = """PATH=/nonexistent
    crm_standby() { echo standby; [ "$3" != --update ]; }
    pcs() { echo standby; false; }
    crm_resource() { echo continued; exit; }
    """
    done = subprocess.run(["/bin/bash", "-c", stand_ins + line], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (1, "standby\n")


@pytest.mark.parametrize("needs", Requires)
def test_names_are_no_commands(needs: Requires) -> None:
    for line in printed(SITE, needs):
        if line.startswith("$ "):
            assert "$(reboot)" not in line.replace("'$(reboot)'", "")


@pytest.mark.real
@pytest.mark.parametrize("maker", [get_key, replace_weak_key])
def test_the_path_of_the_key_is_no_command(maker) -> None:
    def renamed(rename):
        text = f"totem {{\n keyfile: {rename('/srv/key')}\n}}\n".encode()
        corosync = parse_conf(text, DEFAULT_TARGETS)
        facts = {
            Corosync: corosync,
            LiveHost: LiveHost("", Facts({Stack: Stack()}), DEFAULT_COROSYNC),
            ClusterContext: SITE,
        }
        given = {name: facts[kind] for name, kind in maker.needs.items()}
        made = maker.make(Context((), (), Frozen({}), DEFAULT_TARGETS), **given) if corosync else ()
        return [line for one in made for line in one.lines]

    check_names(renamed, ["/srv/key"])


def test_who_stops_corosync_starts_the_quorum_device_again() -> None:
    stopped = Observed(SITE._replace(all_are_members=False), (), ())
    down = script(SITE, *converge(stopped, {}, start=SITE.nodes))
    for lines in (printed(SITE, Requires.FULL_STOP), plain_lines(down.steps)):
        assert "systemctl start corosync corosync-qdevice pacemaker" in "\n".join(lines)


def test_words_of_the_shell_that_is_there() -> None:
    text = "\n".join(printed(SITE._replace(shell=Shell.PCS), Requires.FULL_STOP))
    assert "pcs property set maintenance-mode=true" in text
    assert "crm configure" not in text


PAIR = ClusterContext(
    "n1", ("n2",), all_are_members=True, pacemaker=True, shell=Shell.PCS, quorum=QUORUM
)
NAMED = b"nodelist {\n node {\n name: n1\n }\n node {\n name: n2\n }\n}\n"


def for_a_pair(site: ClusterContext, needs: Requires, after: bytes = NAMED + b"# new\n") -> str:
    return "\n".join(printed(site, needs, texts=(NAMED, after)))


@pytest.mark.parametrize("needs", [Requires.RELOAD, Requires.ROLLING_RESTART, Requires.FULL_STOP])
def test_pcs_needs_no_ssh(needs: Requires) -> None:
    text = for_a_pair(PAIR, needs)
    assert "root@" not in text
    assert text.index("pcs status pcsd n1 n2") < text.index("pcs cluster sync")


@pytest.mark.parametrize(
    ("site", "needs", "after"),
    [
        (PAIR._replace(shell=Shell.CRM), Requires.FULL_STOP, NAMED),
        (PAIR._replace(unames=(("n2", "two"),)), Requires.FULL_STOP, NAMED),
        (PAIR._replace(pacemaker=False), Requires.FULL_STOP, NAMED),
        (PAIR, Requires.DEVICE_RESTART, NAMED),
        (PAIR, Requires.RELOAD, NAMED.replace(b"n2", b"n3")),
    ],
)
def test_ssh_does_all_if_pcs_cannot(site: ClusterContext, needs: Requires, after: bytes) -> None:
    text = for_a_pair(site, needs, after + b"# new\n")
    assert "pcs cluster" not in text
    assert "ssh root@n2" in text
    assert not re.search("root@n1|node in n1", text)


def test_a_primary_needs_a_successor_before_each_standby() -> None:
    text = for_a_pair(
        PAIR._replace(needs_running_corosync=True, primaries=1), Requires.ROLLING_RESTART
    )
    steps = re.findall(r"(node-down|node standby) (n\d)", text)
    assert steps == [(step, node) for node in PAIR.nodes for step in ("node-down", "node standby")]
    assert "crm_simulate" not in for_a_pair(
        PAIR._replace(needs_running_corosync=True), Requires.ROLLING_RESTART
    )


@pytest.mark.real
@pytest.mark.parametrize(
    ("members", "said"), [(1, "a node is missing"), (2, "timed out waiting for all nodes")]
)
def test_a_line_that_stops_says_why(members: int, said: str) -> None:
    """No node ever comes online, and each sleep counts as 100 seconds."""
    line = script(PAIR, Require(Need.MEMBERS, PAIR.nodes), *restart_all(PAIR)).steps[-1]
    stand_ins = (
        f"corosync-quorumtool() {{ echo Nodes: {members}; }}; sleep() {{ ((SECONDS+=100)); }};"
        ' pcs() { echo "$@"; }; crm_mon() { :; }; crm_resource() { :; };'
    )
    ran = subprocess.run(["bash", "-c", stand_ins + line], capture_output=True, text=True)
    assert (ran.returncode, ran.stdout.splitlines()[-1]) == (1, said)


@pytest.mark.real
def test_a_standby_ends_only_after_the_node_has_joined() -> None:
    """Here a node is pending until the first sleep."""
    line = script(PAIR, drain_restart(PAIR, "n1")).steps[-1]
    node = '<node online="true" pending="%s" type="member"/>\\n'
    stand_ins = (
        "sleep() { echo sleep; slept=1; }; crm_resource() { echo idle; };"
        ' pcs() { echo "$2"; }; systemctl() { :; }; crm_attribute() { :; };'
        f" crm_mon() {{ printf '{node}' false $( ((slept)) && echo false || echo true); }};"
    )
    ran = subprocess.run(["bash", "-c", stand_ins + line], capture_output=True, text=True)
    assert ran.returncode == 0, ran
    steps = re.findall(r"(?m)^(?:standby|unstandby|idle|sleep)$", ran.stdout)
    assert steps == ["standby", "idle", "sleep", "unstandby"]


@pytest.mark.parametrize("all_are_members", [True, False])
def test_crmsh_does_not_end_the_standby_after_a_restart(all_are_members: bool) -> None:
    """During a join, `crm node online` can write back an old status."""
    cluster = PAIR._replace(shell=Shell.CRM, all_are_members=all_are_members)
    line = script(cluster, drain_restart(cluster, "n1")).steps[-1]
    assert "crm_standby --node n1 --update on" in line
    assert "crm_standby --node n1 --delete" in line
    assert "crm node online" not in line


def test_maintenance_mode_that_was_on_stays_on() -> None:
    assert "maintenance-mode=false" in "".join(printed(SITE, Requires.FULL_STOP))
    kept = printed(SITE._replace(maintenance=True), Requires.FULL_STOP)
    assert "maintenance-mode=false" not in "".join(kept)


def test_corosync_2_has_no_option_for_a_file() -> None:
    text = "\n".join(printed(SITE, Requires.RELOAD, COROSYNC_TARGETS["2.4"]))
    assert "env COROSYNC_MAIN_CONFIG_FILE=$f.new corosync -t;" in text
    assert "corosync -t -c" not in text


def test_proxmox_has_its_own_file() -> None:
    site, conf = SITE._replace(proxmox=True), parse_conf(TEXTS[1], DEFAULT_TARGETS)
    observed = assume_alike(LiveHost("", Facts({}), DEFAULT_COROSYNC), site)
    lines = corosync_files._script(
        observed, Wanted(conf, dict.fromkeys(site.nodes, TextEdit(*TEXTS)))
    ).steps
    (command,) = [line for line in lines if isinstance(line, Command)]
    assert command.endswith("mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf)")
    assert "> /etc/corosync" not in command


def test_no_advice_to_edit_the_local_file_of_proxmox() -> None:
    assert "/etc/corosync/" not in SITE._replace(proxmox=True).conf_hint
    assert "/etc/corosync/corosync.conf on all nodes" in SITE.conf_hint
