"""PyYAML and Jinja2 judge the syntax of Ansible's files, and a merge conflict stops a commit."""

import json
import os
import random
import shutil
import subprocess

import pytest
import yaml

import hadoctor
from hadoctor.collect.inputs import folder_search
from tests.cli.test_read_everything import FIXTURES, stoppers
from tests.generated import rounds
from tests.required import require

CREATE = "pcs resource create vip IPaddr2 ip="
TASK = f"- command: {CREATE}192.0.2.9\n"
CONF = "totem {\n  version: 2\n  cluster_name: NAME\n}\n"
COUNTER = (FIXTURES / "counter-in-a-loop/templates/corosync.conf.j2").read_text()
SYNTAX_CODES = "PCM284,PCM285,PCM286,PCM287,PCM288"

BROKEN_TASKS = {
    "unquoted tag": (f"{TASK}  run_once: {{{{ once }}}}\n", "PCM285", 2),
    "colon in a value": (f"- name: note: the address\n{TASK.replace('-', ' ', 1)}", "PCM285", 1),
    "two documents": (f"---\n{TASK}---\n{TASK}", "PCM285", 3),
    "no-break space": (f"- name: address\n\u00a0 {TASK[2:]}", "PCM285", 2),
    "conflict": (f"<<<<<<< HEAD\n{TASK}=======\n{TASK}>>>>>>> topic\n", "PCM284", 1),
    "tag between tasks": (f"{{% if a %}}\n{TASK}{{% endif %}}\n", "PCM285", 1),
    "no dash": (f"name: a\n  {TASK[2:]}{TASK}", "PCM285", 2),
    "unclosed list": ("- command:\n    argv: [pcs, property, set, a=b\n", "PCM285", 3),
    "unclosed tag": (f"- command: {CREATE}{{{{ ip }}\n", "PCM286", 1),
    "later line": (f"- shell: |\n    {CREATE}192.0.2.9\n    echo {{{{ 1 + }}}}\n", "PCM286", 3),
    "list of conditions": (f"{TASK}  when:\n  - true\n  - 1 = 1\n", "PCM286", 4),
    "condition of a block": (f"- when: 1 adn 2\n  block:\n  {TASK}", "PCM286", 1),
    "name": (f"{TASK}  name: 'the {{{{ a b }}}}'\n", "PCM286", 2),
    "loop": (f'{TASK}  loop: "{{{{ [1] | }}}}"\n', "PCM286", 2),
    "length of an array": (f"- shell: {CREATE}192.0.2.${{#nodes[@]}}\n", "PCM286", 1),
    "Python function": (f"- command: {CREATE}192.0.2.{{{{ len([1]) }}}}\n", "PCM287", 1),
}
VALID_TASKS = {
    "lookup": f"- command: {CREATE}{{{{ lookup('env', 'IP') or range(3) | first }}}}\n",
    "unsafe": f"{TASK}  environment: {{A: !unsafe '{{{{ a', B: !unsafe ['{{%']}}\n",
    "unused variable": f"{TASK}  vars: {{spare: '{{{{ a b }}}}'}}\n",
    "tag in a condition": f"{TASK}  when: \"'{{{{ 1 }}}}' == '1'\"\n",
    "empty condition": f"{TASK}  when:\n  failed_when: no\n",
    "backslashes": f"- command: {CREATE}{{{{ 'a' | replace('\\x', '\\N') }}}}\n",
    "raw": f"- shell: {CREATE}192.0.2.9 {{% raw %}}{{{{ .Id }}}}{{% endraw %}}\n",
    "tab after a key": TASK.replace(": ", ":\t"),
}
VALID_FILES = {
    "tasks/filter.yml": f"- command: {CREATE}{{{{ a | my.own.filter(1) if a is my_test else 1 }}}}\n",
    "tasks/vault.yml": f"{TASK}  environment:\n    A: !vault |\n      $ANSIBLE_VAULT;1.1;AES256\n",
    "tasks/other.yml": f"{TASK}- debug: msg={{{{ a b }}}}\n",
    "tasks/web.yml": "- command: nginx: -t\n",
    "tests/broken.yml": f"{TASK}\t- a\n",
    "chart/templates/job.yaml": f"{{{{- if .Values.ha }}}}\nspec:\n  command: {CREATE}1\n{{{{- end }}}}\n",
    "chart/templates/list.yaml": f"- command: {{{{ .Values.sudo }}}} {CREATE}192.0.2.9\n",
    "chart/templates/map.yaml": "data:\n  corosync.conf: |\n    totem {\n{{ .Values.a | indent 6 }}\n    }\n",
    "chart/templates/_conf.tpl": CONF.replace("NAME", '{{ include "name" . }}'),
    "chart/templates/corosync.conf": CONF.replace("NAME", "{{ .Values.name }}"),
    "salt/vip.sls": "{% load_yaml as a %}\n{% endload %}\n"
    f"vip:\n  cmd.run:\n    - name: {CREATE}{{{{ a }}}}\n",
    "salt/corosync.conf.jinja": "{% import_yaml 'a' as a %}\n" + CONF.replace("NAME", "{{ a }}"),
    "scripts/main.yml": f"shortdesc: a\nactions:\n  - shell: {{{{#ip}}}} {CREATE}{{{{ip}}}}\n",
    "templates/corosync.conf.j2": '#jinja2:comment_start_string:"[#"\n{# \n' + CONF,
    "templates/do.crm.j2": "{% do a.append(1) %}{% for b in a %}{% break %}{% endfor %}\nprimitive a Dummy\n",
    "templates/macro.crm.j2": "{% from 'm' import len %}\nprimitive a Dummy meta priority={{ len(a) }}\n",
    "templates/corosync.conf.erb": CONF.replace("NAME", "<%= @a.map{{1}} %>"),
    "count.sh": f"#!/bin/sh\necho ${{#a}}\ncat <<<<<<<<\n{CREATE}192.0.2.9\n",
}


@pytest.fixture(autouse=True)
def _every_file_is_tracked(monkeypatch):
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)


def syntax_findings(directory):
    report = hadoctor.check(str(directory), settings={"select": [SYNTAX_CODES]})
    findings = (*report.findings, *report.uncounted_findings)
    return [(item.code, item.finding.at.line) for item in findings]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("tab-in-a-playbook", [("PCM285", 3)]),
        ("merge-conflict", [("PCM284", 2)]),
        ("jinja-in-templates", [("PCM286", 2), ("PCM286", 17)]),
        ("jinja-in-tasks", [("PCM286", 3), ("PCM286", 6)]),
        ("text-after-a-quote", [("PCM285", 2)]),
        ("python-function", [("PCM287", 11)]),
        ("misspelt-variable", []),
        ("counter-in-a-loop", [("COR023", 17)]),
        ("repeated-nodeid", [("COR023", 20)]),
        ("both-branches", [("PCM270", 3)]),
    ],
)
def test_what_stops_the_commit(cli, name, expected):
    assert stoppers(cli, FIXTURES / name) == expected
    assert cli(f"check --no-config {FIXTURES / name}").code == 1


@pytest.mark.parametrize("name", ["python-function", "counter-in-a-loop"])
def test_the_fix_is_loop_index(cli, name):
    assert "= fix: use loop.index" in cli(f"check --no-config {FIXTURES / name}").out


@pytest.mark.parametrize("name", "human brief json sarif junit github gitlab html".split())
def test_every_format_names_the_broken_playbook(cli, name):
    done = cli(f"check --no-config --pre-commit --format {name} {FIXTURES}/tab-in-a-playbook")
    assert (done.code, "site.yml" in done.out, "not valid YAML" in done.out) == (1, True, True)
    assert "not read" not in done.out + done.err


def test_a_baseline_holds_a_broken_file_which_is_then_listed(cli, write):
    root = write({"site.yml": f"{TASK}\t- a\n"})
    assert cli("check site.yml").code == 1
    cli("check . --write-baseline known.json")
    done = cli("check . --baseline known.json")
    assert (done.code, "not read: ./site.yml" in done.out) == (0, True)
    (root / "site.yml").write_text(TASK)
    assert "1 known finding gone" in cli("check . --baseline known.json").out


def test_a_text_is_judged_too():
    text = BROKEN_TASKS["unclosed tag"][0]
    for report in (hadoctor.check(text=text), hadoctor.check_text(text)):
        assert "PCM286" in {item.code for item in report.findings}


def test_a_comment_suppresses_a_finding(write):
    text = "# hadoctor: ignore[PCM287]\n" + BROKEN_TASKS["Python function"][0]
    assert syntax_findings(write({"site.yml": text})) == []


@pytest.mark.parametrize("case", BROKEN_TASKS)
def test_broken_tasks(write, case):
    text, code, line = BROKEN_TASKS[case]
    assert syntax_findings(write({"tasks/main.yml": text})) == [(code, line)]


@pytest.mark.parametrize("has_libyaml", [True, False])
@pytest.mark.parametrize("case", VALID_TASKS)
def test_valid_tasks(write, monkeypatch, case, has_libyaml):
    if not has_libyaml:
        monkeypatch.delattr(yaml, "CBaseLoader", raising=False)
    assert syntax_findings(write({"tasks/main.yml": VALID_TASKS[case]})) == []


@pytest.mark.real
@pytest.mark.parametrize("case", [*BROKEN_TASKS, *VALID_TASKS])
def test_ansible_agrees(write, case):
    require(None if shutil.which("ansible-playbook") else "needs ansible-playbook")
    play = "- hosts: localhost\n  gather_facts: no\n  tasks:\n  - import_tasks: main.yml\n"
    root = write({"play.yml": play, "main.yml": VALID_TASKS.get(case) or BROKEN_TASKS[case][0]})
    # In check mode, Ansible fills in the tasks, but runs no command.
    done = subprocess.run(
        ["ansible-playbook", "--check", "play.yml"],
        cwd=root,
        env={**os.environ, "ANSIBLE_HOME": str(root), "LC_ALL": "C.UTF-8"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
    )
    assert (done.returncode == 0) == (case in VALID_TASKS), done.stdout + done.stderr


@pytest.mark.parametrize("name", VALID_FILES)
def test_files_that_are_not_judged_or_valid(cli, write, name):
    assert syntax_findings(write({name: VALID_FILES[name]})) == []
    assert cli(f"check --pre-commit --select {SYNTAX_CODES}").code == 0


@pytest.mark.parametrize(
    ("name", "command", "is_reported"),
    [
        ("setup", f"{CREATE}192.0.2.9", True),
        ("cluster.pcs", f"{CREATE}192.0.2.9", True),
        ("setup.sh.j2", f"{CREATE}{{{{ ip }}}}", True),
        ("variable.sh", "PCS=/sbin/pcs; $PCS property set maintenance-mode=false", True),
        ("ports.sh", "ufw allow 5405/udp", True),
        ("web.sh", "ufw allow 80/tcp", False),
        ("README.md", f"```\n{CREATE}192.0.2.9\n```", False),
        ("tool.py", f"run('{CREATE}192.0.2.9')", False),
    ],
)
def test_a_merge_conflict(write, name, command, is_reported):
    text = f"<<<<<<< HEAD\n{command}\n=======\n>>>>>>> topic\n"
    assert syntax_findings(write({name: text})) == [("PCM284", 1)] * is_reported


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("cib.xml.j2", "<cib>{% if a %}<configuration/></cib>\n"),
        ("cluster.crm", "{% if a %}\nprimitive a Dummy\n"),
        ("cluster.crm.j2", "primitive a Dummy meta priority={{ a }\n"),
        ("setup.sh.j2", f"#!/bin/sh\n{CREATE}{{{{ a b }}}}\n"),
    ],
)
def test_a_broken_template_of_any_notation(write, name, text):
    assert [code for code, _ in syntax_findings(write({name: text}))] == ["PCM286"]


def test_a_case_without_esac(cli, write):
    write({"setup.sh": f"#!/bin/sh\ncase $1 in\n  a) {CREATE}192.0.2.9;;\n"})
    assert stoppers(cli) == [("PCM270", 2)]


def test_the_variables_of_the_role_ha_cluster(write):
    text = 'ha_cluster_resource_primitives:\n  - id: "vip\n    agent: ocf:heartbeat:IPaddr2\n'
    assert syntax_findings(write({"group_vars/all.yml": text}))[0][0] == "PCM285"


@pytest.mark.parametrize(
    ("task", "expected"),
    [
        ("- template: src=corosync.conf dest=/etc\n", [("PCM286", 3)]),
        ("- copy: src=corosync.conf dest=/etc\n", []),
        ("- template: src=corosync.conf dest=/etc variable_start_string=[[\n", []),
    ],
)
def test_a_task_says_whether_a_file_is_a_jinja_template(write, task, expected):
    files = {"tasks/main.yml": task, "templates/corosync.conf": CONF.replace("NAME", "{{ a b }}")}
    assert syntax_findings(write(files)) == expected


def test_a_function_of_python_is_advice_outside_ansible(cli, write):
    write({"render.py": "", "templates/corosync.conf.j2": CONF.replace("NAME", "{{ str(a) }}")})
    done = cli("check --pre-commit --full --select PCM287")
    assert (done.code, "warning PCM287" in done.out) == (0, True)


def test_a_misspelt_variable_is_advice(cli):
    done = cli(f"check --no-config --pre-commit --format json {FIXTURES}/misspelt-variable")
    advice = json.loads(done.out)["uncounted"]["findings"]
    (finding,) = (item for item in advice if item["severity"] == "warning")
    assert (done.code, finding["line"], "'shop_address'" in finding["message"]) == (0, 2, True)


@pytest.mark.parametrize(
    ("expression", "others"),
    [
        ("shop_adress | default('192.0.2.9')", {}),
        ("shop_adress", {"main.tf": 'extra = "shop_adress=1"\n'}),
        ("shop_adress", {"inventory": "[all:vars]\nshop_adress=192.0.2.9\n"}),
        (
            "shop_adress",
            {"site.yml": "- include_tasks: a.yml\n  loop_control:\n    loop_var: shop_adress\n"},
        ),
        ("node2_address", {}),
        ("unrelated_name", {}),
    ],
)
def test_a_variable_that_is_not_misspelt(write, expression, others):
    defaults = "shop_address: 192.0.2.9\nnode1_address: 192.0.2.1\n"
    task = f"- command: {CREATE}{{{{ {expression} }}}}\n" + others.get("site.yml", "")
    assert syntax_findings(write({"defaults/main.yml": defaults, **others, "site.yml": task})) == []


@pytest.mark.parametrize(
    ("start", "step", "value"),
    [
        ("set ns = namespace(n=0)", "set ns.n = ns.n + 1", "ns.n"),
        ("set count = {'n': 0}", "if count.update({'n': count.n + 1}) %}{% endif", "count.n"),
        ("set number = 0", "set number = number + loop.index", "number"),
    ],
)
def test_a_counter_that_works(cli, write, start, step, value):
    text = COUNTER.replace("set number = 0", start).replace("set number = number + 1", step)
    write({"corosync.conf.j2": text.replace("{{ number }}", f"{{{{ {value} }}}}")})
    assert stoppers(cli) == []


def test_no_report_shows_a_password_from_a_broken_line(cli, write):
    write({"site.yml": '- command: "pcs host auth n1 -u hacluster -p Zebra7Lamp" --force\n'})
    for name in ("human", "json", "html"):
        done = cli(f"check . --full --format {name}")
        assert ("PCM285" in done.out, "Zebra7Lamp" in done.out) == (True, False)


def test_any_damage_gives_findings_within_the_file():
    chance = random.Random(1)
    texts = [(FIXTURES / "jinja-in-tasks/tasks/main.yml").read_text(), COUNTER]
    bits = [
        "{{",
        "}}",
        "{%",
        "%}",
        "{#",
        "\n",
        "\r",
        "\t",
        "'",
        '"',
        ": ",
        "\u00e4",
        "\\",
        "(" * 500,
    ]
    for _ in range(rounds(40)):
        name, text = chance.choice(list(zip(("main.yml", "corosync.conf.j2"), texts, strict=True)))
        for at in chance.choices(range(len(text)), k=2):
            text = text[:at] + chance.choice(bits) + text[at:]
        report = hadoctor.check(text=text, name=name, settings={"select": [SYNTAX_CODES]})
        assert not report.broken
        for item in report.findings:
            assert 0 <= item.finding.at.start <= item.finding.at.end <= len(text.encode())
