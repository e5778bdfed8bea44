"""Ansible's modules for pcs, configurations in YAML strings, and the task files of a role."""

import textwrap

import pytest

import hadoctor
from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.embedded import playbook
from hadoctor.finding import Severity
from hadoctor.source import Source

TASKS = """\
- pcs_resource: {name: ip, resource_type: IPaddr2, options: ip=192.0.2.20 --group web}
- pcs_resource: name=site resource_type='ocf:pacemaker:Dummy' options="fake=a;b op monitor interval=5"
- pcs_resource: {name: fence, resource_class: stonith, resource_type: fence_dummy}
- pcs_resource:
    name: db
    resource_class: promotable
    resource_type: ocf:pacemaker:Stateful
    options: >
      promotable
      meta notify=true
- pcs_resource: {name: old, state: absent}
- pcs_constraint_colocation: {resource1: web, resource2: db, resource2_role: Promoted}
- pcs_constraint_colocation: {resource1: site, resource1_role: Started, resource2: web, score: 50}
- pcs_constraint_order: {resource1: db, resource1_action: promote, resource2: web, symmetrical: no}
- pcs_constraint_location: {resource: web, node_name: a, score: -INFINITY}
- pcs_constraint_location: {resource: site, constraint_id: far, rule: '#uname eq b'}
- pcs_constraint_location: {resource: db, constraint_id: x, node_name: c, resource_discovery: never}
- pcs_property:
    name: "{{ item.name }}"
    value: "{{ item.value }}"
    node: "{{ item.node | default(omit) }}"
  loop: [{name: no-quorum-policy, value: stop}, {name: batch-limit, value: 5}]
- pcs_resource_defaults: {name: timeout, value: 60s, defaults_type: op}
- community.general.pacemaker_resource:
    name: other
    resource_type: {resource_name: Dummy, resource_standard: ocf, resource_provider: pacemaker}
    resource_option: [fake=a b]
    resource_operation: [{operation_action: monitor, operation_option: [interval=20]}]
    resource_meta: [priority=1]
    resource_argument: {argument_action: group, argument_option: [more]}
- community.general.pacemaker_resource: {name: more, state: cloned, resource_clone_meta: [clone-max=2]}
- community.general.pacemaker_stonith:
    name: second
    stonith_type: fence_dummy
    stonith_options: pcmk_host_list=a,pcmk_delay_max=5
- community.general.pacemaker_cluster: {state: unmaintenance}
"""
COMMANDS = """\
pcs resource create ip IPaddr2 ip=192.0.2.20 --group web
pcs resource create site ocf:pacemaker:Dummy 'fake=a;b' op monitor interval=5
pcs stonith create fence fence_dummy
pcs resource create db-child ocf:pacemaker:Stateful promotable db meta notify=true
pcs constraint colocation add web with Promoted db
pcs constraint colocation add site with web 50
pcs constraint order promote db then start web symmetrical=false
pcs constraint location web prefers a=-INFINITY
pcs constraint location site rule constraint-id=far score=INFINITY '#uname' eq b
pcs constraint location add x db c INFINITY resource-discovery=never
pcs property set no-quorum-policy=stop
pcs property set batch-limit=5
pcs resource op defaults update timeout=60s
pcs resource create other ocf:pacemaker:Dummy 'fake=a b' op monitor interval=20 meta priority=1 --group more
pcs resource clone more meta clone-max=2
pcs stonith create second fence_dummy pcmk_host_list=a pcmk_delay_max=5
pcs property set maintenance-mode=false
"""
PRIMITIVE = "primitive vip IPaddr2 params ip=192.0.2.50 cidr_netmaks=24 op monitor interval=10s"
VIP = "pcs resource create vip IPaddr2 ip=192.0.2.50 cidr_netmaks=24"


def marked(report, codes):
    assert not report.broken
    return [item.finding.at.text for item in report.findings if item.code.startswith(codes)]


def test_the_commands_of_the_modules():
    (part,) = embedded.parts(Source("tasks.yml", TASKS.encode()))
    assert part.source.text == COMMANDS


@pytest.mark.real
def test_pcs_accepts_the_commands(host_pcs):
    ran = host_pcs.run([line.removeprefix("pcs ") for line in COMMANDS.splitlines()])
    assert ran.accepted, ran.errors


def test_the_nodes_and_links_of_a_cluster():
    text = "- pcs_cluster: {cluster_name: c, node_list: 'a,10.0.0.1 b,10.0.0.2', token: 5000}\n"
    (part,) = embedded.parts(Source("tasks.yml", text.encode()))
    nodes = "a addr=a addr=10.0.0.1 b addr=b addr=10.0.0.2"
    assert part.source.text == f"pcs cluster setup c {nodes} totem token=5000\n"


@pytest.mark.parametrize(
    "text",
    [
        "- pcs_resource:\n    options: ip=192.0.2.5 cidr_netmaks=24\n"
        "    resource_type: IPaddr2\n    name: a\n",
        "- pcs_resource: name=a resource_type=IPaddr2 options='ip={{ ip }} cidr_netmaks=24'\n",
        "- pacemaker_resource:\n    name: a\n    resource_type: {resource_name: IPaddr2}\n"
        "    resource_option: ['ip={{ ip }}', cidr_netmaks=24]\n",
        f"- command:\n    cmd: crm configure load update -\n    stdin: |\n      {PRIMITIVE}\n",
        f"- shell: crm configure\n  args:\n    stdin: {PRIMITIVE}\n",
        f"- copy:\n    dest: /tmp/a\n    content: |\n      {PRIMITIVE}\n",
        f"- command: /tmp/a\n- copy:\n    dest: /tmp/a\n    content: |\n      #!/bin/sh\n      {VIP}\n",
        f"resources: |\n  {{% if wanted %}}\n  {PRIMITIVE}\n  {{% endif %}}\n",
        f"port: 80\nresources: |\n  {PRIMITIVE}\n",
        "- command: cibadmin -C -o resources -p\n  args:\n    stdin: |\n"
        '      <primitive id="a" class="ocf" provider="heartbeat" type="IPaddr2">\n'
        '      <instance_attributes id="b">\n'
        '      <nvpair id="c" name="cidr_netmaks" value="24"/></instance_attributes></primitive>\n',
    ],
)
def test_a_mistake_is_found_in_its_place(text):
    (found,) = marked(hadoctor.check(text=text, name="a.yml"), "RES003")
    assert found.strip('"') == "cidr_netmaks"


@pytest.mark.parametrize(
    ("name", "text", "tool"),
    [
        ("init.pp", "cs_primitive { 'vip':\n  primitive_type => 'IPaddr2',\n}\n", "Puppet"),
        ("recipes/ha.rb", "pacemaker_primitive 'vip' do\n  action :create\nend\n", "Chef"),
        ("ha.sls", "vip:\n  pcs.resource_present:\n    - resource_id: vip\n", "Salt"),
    ],
)
def test_other_tools_are_named_as_not_read(name, text, tool):
    (file,) = hadoctor.check(text=text, name=name).inputs
    assert file.error.startswith(f"{tool} code is not read")


def test_a_search_lists_other_tools_as_not_read(tmp_path):
    (tmp_path / "init.pp").write_text("cs_primitive { 'vip': }\n")
    (tmp_path / "setup.sh").write_text(f"{VIP}\n")
    (file,) = hadoctor.check(str(tmp_path)).unread
    assert file.why.startswith("Puppet code is not read")


def test_a_cluster_script_of_crmsh_joins_indented_lines():
    text = """\
- version: 2.2
  actions:
  - cib: |
      primitive vip ocf:heartbeat:IPaddr2
        params ip=192.0.2.5

        cidr_netmaks=24
        op monitor interval=10
"""
    assert marked(hadoctor.check(text=text, name="a.yml"), "PCM") == []
    assert marked(hadoctor.check(text=text, name="a.yml"), "RES003") == ["cidr_netmaks"]
    assert marked(hadoctor.check(text=text.replace("cib", "content"), name="a.yml"), "PCM001")


def test_a_corosync_conf_in_a_string():
    text = "- blockinfile:\n    block: |\n      totem {\n        tokn: 5000\n      }\n"
    assert marked(hadoctor.check(text=text, name="a.yml"), "") == ["tokn"]


@pytest.mark.parametrize(
    "text",
    [
        f"- command: ls\n- debug:\n    msg: |\n      {VIP}\n",
        "- command: ls\n- copy:\n    content: |\n      crm configure is the tool for this.\n",
        '- command: ls\n- copy:\n    content: |\n      <group id="admins"><user/></group>\n',
        # A module updates what exists.
        "- pcs_resource: {name: a, resource_type: Delay}\n" * 2,
        "- pcs_resource: {name: a, resource_class: '{{ class }}', resource_type: fence_xvm}\n",
        # Other modules have the same names.
        "- pcs_resource: {command: create, name: a, type: IPaddr2}\n",
        "- pacemaker_resource: {name: a, type: IPaddr2}\n",
    ],
)
def test_what_is_no_mistake(text):
    assert not hadoctor.check(text=text, name="a.yml").count(Severity.ERROR)


RESOURCES = """\
- command: pcs resource create a Dummy
- command: pcs resource create b Dummy
- command: pcs constraint order a then b
"""
REVERSED = "- name: the other way\n  pcs_constraint_order: {resource1: b, resource2: a}\n"


def role(folder, main, **files):
    tasks = folder / "roles" / "web" / "tasks"
    tasks.mkdir(parents=True)
    for name, text in {"main": textwrap.dedent(main), **files}.items():
        (tasks / f"{name}.yml").write_text(text)
    return tasks


@pytest.mark.parametrize("when", ["", "  when: is_first\n"])
def test_the_task_files_of_a_role_are_one_script(tmp_path, when):
    main = f"- import_tasks: z.yml\n{when}- include_tasks: {{file: more.yml}}\n{when}"
    role(tmp_path, main, z=RESOURCES, more=REVERSED + "- include_tasks: main.yml\n")
    (cycle,) = (
        item.finding for item in hadoctor.check(str(tmp_path)).findings if item.code == "CON005"
    )
    places = (cycle.at, *(note.at for note in cycle.notes))
    assert {(at.source.name.rpartition("/")[2], at.line) for at in places} == {
        ("z.yml", 3),
        ("more.yml", 2),
    }


def test_files_under_different_conditions_are_alternatives(tmp_path):
    main = "- include_tasks: z.yml\n  when: old\n- include_tasks: more.yml\n  when: not old\n"
    role(tmp_path, main, z=RESOURCES, more=REVERSED)
    assert marked(hadoctor.check(str(tmp_path)), "CON005") == []


@pytest.mark.parametrize(("order", "found"), [("[off.yml, on.yml]", 0), ("[on.yml, off.yml]", 1)])
def test_the_includes_give_the_order(tmp_path, order, found):
    task = "- pcs_property: {{name: stonith-enabled, value: {}}}\n".format
    main = f"- include_tasks: '{{{{ item }}}}'\n  loop: {order}\n"
    tasks = role(tmp_path, main, off=task("no"), on=task("yes"))
    assert len(marked(hadoctor.check(str(tasks / "off.yml")), "FEN001")) == found


def test_an_include_does_not_leave_the_role(tmp_path):
    (tmp_path / "outside.yml").write_text(RESOURCES)
    tasks = role(tmp_path, "- include_tasks: ../../../outside.yml\n" + REVERSED)
    (part,) = embedded.parts(Source(str(tasks / "main.yml"), (tasks / "main.yml").read_bytes()))
    assert "create" not in part.source.text


MISSPELT = "- pcs_resource: {name: ip, resource_type: 'ocf:heartbeat:IPadr2'}\n"


def test_a_playbook_that_is_too_large_does_not_pass(tmp_path, monkeypatch):
    monkeypatch.setattr(playbook, "MAX_SCRIPT_BYTES", 20)
    valid = "- copy:\n    content: |\n      primitive a ocf:heartbeat:Dummy\n"
    (tmp_path / "site.yml").write_text(MISSPELT + valid)
    for path in (tmp_path, tmp_path / "site.yml"):
        (refused,) = hadoctor.check(str(path)).inputs
        assert refused.error == "too large: its tasks have more than 20 bytes of commands"


@pytest.mark.parametrize(
    "text",
    [
        f"# {'-' * 1000}\n" * 1100 + MISSPELT,
        "- community.general.pacemaker_resource:\n"
        "    {name: ip, resource_type: {resource_name: 'ocf:heartbeat:IPadr2'}}\n",
        "- pcs_resource: {name: ip, resource_type: 'ocf:heartbeat:IPadr2', state: '{{ item }}'}\n"
        "  loop: [absent, absent, present]\n",
    ],
    ids=["after the first MiB", "without the word pcs", "after items without a command"],
)
def test_a_search_finds_the_task(text, tmp_path):
    (tmp_path / "site.yml").write_text(text)
    assert "RES001" in [found.code for found in hadoctor.check(str(tmp_path)).findings]


def test_a_module_in_invalid_yaml_is_a_finding(tmp_path):
    (tmp_path / "site.yml").write_text(MISSPELT.replace("}", ""))
    (reported,) = hadoctor.check(str(tmp_path)).findings
    assert "not valid YAML" in reported.finding.message
