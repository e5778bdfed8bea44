"""The values of Ansible's variables are checked where they are certain, and stay unknown elsewhere."""

import json
import shutil
import subprocess
from itertools import pairwise
from pathlib import Path

import pytest

import hadoctor

FIXTURES = Path(__file__).parents[2] / "fixtures/ansible"
TASKS, DEFAULTS = "roles/ha/tasks/main.yml", "roles/ha/defaults/main.yml"
POLICY = {
    TASKS: "- command: pcs property set no-quorum-policy={{ policy }}\n",
    DEFAULTS: "policy: freze\n",
}
CREATE = "- command: pcs resource create {{ item.id }} IPaddr2 {{ item.options }}\n"
RESOURCES = """\
resources:
  - {id: good, options: ip=192.0.2.9}
  - {id: bad, options: ip=192.0.2.10 cidr_netmsk=24, spare: true}
"""


def track():
    subprocess.run(["git", "init", "--quiet"], check=True)
    subprocess.run(["git", "add", "."], check=True)


@pytest.fixture
def hook(cli, write):
    """Returns the code, file and line of each finding that blocks a commit of some files."""

    def blocking(files, arguments=""):
        write(files)
        track()
        code, out, _ = cli(f"check --pre-commit --format json {arguments}")
        findings = json.loads(out)["findings"]
        assert code == bool(findings)
        return [(item["code"], item["path"], item["line"]) for item in findings]

    return blocking


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("list-in-group-vars", [("RES003", "group_vars/web.yml", 5)]),
        ("value-in-defaults", [("PCM003", "roles/cluster/defaults/main.yml", 2)]),
        ("role-corosync", [("COR006", "group_vars/web.yml", 6)]),
        ("role-misspelt-variable", [("PCM289", "group_vars/web.yml", 17)]),
        ("variable-nodes", [("COR018", "setup.sh", 2), ("COR006", "setup.sh", 2)]),
        ("variable-in-a-name", [("PCM270", "tasks/main.yml", 3)]),
    ],
)
def test_the_hook_stops_a_mistake_in_or_beside_a_variable(hook, name, expected):
    shutil.copytree(FIXTURES / name, ".", dirs_exist_ok=True)
    assert hook({}) == expected
    assert hook({}, expected[0][1]) == expected


def test_a_fix_leaves_the_files_alone_that_only_use_the_named_one(cli, write):
    task = "- command: pcs resource create a IPaddr2 ip={{ vip }} cidr_netmsk=24\n"
    write({TASKS: task, DEFAULTS: "vip: 192.0.2.9\n"})
    assert cli(f"check {DEFAULTS} --fix --unsafe-fixes --count all").code == 1
    assert Path(TASKS).read_text() == task


def test_a_file_of_variables_can_be_checked_without_git(cli, write):
    write(POLICY)
    code, out, _ = cli(f"check {DEFAULTS} --format json")
    assert (code, [item["path"] for item in json.loads(out)["findings"]]) == (1, [DEFAULTS])


@pytest.mark.parametrize(
    "other",
    [
        {"group_vars/all.yml": "policy: stop\n"},
        {"host_vars/n1": "policy: stop\n"},
        {"group_vars/all/main.json": '{"a": 1, "policy": "stop"}'},
        {"group_vars/all.yml": "policy: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162\n"},
        {"group_vars/all.yml": "policy: [unclosed\n"},
        {"hosts": "[web]\nn1 policy=stop\n"},
        {"inventory.yml": "all:\n  vars:\n    policy: stop\n"},
        {"run.sh": "ansible-playbook site.yml -e policy=$1\n"},
        {".github/workflows/ci.yml": 'run: ansible-playbook -e \'{"policy": "stop"}\'\n'},
        {"a.yml": "- set_fact:\n    policy: stop\n"},
        {"a.yml": "- set_fact: policy=stop\n"},
        {"a.yml": '- set_fact:\n    policy: "{{ policy }}e"\n'},
        {"a.yml": '- set_fact:\n    "{{ item.key }}": "{{ item.value }}"\n'},
        {"a.yml": "- command: cat x\n  register: policy\n"},
        {"a.yml": "- hosts: all\n  vars_prompt:\n    - name: policy\n"},
        {"a.yml": "- hosts: all\n  vars: {a: 1}\n  roles:\n    - {role: ha, policy: stop}\n"},
        {"a.yml": "- include_role: {name: ha}\n  vars:\n    policy: stop\n"},
        {"a.yml": "- include_role: {name: ha}\n  loop_control:\n    loop_var: policy\n"},
        {"a.yml": "- include_role: {name: ha}\n  when: policy != 'freze'\n"},
        {DEFAULTS: "policy:\n"},
        {DEFAULTS: "policy: ''\n"},
        {DEFAULTS: "policy: ~\n"},
        {DEFAULTS: "policy: CHANGE_ME\n"},
        {DEFAULTS: "policy: <your policy>\n"},
        {DEFAULTS: "policy: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162\n"},
        {DEFAULTS: "policy: '{{ policy }}'\n"},
        {DEFAULTS: "policy: '{{ elsewhere }}'\n"},
        {DEFAULTS: "policy: false\n", TASKS: POLICY[TASKS] + "  when: policy\n"},
        {DEFAULTS: "", "molecule/default/group_vars/all.yml": "policy: freze\n"},
        {TASKS: POLICY[TASKS].replace("policy }}", "policy | replace('z', 'ez') }}")},
    ],
    ids=str,
)
def test_an_uncertain_value_stays_unknown(hook, other):
    assert hook(POLICY | other) == []


@pytest.mark.parametrize(
    ("other", "place"),
    [
        ({"README.md": "policy: stop\n", "a.yml": "# policy: stop\n"}, (DEFAULTS, 1)),
        ({"group_vars/all.yml": "other:\n  policy: stop\n"}, (DEFAULTS, 1)),
        ({"group_vars/all.yml": "\npolicy: freze\n"}, ("group_vars/all.yml", 2)),
        ({DEFAULTS: "policy: '{{ all.quorum[0] }}'\nall:\n  quorum: [freze]\n"}, (DEFAULTS, 3)),
        (
            {DEFAULTS: "", "a.yml": "- hosts: all\n  vars:\n    policy: freze\n  roles: [ha]\n"},
            ("a.yml", 3),
        ),
        (
            {
                DEFAULTS: "",
                "a.yml": "- hosts: a\n  vars_files: [b.yml]\n  roles: [ha]\n",
                "b.yml": "policy: freze",
            },
            ("b.yml", 1),
        ),
        ({TASKS: "- pcs_property: name=no-quorum-policy value={{ policy }}\n"}, (DEFAULTS, 1)),
        (
            {TASKS: POLICY[TASKS].replace("policy }}", "policy | d('stop') | quote }}")},
            (DEFAULTS, 1),
        ),
        ({TASKS: "- shell: crm configure property no-quorum-policy={{ policy }}\n"}, (DEFAULTS, 1)),
        (
            {
                TASKS: "",
                "a.yml": "- hosts: a\n  roles: [ha, fedora.linux_system_roles.ha_cluster]\n",
                "group_vars/all.yml": "ha_cluster_cluster_properties: '{{ sets }}'\n"
                "sets:\n  - attrs: [{name: no-quorum-policy, value: '{{ policy }}'}]\n",
            },
            (DEFAULTS, 1),
        ),
    ],
    ids=str,
)
def test_a_certain_value_is_reported_at_its_line(hook, other, place):
    assert hook(POLICY | other) == [("PCM003", *place)]


@pytest.mark.parametrize(
    ("condition", "values", "is_stopped"),
    [
        ("is_on", "is_on: false", False),
        ("is_on", "is_on: true", True),
        ("not is_off | bool", "is_off: 'yes'", False),
        ("is_on | default(true)", "is_on: no", False),
        ("mode == 'strict'", "mode: lax", False),
        ("mode == 'strict'", "mode: strict", True),
        ("a or b", "a: false\nb: false", False),
        ("is_on", "is_on: \"{{ mode == 'strict' }}\"\nmode: lax", False),
        ("names | length > 0", "names: []", False),
        ("names | length > 0", "names: [a]", True),
        ("inventory_hostname == first", "first: n1", True),
    ],
)
@pytest.mark.parametrize("place", ["task", "include", "role", "branch"])
def test_a_value_does_not_block_where_it_is_switched_off(
    hook, place, condition, values, is_stopped
):
    when = f"  when: {condition}\n"
    command = POLICY[TASKS].removeprefix("- command: ")
    files = {
        "task": {TASKS: POLICY[TASKS] + when},
        "include": {
            TASKS: "- include_tasks: a.yml\n" + when,
            "roles/ha/tasks/a.yml": POLICY[TASKS],
        },
        "role": {"site.yml": f"- hosts: a\n  roles:\n  - role: ha\n  {when}"},
        "branch": {
            TASKS: f"- shell: |\n    {{% if {condition} %}}\n    {command}    {{% endif %}}\n"
        },
    }[place]
    assert bool(hook(POLICY | files | {"group_vars/all.yml": values})) == is_stopped


@pytest.mark.parametrize(
    ("play", "is_stopped"),
    [
        ("- {hosts: a, vars: {policy: freze}}\n- {hosts: b, roles: [ha]}\n", False),
        ("- {hosts: a, vars: {policy: freze}}\n- hosts: b\n  tasks:\n  " + POLICY[TASKS], False),
        ("- {hosts: a}\n- hosts: b\n  vars: {policy: freze}\n  tasks:\n  " + POLICY[TASKS], True),
        ("- {hosts: a, roles: [motd]}\n- {hosts: b, roles: [ha]}\n", False),
        ("- {hosts: a, roles: [motd, ha]}\n", True),
        ("", False),
    ],
)
def test_a_value_only_counts_in_its_play(hook, play, is_stopped):
    files = {TASKS: POLICY[TASKS], "site.yml": play}
    if "vars" not in play:
        files["roles/motd/defaults/main.yml"] = POLICY[DEFAULTS]
    assert bool(hook(files)) == is_stopped


@pytest.mark.parametrize("name", ["db_password", "vault_db", "db.password", "alias", "api_token"])
def test_a_variable_that_is_named_like_a_secret_is_never_shown(cli, write, name):
    values = "db_password: &a okapi\nvault_db: *a\napi_token: *a\ndb: {password: okapi}\n"
    task = f"- command: pcs resource create a IPaddr2 ip={{{{ {name} }}}}\n"
    write({TASKS: task, DEFAULTS: values + "alias: '{{ db_password }}'\n"})
    assert "okapi" not in cli("check . -v").out
    assert hadoctor.check(["."]).unknown_value_count == 1


@pytest.mark.parametrize(
    ("text", "release", "code"),
    [
        ("- command: pcs cluster setup c {{ a }} {{ b }} transport udpu", "3.2", "TOT001"),
        ("ha_cluster_transport: {type: udpu}", "3.2", "TOT001"),
        ("ha_cluster_transport: {crypto: [{name: cipher, value: none}]}", "3.2", "SEC013"),
        (
            "ha_cluster_transport: {type: udpu, crypto: [{name: hash, value: sha256}]}",
            "3.1",
            "TOT005",
        ),
    ],
)
def test_unknown_nodes_do_not_hide_the_transport(hook, text, release, code):
    name = TASKS if text.startswith("-") else "group_vars/web.yml"
    assert (code, name, 1) in hook({name: text + "\n"}, f"--target corosync={release}")


def test_the_nodes_of_the_role_are_no_unknown_value(write):
    write({"group_vars/web.yml": "ha_cluster_transport: {type: knet}\n"})
    assert hadoctor.check(["."]).unknown_value_count == 0


def test_a_template_gets_the_known_values(hook):
    template = "totem {\n  version: 2\n  cluster_name: a\n  token: {{ corosync_token }}\n}\n"
    files = {"roles/ha/templates/corosync.conf.j2": template, DEFAULTS: "corosync_token: 10s\n"}
    assert hook(files) == hook(files, DEFAULTS) == [("COR006", DEFAULTS, 1)]


@pytest.mark.parametrize(
    ("task", "is_stopped"),
    [
        (CREATE + "  with_items: '{{ resources | default([]) }}'\n", True),
        (CREATE + "  with_items: ['{{ resources }}']\n", True),
        (
            CREATE.replace("item", "r")
            + "  loop: '{{ resources }}'\n  loop_control: {loop_var: r}\n",
            True,
        ),
        (CREATE + "  loop: '{{ resources }}'\n  when: item.id not in status.stdout\n", True),
        (CREATE + "  loop: '{{ resources }}'\n  when: item.spare is defined\n", True),
        (CREATE + "  loop: '{{ resources }}'\n  when: item.spare is not defined\n", False),
        (CREATE + "  loop: '{{ resources }}'\n  when: item.id == 'good'\n", False),
        (CREATE + "  loop: '{{ resources }}'\n  when: item.id is match('g')\n", False),
        (CREATE + "  loop: '{{ resources | rejectattr(\"spare\") }}'\n", False),
    ],
)
def test_a_loop_runs_with_the_items_that_its_conditions_allow(hook, task, is_stopped):
    assert hook({TASKS: task, DEFAULTS: RESOURCES}) == [("RES003", DEFAULTS, 3)] * is_stopped


def test_a_value_that_two_tasks_use_is_reported_once(hook):
    assert len(hook(POLICY | {"roles/other/tasks/main.yml": POLICY[TASKS]})) == 1


@pytest.mark.parametrize("name", POLICY)
def test_a_comment_above_the_task_or_the_value_suppresses_a_finding(hook, name):
    assert hook(POLICY | {name: "# hadoctor: ignore[PCM003]\n" + POLICY[name]}) == []


def test_an_item_that_repeats_an_id_is_reported_at_its_line(hook):
    files = {
        TASKS: CREATE + "  loop: '{{ resources }}'\n",
        DEFAULTS: RESOURCES.replace("bad", "good"),
    }
    assert ("PCM273", DEFAULTS, 3) in hook(files)


@pytest.mark.parametrize(
    "setting", ['exclude = ["defaults"]', '[per-file-ignores]\n"defaults/*" = ["PCM003"]']
)
def test_the_settings_for_a_file_apply_to_its_values(hook, setting):
    assert hook(POLICY | {"hadoctor.toml": setting}) == []


def test_values_that_refer_to_each_other_cannot_multiply(hook):
    names = ("policy", "a", "b", "c")
    lines = (f"{name}: '" + f"{{{{ {inner} }}}}" * 200 + "'\n" for name, inner in pairwise(names))
    assert hook(POLICY | {DEFAULTS: "".join(lines) + "c: z\n"}) == []


@pytest.mark.parametrize(
    "output", ["human", "human --full", "json", "json-lines", "sarif", "html", "github", "junit"]
)
@pytest.mark.parametrize("is_in_play", [False, True])
def test_a_value_is_withheld_like_its_parameter(cli, write, output, is_in_play):
    values = "{delay: sometimes, unused: okapi-onyx, phrase: zebra-quartz}  # tapir-topaz\n"
    task = (
        "- command: pcs stonith create bmc fence_ipmilan ip=192.0.2.1 username=a"
        " password={{ phrase }} pasword={{ phrase }} op monitor interval={{ delay }}\n"
    )
    play = f"- hosts: all\n  vars: {values}  tasks:\n  {task}"
    write({"site.yml": play} if is_in_play else {TASKS: task, DEFAULTS: values})
    track()
    code, out, err = cli(f"check --pre-commit -v --format {output}")
    assert code == 1
    assert "sometimes" in out
    assert [word for word in ("zebra", "quartz", "okapi", "tapir") if word in out + err] == []


def test_the_summary_counts_the_unknown_values(cli, write):
    task = (
        "- command: pcs resource create a IPaddr2 ip={{ vip }} nic={{ nic }} cidr_netmask={{ n }}\n"
    )
    write({TASKS: task, DEFAULTS: "n: 24\n"})
    assert hadoctor.check(["."]).unknown_value_count == 2
    out = cli("check .").out
    assert "2 unknown values" in out
    assert "no problems found" not in out
