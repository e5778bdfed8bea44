"""Manual procedures: they use this cluster's names and existing commands, and are safe to run as
printed."""

from __future__ import annotations

import re
import subprocess
from hashlib import sha256

import pytest

from hadoctor.command import Command, Instruction, commands_in, in_order, plain_lines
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
from hadoctor.repair.plan.node_steps import IF_CHECKED
from hadoctor.repair.plan.planners import corosync_files
from hadoctor.repair.plan.planners.cluster_files import AUTHKEY_ACCESS
from hadoctor.repair.plan.planners.corosync_files import get_key, replace_weak_key
from hadoctor.repair.plan.planners.missing_nodes import is_search
from hadoctor.repair.plan.script import run_local, script
from hadoctor.repair.work.actions import (
    CONF,
    Action,
    Install,
    Need,
    NewKey,
    Require,
    Start,
    TextEdit,
)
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
    assert ("ssh " in steps, "--all" in steps, "  sha256sum " in steps) == (False, has_ssh, True)


@pytest.mark.real
def test_a_node_that_corosync_does_not_know_is_forgotten_by_hand() -> None:
    made = planned(
        cib=lambda cib: cib.replace("</nodes>", '<node id="9" uname="old one"/></nodes>')
    )
    assert [r for r in made.repairs if any(c.code == "PCM032" for c in r.cures)] == []
    (procedure,) = [p for p in made.procedures if p.cures[0].code == "PCM032"]
    assert any("crm_node --force --remove 'old one'" in line for line in procedure.lines)


def rows(site: ClusterContext, *actions: Action) -> list[tuple[Instruction, Command]]:
    """Returns each command with the step that it belongs to."""
    steps = (step for text in script(site, *actions).steps for step in in_order(text).steps)
    return [(step, command) for step in steps for command in step.commands]


def row(found: list[tuple[Instruction, Command]], part: str) -> tuple[int, Instruction]:
    return next((number, step) for number, (step, command) in enumerate(found) if part in command)


@pytest.mark.parametrize("shell", Shell)
def test_the_stop_depends_on_the_move_of_the_services(shell) -> None:
    site = ClusterContext("n1", ("n2",), all_are_members=True, pacemaker=True, shell=shell)
    found = rows(site, drain_restart(site, "n1"))
    (wait, _), (stop, step) = row(found, "crm_resource --wait"), row(found, "systemctl stop")
    assert row(found, "standby")[0] < wait == stop - 1
    assert step.condition.lower() == IF_CHECKED


@pytest.mark.parametrize("needs", Requires)
def test_names_are_no_commands(needs: Requires) -> None:
    for _, command in rows(SITE, *conf_change(SITE, needs, *TEXTS)):
        assert "$(reboot)" not in command.replace("'$(reboot)'", "").replace(
            "'--stop=$(reboot)'", ""
        )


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
        assert lines.index("  systemctl start corosync corosync-qdevice") < lines.index(
            "  systemctl start pacemaker"
        )


def test_words_of_the_shell_that_is_there() -> None:
    text = "\n".join(printed(SITE._replace(shell=Shell.PCS), Requires.FULL_STOP))
    assert "pcs property set maintenance-mode=true" in text
    assert "crm configure" not in text


PAIR = ClusterContext(
    "n1", ("n2",), all_are_members=True, pacemaker=True, shell=Shell.PCS, quorum=QUORUM
)
CHANGES = [Requires.RELOAD, Requires.DEVICE_RESTART, Requires.ROLLING_RESTART, Requires.FULL_STOP]


def changed(site: ClusterContext, needs: Requires) -> list[tuple[Instruction, Command]]:
    return rows(site, Require(Need.MEMBERS, site.nodes), *conf_change(site, needs, *TEXTS))


@pytest.mark.parametrize("shell", Shell)
@pytest.mark.parametrize("needs", CHANGES)
def test_the_steps_name_their_nodes_and_need_no_ssh(needs: Requires, shell: Shell) -> None:
    for step, command in changed(PAIR._replace(shell=shell), needs):
        assert step.node in ("n1", "n2", "n1 and n2")
        assert not re.search("root@|pcs cluster", command)


@pytest.mark.parametrize("needs_standby", [True, False])
@pytest.mark.parametrize("needs", CHANGES)
def test_all_checks_come_before_the_first_change(needs: Requires, needs_standby: bool) -> None:
    found = changed(PAIR._replace(needs_running_corosync=needs_standby), needs)
    members, same, edit, test, first_change, *_ = found
    assert members[1] == "corosync-quorumtool -s    # must show: Nodes: 2"
    assert same[1] == f"sha256sum {CONF}    # must begin with: {sha256(TEXTS[0]).hexdigest()[:16]}"
    assert edit[1].startswith(f"cp -p {CONF} {CONF}.new && sed -i ")
    assert edit[1].endswith(f" {CONF}.new")
    assert test[1].startswith(f"corosync -t -c {CONF}.new ")
    assert same[0].node == edit[0].node == test[0].node == "n1 and n2"
    assert first_change[0].condition.lower() == IF_CHECKED


def test_the_members_compare_their_files_before_a_reload() -> None:
    *_, (step, compare), (last, reload) = changed(PAIR._replace(key_file="/k"), Requires.RELOAD)
    assert (step.node, compare.split()[:3]) == ("n1 and n2", ["sha256sum", CONF, "/k"])
    assert (last.condition.lower(), reload) == (IF_CHECKED, "corosync-cfgtool -R")


def test_pacemaker_has_stopped_on_all_nodes_before_corosync_does() -> None:
    found = rows(PAIR, *restart_all(PAIR))
    for part in ("stop corosync", "start corosync", "start pacemaker"):
        step = row(found, part)[1]
        assert step.condition
        assert part in step.commands[0]


@pytest.mark.parametrize(("nodes", "may_be_off"), [(("n1",), True), (("n1", "n2"), False)])
def test_a_start_waits_only_for_nodes_that_can_come(nodes, may_be_off) -> None:
    found = rows(PAIR._replace(all_are_members=False), Start(nodes, PAIR.units))
    assert ("fence" in row(found, "start pacemaker")[1].condition) is may_be_off


@pytest.mark.parametrize("has_ssh", [True, False])
def test_the_copies_of_a_new_key_are_compared_before_it_is_installed(has_ssh) -> None:
    key = Install(PAIR.nodes, "/k", NewKey("n1"), access=AUTHKEY_ACCESS)
    *_, (step, compare), (last, install) = rows(PAIR._replace(has_ssh=has_ssh), key)
    assert (step.node, compare.split()[:2]) == ("n1 and n2", ["sha256sum", "/k.new"])
    assert (last.condition.lower(), install) == (IF_CHECKED, "mv /k.new /k")


def test_hadoctor_is_asked_before_each_standby() -> None:
    found = changed(PAIR._replace(needs_running_corosync=True), Requires.ROLLING_RESTART)
    text = "\n".join(command for _, command in found)
    steps = re.findall(r"(plan --stop=|node standby )(n\d)", text)
    assert steps == [
        (step, node) for node in PAIR.nodes for step in ("plan --stop=", "node standby ")
    ]
    for node in PAIR.nodes:
        assert row(found, f"node standby {node}")[1].condition.lower() == IF_CHECKED


@pytest.mark.parametrize("all_are_members", [True, False])
def test_a_standby_ends_only_after_the_node_has_joined(all_are_members: bool) -> None:
    """During a join, `crm node online` can write back an old status."""
    cluster = PAIR._replace(shell=Shell.CRM, all_are_members=all_are_members)
    *earlier, (last, end) = rows(cluster, drain_restart(cluster, "n1"))
    assert "crm_standby --node n1 --update on" in [command for _, command in earlier]
    assert end == "crm_standby --node n1 --delete"
    assert "crm_mon" in last.condition
    assert ("standby" in last.condition) is all_are_members


def test_a_change_of_this_node_without_a_check_is_safe_to_paste() -> None:
    assert plain_lines(run_local(PAIR, ("ip", "link")).steps) == ("$ ip link",)


def test_maintenance_mode_that_was_on_stays_on() -> None:
    assert "maintenance-mode=false" in "".join(printed(SITE, Requires.FULL_STOP))
    kept = printed(SITE._replace(maintenance=True), Requires.FULL_STOP)
    assert "maintenance-mode=false" not in "".join(kept)


def test_corosync_2_has_no_option_for_a_file() -> None:
    text = "\n".join(printed(SITE, Requires.RELOAD, COROSYNC_TARGETS["2.4"]))
    assert f"env COROSYNC_MAIN_CONFIG_FILE={CONF}.new corosync -t " in text
    assert "corosync -t -c" not in text


def test_proxmox_has_its_own_file() -> None:
    site, conf = SITE._replace(proxmox=True), parse_conf(TEXTS[1], DEFAULT_TARGETS)
    observed = assume_alike(LiveHost("", Facts({}), DEFAULT_COROSYNC), site)
    lines = corosync_files._script(
        observed, Wanted(conf, dict.fromkeys(site.nodes, TextEdit(*TEXTS)))
    ).steps
    *checks, command = (command for line in lines for command in commands_in(line))
    assert command.endswith("mv /etc/pve/corosync.conf.new /etc/pve/corosync.conf")
    assert [check for check in checks if check.startswith(f"corosync -t -c {CONF}.new ")]
    assert not [check for check in checks if check.startswith("mv ")]


def test_no_advice_to_edit_the_local_file_of_proxmox() -> None:
    assert "/etc/corosync/" not in SITE._replace(proxmox=True).conf_hint
    assert "/etc/corosync/corosync.conf on all nodes" in SITE.conf_hint
