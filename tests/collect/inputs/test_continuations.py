"""A backslash that is lost or stray is found wherever the command is."""

from textwrap import indent

import pytest

import hadoctor

PCS = "pcs resource create vip IPaddr2 ip=10.0.0.9"
CRM = "crm configure primitive vip IPaddr2 params ip=10.0.0.9"
MONITOR = "op monitor interval=10s timeout=20s"
FILES = {
    "markdown": lambda code: ("a.md", f"Run:\n\n```\n{code}```\n"),
    "prompt": lambda code: ("a.md", f"Run:\n\n```\n[root@a ~]# {code}```\n"),
    "root prompt": lambda code: ("a.md", f"Run:\n\n```\n# {code}```\n"),
    "unmarked": lambda code: ("a.md", f"Run:\n\n{code}"),
    "asciidoc": lambda code: ("a.adoc", f"Run:\n\n----\n$ sudo {code}----\n"),
    "rst": lambda code: ("a.rst", f"Run::\n\n{indent(code, '   ')}"),
    "notes": lambda code: ("notes.txt", f"First the address.\n\n{code}"),
    "session": lambda code: ("notes.txt", f"First the address.\n\n[root@a ~]# {code}"),
    "playbook": lambda code: ("a.yml", f"- shell: |\n{indent(code, '    ')}"),
    "script": lambda code: ("a.sh", f"#!/bin/sh\n{code}"),
}


def lines_with(words, name, text):
    """Returns the lines of the findings that have these words."""
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    places = (item.finding.at for item in report.findings if words in item.finding.message)
    return [text.splitlines()[at.line - 1] for at in places]


@pytest.mark.parametrize("command", [PCS, CRM])
@pytest.mark.parametrize("kind", FILES)
def test_a_lost_backslash_is_found(kind, command):
    for rest in (MONITOR, "cidr_netmask=24"):
        (line,) = lines_with("not continued", *FILES[kind](f"{command}\n    {rest}\n"))
        assert line.endswith(command)
    assert not lines_with("not continued", *FILES[kind](f"{command} \\\n    {MONITOR}\n"))


@pytest.mark.parametrize(
    "code",
    [
        f"{PCS}\nAssumed agent name 'ocf:heartbeat:IPaddr2' (deduced from 'IPaddr2')\n",
        f"{PCS}\nop monitor is added with interval=10s\n",
        f"{PCS}\n--force overrides this\n",
        f"{PCS}\nnode=a\n",
        f"{PCS}\n\n    {MONITOR}\n",
        f"{PCS}\npcs resource defaults\n  resource-stickiness=100\n",
        f"{PCS}\npcs resource config vip\n  ip=10.0.0.9\n",
        f"{PCS}; cat options\n  ip=10.0.0.9\n",
    ],
)
@pytest.mark.parametrize("kind", ["markdown", "prompt", "notes"])
def test_output_and_prose_are_not_continuations(kind, code):
    assert not lines_with("not continued", *FILES[kind](code))


@pytest.mark.parametrize("command", [PCS, CRM])
@pytest.mark.parametrize("kind", ["script", "markdown", "playbook"])
def test_a_stray_backslash_is_found(kind, command):
    second = command.replace("vip", "second").replace(".9", ".8")
    (line,) = lines_with("a backslash makes", *FILES[kind](f"{command} {MONITOR} \\\n{second}\n"))
    assert line.endswith("\\")
    assert not lines_with("backslash", *FILES[kind](f"{command} && \\\n{second}\n"))


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (f"primitive a Dummy {MONITOR} \\\nprimitive b Dummy\n", "primitive statement is lost"),
        ("node a \\\nnode b\n", "node statement is lost"),
        ("node b\nnode a atributes site=1\n", "did you mean 'attributes'?"),
    ],
)
def test_a_keyword_that_crm_stores_as_a_name_is_found(text, words):
    assert lines_with(words, "a.crm", text) == text.splitlines()[1:]


def test_an_option_with_the_name_of_a_keyword_is_accepted():
    text = "node a \\\n attributes standby site=1\nprimitive b mysql params \\\n group=a user=b\n"
    assert not [
        item for item in hadoctor.check(text=text, name="a.crm").findings if item.code == "PCM001"
    ]


def test_a_stray_backslash_is_found_in_a_here_document():
    statements = f"primitive a Dummy {MONITOR} \\\nprimitive b Dummy\n"
    text = f"#!/bin/sh\ncrm configure <<EOF\n{statements}EOF\n"
    assert lines_with("statement is lost", "a.sh", text) == ["primitive b Dummy"]
