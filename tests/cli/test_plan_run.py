"""`plan` with the variables of the role `ha_cluster`, and with a whole script or playbook."""

import json
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from hadoctor.scheduler import simulate
from hadoctor.target import PROGRAMS
from tests.required import require
from tests.scheduler.plan.planning import VALIDATOR

FIXTURES = Path(__file__).parents[2] / "fixtures/ansible-role"
FILE = "group_vars/web.yml"
VARIABLES = """\
ha_cluster_cluster_properties: [{attrs: [{name: stonith-enabled, value: "false"}]}]
ha_cluster_resource_primitives:
  - id: vip
    agent: ocf:heartbeat:IPaddr2
    copy_operations_from_agent: false
    instance_attrs: [{attrs: [{name: ip, value: 192.0.2.10}]}]
"""
LOCATION = """\
ha_cluster_constraints_location:
  - {resource: {id: vip}, node: n2, options: [{name: score, value: 50}]}
"""
SCRIPT = """\
#!/bin/sh
pcs property set stonith-enabled=false
pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.10 --no-default-ops
pcs constraint location vip prefers n2=50
"""
PLAYBOOK = "- hosts: web\n  tasks:\n" + "".join(
    f"    - command: {line}\n" for line in SCRIPT.splitlines()[1:]
)
NODES = '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>'
EMPTY_CIB = f"""\
<cib validate-with="pacemaker-3.7" crm_feature_set="3.10.2" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/>
{NODES}
<resources/><constraints/></configuration><status/></cib>
"""
CIB = EMPTY_CIB.replace(
    "<crm_config/>",
    """<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="p1" name="stonith-enabled" value="false"/><nvpair id="p2" name="cluster-name" value="web"/>
</cluster_property_set></crm_config>""",
).replace(
    "<resources/><constraints/>",
    """<resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="a"><nvpair id="a1" name="ip" value="192.0.2.10"/></instance_attributes>
<operations><op id="o" name="monitor" interval="10s" timeout="20s"/></operations></primitive></resources>
<constraints><rsc_location id="l" rsc="vip" node="n2" score="50"/></constraints>""",
)
IN_STANDBY = CIB.replace(
    'uname="n2"/>',
    'uname="n2"><instance_attributes id="s"><nvpair id="s1" name="standby" value="on"/>'
    "</instance_attributes></node>",
)


@pytest.fixture(autouse=True)
def cluster(request, monkeypatch, write):
    """Only real tests have a scheduler."""
    if not request.node.get_closest_marker("real"):
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    write({f"git/{FILE}": VARIABLES + LOCATION, "cib.xml": CIB})


@pytest.fixture
def plan(cli):
    def run(paths=f"git/{FILE}", options="--fail-on change"):
        done = cli(f"plan {paths} --against cib.xml {options} --format json")
        document = json.loads(done.out) if done.out else None
        if document:
            VALIDATOR.validate(document)
        return done.code, document

    return run


def with_change(write, old, new):
    assert old in VARIABLES + LOCATION
    write({f"git/{FILE}": (VARIABLES + LOCATION).replace(old, new)})


@pytest.mark.parametrize("paths", [f"git/{FILE}", "git"])
def test_matching_variables_are_no_drift(plan, paths):
    code, document = plan(paths)
    assert (code, document["apply"]["steps"]) == (0, [])


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("192.0.2.10", "192.0.2.11"),
        (LOCATION, ""),
        (VARIABLES + LOCATION, "ha_cluster_cluster_name: web\n"),
        ("192.0.2.10}", "192.0.2.10}, {name: nic, value: '{{ nic }}'}"),
    ],
    ids=["value", "constraint", "everything", "new unknown value"],
)
def test_a_change_is_drift_and_has_no_command(plan, write, old, new):
    with_change(write, old, new)
    code, document = plan()
    assert code == 1
    assert [step["commands"] for step in document["apply"]["steps"]] == [[]]


def test_a_standby_is_drift(plan, write):
    write({"cib.xml": IN_STANDBY})
    assert plan()[0] == 1


def test_the_role_keeps_the_watchdog_timeout(plan, write):
    pair = '<nvpair id="w" name="stonith-watchdog-timeout" value="0"/>'
    write({"cib.xml": CIB.replace('<nvpair id="p2"', f'{pair}<nvpair id="p2"')})
    assert plan()[0] == 0


@pytest.mark.parametrize(("stored", "code"), [("True", 0), ("true", 1)])
def test_a_boolean_reaches_pcs_as_jinja_prints_it(plan, write, stored, code):
    with_change(write, "192.0.2.10}", "192.0.2.10}, {name: flush_routes, value: yes}")
    pair = f'<nvpair id="f" name="flush_routes" value="{stored}"/>'
    write({"cib.xml": CIB.replace('<nvpair id="a1"', f'{pair}<nvpair id="a1"')})
    assert plan()[0] == code


def test_the_operations_of_an_unknown_agent_are_left_to_the_cluster(plan, write):
    with_change(write, "heartbeat:IPaddr2", "site:Address")
    write({"cib.xml": CIB.replace("heartbeat", "site").replace("IPaddr2", "Address")})
    assert plan()[0] == 0


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("192.0.2.10", '"192.0.{{ net }}.10"'),
        ("192.0.2.10", '!vault "$ANSIBLE_VAULT;1.1;AES256 6162"'),
        ("192.0.2.10", '"{% if a %}b{% endif %}"'),
        ("value: 50", 'value: "{{ score }}"'),
        ("node: n2", 'node: "{{ node }}"'),
        ('"false"', '"{{ fencing }}"'),
    ],
)
def test_an_unknown_value_is_listed_and_hides_nothing_else(plan, write, old, new):
    listed = len(plan()[1]["drift"]["not_compared"])
    with_change(write, old, new)
    code, document = plan()
    assert (code, len(document["drift"]["not_compared"])) == (0, listed + 1)
    write({"cib.xml": CIB.replace('timeout="20s"', 'timeout="21s"')})
    assert plan()[0] == 1


@pytest.mark.parametrize("options", ["", "--fail-on change"])
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (VARIABLES, 'ha_cluster_resource_primitives: "{{ resources }}"\n'),
        (LOCATION, 'ha_cluster_constraints_location: "{{ locations }}"\n'),
        ("- id: vip", '- id: "{{ name }}"'),
        ("ocf:heartbeat:IPaddr2", '"{{ agent }}"'),
        ("[{attrs: [{name: ip, value: 192.0.2.10}]}]", '"{{ parameters }}"'),
        ("[{name: ip, value: 192.0.2.10}]", '"{{ parameters }}"'),
        ("agent: false", 'agent: "{{ copy }}"'),
        (LOCATION, "ha_cluster_cluster_present: false\n"),
        (LOCATION, "ha_cluster_pacemaker_shell: crmsh\n"),
    ],
)
def test_nothing_is_compared_if_the_configuration_is_unknown(plan, write, old, new, options):
    with_change(write, old, new)
    assert plan(options=options) == (3, None)


def test_a_known_variable_is_compared(plan, write):
    with_change(write, "192.0.2.10", '"{{ address }}"')
    write({"git/group_vars/all.yml": "address: 192.0.2.11\n"})
    assert plan()[0] == 1


def test_variables_in_several_files_must_all_be_specified(plan, write):
    write({f"git/{FILE}": VARIABLES, "git/group_vars/all.yml": LOCATION})
    assert plan() == (3, None)
    assert plan(f"git/{FILE} git/group_vars/all.yml")[0] == 0
    assert plan("git")[0] == 0


def test_another_group_is_another_cluster(plan, write):
    write({"git/group_vars/db.yml": VARIABLES.replace("vip", "db") + "ha_cluster_alerts: []\n"})
    assert plan()[0] == 0
    assert plan("git") == (3, None)


def test_a_copy_of_the_cib_does_not_hide_the_variables_beside_it(plan, write):
    write({"git/cib.xml": CIB})
    assert plan("git") == (2, None)


def test_the_roles_own_defaults_are_ignored(plan, write):
    defaults = "ha_cluster_alerts: []\nha_cluster_resource_primitives: []\n"
    write({"git/roles/ha_cluster/defaults/main.yml": defaults})
    assert (plan()[0], plan("git")[0]) == (0, 0)


@pytest.mark.parametrize(("name", "text"), [("setup.sh", SCRIPT), ("site.yml", PLAYBOOK)])
def test_commands_are_a_whole_configuration_with_load_replace(plan, write, name, text):
    options = "--fail-on change --load replace"
    for old, new, code in (
        ("", "", 0),
        ("=50", "=51", 1),
        ("192.0.2.10", "$IP" if text is SCRIPT else "{{ ip }}", 0),
        ("create vip", "create $ID" if text is SCRIPT else "create {{ id }}", 3),
        ("pcs constraint location vip prefers n2=50", "cibadmin --create -x more.xml", 3),
        ("pcs constraint location vip prefers n2=50", "pcs node standby n2", 3),
    ):
        write({name: text.replace(old, new)})
        assert plan(name, options)[0] == code, new
    write({name: text})
    assert plan(name) == (3, None)


@pytest.mark.parametrize(("condition", "code"), [("found.rc != 0", 0), ("prefer_n2", 3)])
def test_only_a_condition_about_the_cluster_is_taken_to_hold(plan, write, condition, code):
    write({"site.yml": f"{PLAYBOOK}      when: {condition}\n"})
    assert plan("site.yml", "--fail-on change --load replace")[0] == code


@pytest.mark.parametrize("value", ["new-Secret7", '"{{ password }}"'])
def test_no_password_is_shown(cli, write, value):
    with_change(write, "192.0.2.10}", f"192.0.2.11}}, {{name: password, value: {value}}}")
    pair = '<nvpair id="f" name="password" value="old-Secret7"/>'
    write({"cib.xml": CIB.replace('<nvpair id="a1"', f'{pair}<nvpair id="a1"')})
    done = cli("plan git --against cib.xml --fail-on change -v")
    assert done.code == 1
    assert "Secret7" not in done.out + done.err


def test_a_playbook_that_includes_tasks_is_not_whole(plan, write):
    write({"site.yml": f"{PLAYBOOK}    - include_tasks: more.yml\n"})
    assert plan("site.yml", "--fail-on change --load replace") == (3, None)


@pytest.mark.parametrize("load", ["", "--load replace", "--load update"])
@pytest.mark.parametrize("path", [f"git/{FILE}", "git", "setup.sh", "site.yml"])
def test_apply_refuses_a_run_before_it_asks_a_node(cli, write, monkeypatch, path, load):
    monkeypatch.setattr("hadoctor.cli.collector.Collector.poll", pytest.fail)
    write({"setup.sh": SCRIPT, "site.yml": PLAYBOOK})
    done = cli(f"apply {path} {load} --yes")
    assert done.code == 3
    assert "no whole configuration" in done.err


def test_apply_names_the_role_whose_variables_it_refuses(cli):
    done = cli(f"apply git/{FILE} --yes")
    assert (done.code, "ha_cluster" in done.err, "hadoctor plan" in done.err) == (3, True, True)


@pytest.mark.parametrize("options", ["", "--fail-on change"])
@pytest.mark.parametrize("paths", [f"git/{FILE}", "git"])
def test_a_misspelt_variable_is_a_new_finding(plan, write, paths, options):
    with_change(write, "constraints_location", "constraint_location")
    added = plan(paths, options)[1]["findings"]["added"]
    assert [(finding["code"], finding["line"]) for finding in added] == [("PCM289", 7)]


def test_a_misspelt_variable_is_found_in_a_file_of_its_own(plan, write):
    misspelt = "ha_cluster_enable_repos: false\nha_cluster_alert: []\n"
    write({"git/group_vars/all.yml": misspelt, "git/examples/vars.yml": misspelt})
    added = plan("git")[1]["findings"]["added"]
    assert [finding["code"] for finding in added] == ["PCM289"]


def test_the_help_lists_each_target(cli):
    text = "".join(cli("plan --help").out.split())
    for program, series in PROGRAMS.items():
        assert f"{program}={'|'.join(series)}" in text


def actions(document):
    return set(re.findall(r'"action": "(\w+)"', json.dumps(document["pacemaker"])))


@pytest.mark.real
def test_the_run_is_predicted_literally(plan, write):
    code, document = plan(options="")
    assert (code, actions(document)) == (0, set())
    write({"cib.xml": IN_STANDBY})
    code, document = plan(options="")
    assert (code, actions(document)) == (1, {"move"})
    write({"cib.xml": CIB})
    with_change(write, "192.0.2.10", "192.0.2.11")
    assert actions(plan(options="")[1]) == {"restart"}
    with_change(write, "192.0.2.10", '"{{ address }}"')
    assert plan(options="")[0] == 0
    with_change(write, VARIABLES + LOCATION, VARIABLES.splitlines()[0])
    assert actions(plan(options="")[1]) == {"stop"}


@pytest.mark.real
def test_a_run_that_leaves_resources_running_is_harmful(plan, write):
    write({f"git/{FILE}": "ha_cluster_cluster_name: web\n"})
    code, document = plan(options="")
    assert (code, document["failures"]) == (1, ["disruption", "new-error"])
    assert document["pacemaker"]["orphans"] == [{"resource": "vip", "nodes": ["n2"]}]
    assert [finding["code"] for finding in document["findings"]["added"]] == ["FEN002"]


def test_a_new_constraint_with_an_unknown_score_is_not_predicted(plan, write):
    further = '  - {resource: {id: vip}, node: n1, options: [{name: score, value: "{{ s }}"}]}\n'
    with_change(write, LOCATION, LOCATION + further)
    code, document = plan(options="")
    assert code == 3
    assert f"{FILE}:9" in json.dumps(document["pacemaker"])


@pytest.mark.real
def test_the_cib_of_pcs_matches_and_each_changed_value_is_found(plan, write, monkeypatch):
    """`commands.txt` has the commands that the role runs for `variables.yml`."""
    require(None if shutil.which("pcs") else "needs pcs")
    variables = (FIXTURES / "variables.yml").read_text()
    empty = subprocess.check_output(["cibadmin", "--empty"], text=True)
    write({"cib.xml": empty.replace("<nodes/>", NODES), f"git/{FILE}": variables})
    for line in (FIXTURES / "commands.txt").read_text().splitlines():
        subprocess.run(
            ["pcs", "-f", "cib.xml", *shlex.split(line)], check=True, capture_output=True
        )
    code, document = plan()
    assert (code, document["drift"]["differences"]) == (0, [])
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    for number in range(301, 316):
        write({f"git/{FILE}": variables.replace(str(number), "77")})
        code, document = plan()
        assert (code, bool(document["drift"]["differences"])) == (1, True), number
