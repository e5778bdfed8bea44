"""How `plan` reads a change, what it refuses to predict, and its reports."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import hadoctor
from hadoctor.scheduler import simulate
from tests.scheduler.plan.planning import CLUSTER, plan  # noqa: F401 a fixture
from tests.scheduler.verdict import available

# ruff: noqa: F811 pytest passes fixtures by name
STOP = ["stop app n2"]
BUILT = """\
pcs property set stonith-enabled=false
pcs resource create app ocf:pacemaker:Dummy state=/run/app
pcs constraint location app prefers n2=50
"""


@pytest.fixture(autouse=True)
def scheduler():
    available.require()


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "text", "mode"),
    [
        ("a.sh", "#!/bin/sh\nset -e\nr=app\nsudo pcs resource disable $r --wait\n", "commands"),
        ("a.md", "Stop it:\n\n```\n# crm resource stop app\n```\n", "commands"),
        ("a.yml", "- hosts: n1\n  tasks:\n  - command: crm -F configure delete app\n", "commands"),
        ("session", "crm(live)resource# stop app\n", "commands"),
        ("batch", "resource stop app\n", "commands"),
        ("a.crm", "location no app rule -inf: defined #uname\n", "update"),
        ("a.crm", re.sub(r"(?m)^.* app\b.*\n", "", CLUSTER), "replace"),
        ("a.xml", '<rsc_ticket id="t" rsc="app" ticket="t" loss-policy="stop"/>', "update"),
    ],
    ids=lambda value: value[:10],
)
def test_notations(plan, name, text, mode):
    done = plan(text, name=name)
    assert (done.code, done.pacemaker["mode"], done.actions) == (1, mode, STOP)


@pytest.mark.real
def test_the_user_can_say_that_a_fragment_is_all(plan):
    new = "primitive other ocf:pacemaker:Dummy\n"
    assert plan(new).code == 0
    assert "stop web n1" in plan(new, CLUSTER, "--load", "replace").actions


@pytest.mark.real
def test_a_new_version_of_the_script_that_builds_a_cluster(plan):
    done = plan(BUILT.replace("/run/app", "/run/other"), BUILT)
    assert (done.pacemaker["mode"], done.causes) == ("replace", [([2], ["restart app n2"])])
    assert plan(f"{BUILT}pcs node standby n2\n", BUILT).code == 3


@pytest.mark.real
def test_a_group_that_becomes_a_primitive_is_one_edit(plan):
    old = "node n1\nprimitive a ocf:pacemaker:Dummy\ngroup web a\n"
    new = "node n1\nprimitive web ocf:pacemaker:Dummy op monitor interval=9\n"
    done = plan(new, old, "--load", "replace")
    assert done.causes == [([2], ["start web n1", "stop a n1"])]
    assert "group 'web' replaced by primitive 'web'; primitive 'a' removed" in done.out


@pytest.mark.real
def test_a_file_without_nodes_and_fencing_still_runs(plan):
    old = "primitive ip IPaddr2 params ip=192.0.2.10\n"
    assert plan(old.replace("10", "11"), old).actions == ["restart ip node1"]


@pytest.mark.real
@pytest.mark.parametrize("agent", ["systemd:apache2", "ocf:heartbeat:nginx"])
def test_another_agent_restarts_a_resource_once(plan, agent):
    done = plan(CLUSTER.replace("systemd:nginx", agent))
    assert (done.code, done.actions) == (1, ["restart app n2", "restart web n1"])


@pytest.mark.real
def test_the_same_configuration_has_no_edits(plan):
    done = plan(CLUSTER.replace("site-home", "another-id"))
    assert (done.code, done.pacemaker["commits"]) == (0, [])
    assert done.document["findings"] == {"added": [], "removed": []}


@pytest.mark.real
def test_each_command_is_a_commit(plan):
    create = "crm configure primitive app ocf:pacemaker:Dummy params state=/run/app fake=one"
    done = plan(f"crm -F configure delete app\n{create}\n")
    assert [lines for lines, _ in done.causes] == [[1], [2]]
    assert done.causes[0][1] == STOP


@pytest.mark.real
def test_pcs_removes_the_constraint_of_a_move_again(plan):
    done = plan("pcs resource move app n1\n", CLUSTER, "--target", "pcs=0.11")
    assert done.causes == [([1], ["move app n2 n1"]), ([1], ["move app n1 n2"])]
    assert "would move back" in done.pacemaker["warnings"][0]["message"]


@pytest.mark.real
def test_a_pushed_file_is_one_commit(plan):
    edits = "".join(f"pcs -f f.xml resource {verb} app\n" for verb in ("disable", "enable"))
    assert plan(f"pcs cluster cib f.xml\n{edits}pcs cluster cib-push f.xml\n").code == 0


@pytest.mark.real
def test_two_edits_that_are_each_enough_are_both_named(plan):
    ban = "location {0} app rule -inf: defined #{0}\n"
    assert plan(ban.format("uname") + ban.format("id")).causes == [([1], STOP), ([2], STOP)]


@pytest.mark.real
def test_two_edits_that_only_act_together(plan):
    done = plan("location a app -inf: n1\nlocation b app -inf: n2\n")
    assert ([1, 2], STOP) in done.causes


@pytest.mark.real
def test_the_search_says_when_it_reached_its_limit(plan, monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.plan.pacemaker.action_causes.MAX_TRIES", 0)
    done = plan("location a app -inf: n1\nlocation b app -inf: n2\n", form="human")
    assert done.code == 1
    assert "reached its limit" in done.out


@pytest.mark.real
def test_renaming_a_resource_is_one_edit(plan):
    done = plan(CLUSTER.replace(" app ", " api ").replace(" app\n", " api\n"))
    assert done.causes == [([5], ["start api n2", "stop app n2"])]
    assert "may start before 'app' has stopped" in done.pacemaker["warnings"][0]["message"]


@pytest.mark.real
def test_a_resource_that_only_the_real_cluster_can_start_is_not_predicted(plan):
    old = f"{CLUSTER}location needs app rule -inf: not_defined ready\n"
    assert plan("pcs resource update app state=/run/other\n", old).code == 3


@pytest.mark.real
def test_an_old_file_in_maintenance_has_running_resources(plan):
    old = CLUSTER.replace("property ", "property maintenance-mode=true ")
    assert plan("pcs resource update app state=/run/other\n", old).code == 1


UNKNOWN = [
    "systemctl restart pacemaker",
    "pcs cluster stop n1",
    "pcs stonith fence n1",
    "pcs cluster cib-push other.xml",
    "pcs resource update ip ip=$ADDRESS",
    "pcs node standby",
    "crm configure load update other.crm",
    "crm configure < other.crm",
    "crm cluster stop",
    "crm node other",
    "crm node fence n1",
    "crm_resource --restart -r ip",
    "sh other.sh",
    "$TOOL stop",
    "if [ -e x ]; then pcs resource enable ip; else pcs resource disable ip; fi",
    "crm_attribute -N n1 -l reboot -n standby -v on",
    "cibadmin -Q --erase",
    "corosync-quorumtool -e 1",
    "ip addr del 192.0.2.10/24 dev eth0",
    "sed -i s/a/b/ x",
    "awk 'BEGIN { system(command) }'",
    "cp new.conf /etc/corosync/corosync.conf",
    "rm -f /var/lib/pacemaker/cib/*",
    "echo b > /proc/sysrq-trigger",
    "pcs resource $VERB ip",
    "pcs cluster config $VERB",
]
READING = """\
pcs config backup /root/backup-$(date +%F)
pcs resource config "$1"
crm configure show $NAME > /root/saved.crm
cibadmin --query --scope resources > /root/resources.xml
cp /etc/corosync/corosync.conf /etc/corosync/corosync.conf.bak
crm node list
crm cluster status
crm_resource --wait
crm_resource -r ip --meta --get-parameter priority
crm_attribute -G -n maintenance-mode 2> /dev/null
systemctl is-active pacemaker
journalctl -u pacemaker | tail
ip -4 addr show | awk '{ print $2 }' | sed -n 1p
"""


@pytest.mark.real
def test_what_is_not_understood_is_never_harmless(plan):
    done = plan("\n".join(["#!/bin/sh", *UNKNOWN, ""]), BUILT + "pcs resource create ip IPaddr2\n")
    assert (done.code, done.document["outcome"]) == (3, "incomplete")
    assert [UNKNOWN[one["line"] - 2] for one in done.pacemaker["unknown"]] == UNKNOWN


@pytest.mark.real
def test_commands_that_only_read_are_harmless(plan):
    done = plan(READING, name="a.sh")
    assert (done.code, done.pacemaker["unknown"], done.pacemaker["assumed"]) == (0, [], [])


@pytest.mark.real
def test_a_command_in_a_sentence_is_not_overlooked(plan):
    text = (
        "`pcs status`, `crm configure`\n\n```\npcs status\n```\n\nRun `pcs resource disable app`.\n"
    )
    assert [one["line"] for one in plan(text, name="a.md").pacemaker["unknown"]] == [7]


@pytest.mark.real
def test_a_file_without_statements_is_not_harmless(plan):
    assert plan("# all gone\n", name="a.crm").document["outcome"] == "incomplete"


@pytest.mark.real
def test_a_script_is_not_reduced_to_its_commands_for_corosync(plan):
    conf = (Path(hadoctor.__file__).parent / "engine/examples/bases/two-nodes.conf").read_text()
    update = "pcs cluster config update totem token=5000\npcs status\n"
    assert plan(update, conf).code == 0
    done = plan(f"{update}pcs cluster stop --all\nsystemctl restart corosync\n", conf)
    assert (done.code, [one["line"] for one in done.pacemaker["unknown"]]) == (3, [3, 4])


@pytest.mark.real
def test_crm_resource_and_crm_attribute(plan):
    done = plan(
        "crm_resource --resource app --move --node n1\n"
        "crm_resource -r app -U\n"
        "crm_resource -r app --meta --set-parameter=target-role -v Stopped\n"
        "crm_attribute -N n2 -n standby -v on\n"
        "crm_attribute --name stop-all-resources --update true\n"
    )
    assert done.causes == [
        ([1], ["move app n2 n1"]),
        ([2], ["move app n1 n2"]),
        ([3], STOP),
        ([4], ["move fence n2 n1"]),
        ([5], ["stop fence n1", "stop ip n1", "stop web n1"]),
    ]


@pytest.mark.real
def test_a_stale_copy_reverts_a_later_command_when_it_is_pushed(plan):
    create = "pcs resource create new ocf:pacemaker:Dummy"
    done = plan(f'f=$(mktemp)\npcs cluster cib > "$f"\n{create}\npcs cluster cib-push "$f"\n')
    assert [(lines, actions[0].split()[0]) for lines, actions in done.causes] == [
        ([3], "start"),
        ([4], "stop"),
    ]


@pytest.mark.real
def test_a_task_that_is_no_command_is_not_predicted(plan):
    tasks = "- command: pcs status\n- debug: msg=a\n- service: name=pacemaker state=restarted\n"
    assert [one["line"] for one in plan(tasks, name="a.yml").pacemaker["unknown"]] == [3]


@pytest.mark.real
def test_what_the_shell_would_reject(plan):
    said = {
        "pcs resource disable apq": "unknown resource 'apq'; did you mean 'app'?",
        "crm node standby n9": "unknown node 'n9'",
        "crm configure delete app": "will not delete 'app' while it is running",
        "crm configure primitive app Dummy": "'app' already exists",
        "crm configure order o Mandatory: app other": "'other'",
        "pcs constraint delete other": "is not in the configuration",
    }
    done = plan("\n".join([*said, ""]))
    assert (done.code, done.document["outcome"]) == (3, "rejected")
    for words, one in zip(said.values(), done.pacemaker["rejected"], strict=True):
        assert words in one["message"]


@pytest.mark.real
def test_nothing_is_run(plan):
    plan("#!/bin/sh\ntouch ran\npcs resource disable $(touch ran)\n")
    assert not Path("ran").exists()


@pytest.mark.real
def test_without_a_scheduler_nothing_is_harmless(plan, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    done = plan("pcs resource meta app priority=1\n", form="human")
    assert done.code == 3
    assert "not installed" in done.out


@pytest.mark.real
@pytest.mark.parametrize(("form", "value"), [("human", "other-secret"), ("json", '"******"')])
def test_passwords_are_not_printed(plan, form, value):
    done = plan(CLUSTER.replace("first-secret", value), form=form)
    assert done.code == 1
    assert "password changes" in done.out
    assert "-secret" not in done.out
    assert ("the asterisks would be stored" in done.out) == ("*" in value)


@pytest.mark.real
def test_findings_and_the_loss_of_a_node(plan):
    change = "pcs constraint location site avoids n2\npcs property set stonith-enabled=false\n"
    done = plan(change, losses=True)
    losses = {one["node"]: one for one in done.pacemaker["losses"]}
    assert (losses["n1"]["survived"], losses["n1"]["survived_before"]) == (False, True)
    added = {(one["code"], one["line"]) for one in done.document["findings"]["added"]}
    assert ("FEN001", 2) in added
    back = plan(CLUSTER, CLUSTER.replace("enabled=true", "enabled=false"))
    assert "FEN001" in {one["code"] for one in back.document["findings"]["removed"]}


@pytest.mark.real
def test_a_finding_that_only_grows_is_not_resolved(plan):
    found = plan("primitive other ocf:pacemaker:Dummy\n").document["findings"]
    assert "OPS001" in {one["code"] for one in found["added"]}
    assert found["removed"] == []


@pytest.mark.real
def test_markdown_keeps_hostile_values_as_text(plan):
    done = plan("pcs resource update app state='`|<img src=x>@all'\n", form="markdown")
    (row,) = (line for line in done.out.splitlines() if "<img" in line and line[0] == "|")
    assert "`` 'app': state changes from '/run/app' to '`\\|<img src=x>@all' ``" in row
    assert len(re.findall(r"(?<!\\)\|", row)) == 6
