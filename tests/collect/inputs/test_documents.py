"""Code blocks in documents, and tasks in playbooks."""

import random

import pytest

import hadoctor
from hadoctor.collect.inputs import embedded
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span

VIP = "pcs resource create vip IPaddr2 ip=192.0.2.50 cidr_netmaks=24"
PRIMITIVE = "primitive vip IPaddr2 params ip=192.0.2.50 cidr_netmaks=24"


def marked(name, text, codes=("RES003", "COR005")):
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    return [one.finding.at.text for one in report.findings if one.code.startswith(codes)]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.md", f"<p>é</p>\n\n```sh\n$ sudo {VIP}\nNote: pcs resource create x y z=1\n```\n"),
        ("a.md", f"Run:\n\n    # {VIP}\n"),
        ("a.md", f"1. Run:\n\n   ~~~\n   [root@n1 ~]# {VIP}\n   ~~~\n"),
        ("a.md", f"> ```\r\n> {VIP}\r\n> ```\r\n"),
        ("a.md", f"<pre><code>$ <b>{VIP}</b> &amp;&amp; true</code></pre>\n"),
        ("a.md", f"# Notes\n\n{VIP}\n"),
        ("a.md", f"```\n{PRIMITIVE}\n```\n"),
        ("a.md", f"```\n# crm configure show\n{PRIMITIVE}\n```\n"),
        ("a.adoc", f"Title\n-----\n\n[source,sh]\n----\n{VIP} <1>\n----\n"),
        ("a.rst", f"Run::\n\n\t# {VIP}\n\nDone.\n"),
        ("a.rst", f".. code-block:: sh\n   :linenos:\n\n   {VIP}\n"),
        ("a.yml", f"- name: é\n  command: {VIP} creates=/x\n"),
        ("a.yml", f"- hosts: all\n  handlers:\n  - block:\n    - shell:\n        cmd: '{VIP}'\n"),
        ("a.yml", "- ansible.builtin.command: >\n    " + VIP.replace(" ", "\n    ") + "\n"),
        ("a.yml", "- command: |\n    " + VIP.replace(" ", "\n    ") + "\n"),
        ("a.yml", "- command:\n    argv: [" + VIP.replace(" ", ", ") + "]\n"),
        ("a.yml", f'- shell: "pcs {{{{ item }}}}"\n  loop:\n  - {VIP[4:]}\n'),
        ("a.yml", f"- shell: {VIP}\n- shell: pcs resource delete vip\n"),
        ("a.sh", f"multipass exec node1 -- sudo {VIP}\n"),
        ("a.sls", f"vip:\n  cmd.run:\n    - name: {VIP}\n"),
    ],
)
def test_a_mistake_is_found_in_its_place(name, text):
    assert marked(name, text) == ["cidr_netmaks"]


@pytest.mark.parametrize(
    "text",
    [
        f"Do not run\n{VIP}\nbefore the nodes are up.\n",
        f"- Item\n\n    {VIP} is wrong.\n",
        f"<!--\n```\n{VIP}\n```\n-->\n",
        f"```\n{VIP} [options]\n{VIP} ...\npcs resource create <id> <agent>\n```\n",
        "```\npcs property set maintenance-mode=true\n```\n",
        "```\ntotem {\n    token: 5000\n    ...\n}\n```\n",
        '```xml\n<primitive id="a" class="ocf" type="IPaddr2">\n```\n',
    ],
)
def test_prose_synopses_and_what_is_missing_are_not_judged(text):
    assert marked("a.md", text, ("",)) == []


def test_any_mix_of_markup_is_read_without_a_crash():
    words = (
        "\n", "\n", "\n\n", "    ", "```", "----", "::", "> ", "- ", "$ ", "# ", "<pre>", "</pre>",
        "<!--", "-->", "...", "\\", "'", "é", "totem {", "}", "shell: ", "command: ", "|", VIP,
        PRIMITIVE, "hadoctor: ignore[RES003]",
    )  # fmt: skip
    chance = random.Random(1)
    for name in ("a.md", "a.adoc", "a.rst", "a.yml") * 150:
        text = "- command: " * name.endswith("yml") + "".join(chance.choices(words, k=14))
        source = Source(name, text.encode())
        for part in embedded.parts(source):
            at = original_span(part.source.span(0, len(part.source.data)))
            assert at.source is source
            assert at.end <= len(source.data)


@pytest.mark.parametrize(
    ("task", "end", "wrong"),
    [
        ("- shell: >", "", []),
        ("- command: >", "", []),
        ("- shell: |", " ", []),
        ("- shell:\n   cmd: >", "", ["RES002", "RES003"]),
    ],
)
def test_ansible_drops_a_backslash_between_blanks_unless_it_is_in_cmd(task, end, wrong):
    text = f"{task}\n    pcs resource create vip IPaddr2 \\{end}\n    ip=192.0.2.50\n"
    report = hadoctor.check(text=text, name="a.yml")
    assert sorted(one.code for one in report.findings if one.code.startswith("RES")) == wrong


@pytest.mark.parametrize(
    "command",
    [
        "crm configure colocation {{ colocation }}",
        "crm configure order {{ order }}",
        "crm configure primitive {{ vip }}",
        "pcs resource create {{ vip }}",
    ],
)
def test_a_placeholder_may_stand_for_the_rest_of_a_command(command):
    assert marked("a.yml", f"- command: {command}\n", ("",)) == []


def test_a_comment_in_a_file_of_variables_is_no_root_prompt(tmp_path):
    (tmp_path / "main.yml").write_text("# crm configure a\nx: 1\n# crm configure order of things\n")
    (tmp_path / "setup.sh").write_text(f"{VIP}\n")
    assert {one.finding.at.text for one in hadoctor.check(str(tmp_path)).findings} == {
        "cidr_netmaks"
    }


def test_an_assignment_between_commands_is_no_statement():
    assert marked("notes", f"\tROLE = ALL,\nsudo crm configure {PRIMITIVE}\n", ("PCM001",)) == []


def test_the_description_of_a_command_is_no_statement():
    text = f"```\ncrm configure - opens the shell\ncrm configure {PRIMITIVE}\n```\n"
    assert marked("a.md", text, ("PCM001", "RES003")) == ["cidr_netmaks"]


def test_the_token_timeout_may_be_a_part_of_a_condition():
    text = "totem {\n    token: {% if t %}{{t}}{% else %}3000{% endif %}\n}\n"
    assert marked("corosync.conf.j2", text, ("COR002",)) == []


@pytest.mark.parametrize("words", ["meta notify=true --master", "--master meta notify=true"])
def test_the_option_master_takes_all_meta_attributes(words):
    text = f"- command: pcs resource create disk ocf:linbit:drbd drbd_resource=r0 {words}\n"
    assert marked("a.yml", text, ("RES004", "RES026")) == []


def test_an_excerpt_is_checked_for_what_it_has():
    assert marked("a.md", "```\ntotem {\n    tokn: 5000\n}\n```\n", ("",)) == ["tokn"]


@pytest.mark.parametrize(
    ("name", "form"), [("a.md", "```\n{}\n```\n"), ("a.yml", "- command: {}\n  when: x == {}\n")]
)
def test_alternatives_are_no_contradiction(name, form):
    commands = (
        "pcs resource create a IPaddr2 ip=192.0.2.1",
        "pcs resource create a IPaddr2 ip=192.0.2.1 nic=eth0",
        "pcs resource create b IPaddr2 ip=192.0.2.1",
        "pcs constraint order a then b",
        "pcs constraint order b then a",
    )
    text = "".join(form.format(command, number) for number, command in enumerate(commands))
    assert marked(name, text, ("PCM", "CON005", "RES011")) == []


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.md", "<!-- hadoctor: ignore[RES003] -->\n\n```\n{}\n```\n```\n{}\n```\n"),
        ("a.md", "```\n# hadoctor: ignore[RES003]\n$ {}\n$ {}\n```\n"),
        ("a.rst", ".. hadoctor: ignore[RES003]\n\n::\n\n  {}\n\n::\n\n  {}\n"),
        ("a.yml", "# hadoctor: ignore[RES003]\n- name: a\n  command: {}\n- command: {}\n"),
    ],
)
def test_a_suppression_applies_to_what_follows(name, text):
    other = "pcs resource create other IPaddr2 ip=192.0.2.51 nicc=eth0"
    assert marked(name, text.format(VIP, other)) == ["nicc"]


@pytest.mark.parametrize("word", ['$id="options"', "$id='options'", "$id=options"])
@pytest.mark.parametrize(("module", "lost"), [("command", []), ("shell", ["$id"])])
def test_only_a_shell_removes_a_word_with_a_dollar(word, module, lost):
    text = f"- {module}: crm configure rsc_defaults {word} resource-stickiness=1\n"
    assert marked("a.yml", text, ("PCM001",)) == lost


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("all.yml", "nic: eth0\nsteps:\n  - crm configure property maintenance-mode=true\n"),
        (
            "all.yml",
            "port: 80\ntext: |\n  primitive a ocf:heartbeat:Dummy op monitor interval=10s\n",
        ),
        ("all", 'nic: eth0\nsteps:\n  - "crm configure property maintenance-mode=true"\n'),
        ("a.toml", 'nic = "eth0"\nsteps = ["crm configure property maintenance-mode=true"]\n'),
    ],
)
def test_a_file_with_crm_text_in_a_value_is_no_crm_text(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    (tmp_path / "setup.sh").write_text(f"{VIP}\n")
    report = hadoctor.check(str(tmp_path))
    found = (*report.findings, *report.uncounted_findings)
    assert {one.finding.at.text for one in found} == {"cidr_netmaks"}


def _examples(configurations):
    return "".join(f"```\n{one}\n```\n\n" for one in configurations)


def _branches(configurations):
    cases = (f"{n}) crm configure {one} ;;\n" for n, one in enumerate(configurations))
    return f"#!/bin/sh\ncase $1 in\n{''.join(cases)}esac\n"


@pytest.mark.parametrize(("name", "written"), [("a.md", _examples), ("a.sh", _branches)])
def test_a_file_is_checked_to_its_end_or_refused(name, written, monkeypatch):
    monkeypatch.setattr(embedded, "MAX_PARTS", 40)
    right = [f"primitive r{n} Dummy params state=/run/r{n}" for n in range(40)]
    assert marked(name, written([*right[1:], PRIMITIVE])) == ["cidr_netmaks"]
    (refused,) = hadoctor.check(text=written([*right, PRIMITIVE]), name=name).inputs
    assert refused.error == "too large: 41 configurations in one file; the limit is 40"
