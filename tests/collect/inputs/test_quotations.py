"""Of a line in a script, a task or a guide, a report quotes only what a finding is about."""

import pytest

from hadoctor.collect.inputs.quotations import Quotation, quote_line, repeats_omitted_text
from hadoctor.engine.diff import masked_diff
from hadoctor.finding import Edit, Fix
from hadoctor.source import Evidence, Source

TASK = "- hosts: all\n  tasks:\n  - "
LINES = {
    "a pipe": ("a.sh", "echo pw | sudo -S pcs «a» b", "… pcs a b"),
    "a later command": ("a.sh", "pcs «a»; tool pw", "pcs a; …"),
    "another cluster command": ("a.sh", "pcs a pw && pcs «b»", "… pcs b"),
    "a variable": ("a.sh", "A=pw sshpass -e ssh n2 '«ufw allow 1»'", "… 'ufw allow 1'"),
    "a mark on all words": ("a.sh", "«sudo -S chmod 644 k <<< pw»", "… chmod 644 k …"),
    "a here-string within": ("a.sh", "pcs <<< pw «a»", "pcs … a"),
    "a password of punctuation": ("a.sh", "pcs «a» <<< '#$-'", "pcs a …"),
    "a substitution": ("a.sh", "pcs «a» b=$(tool pw) `tool pw` op", "pcs a b=… op"),
    "within a substitution": ("a.sh", "tool pw $(pcs «a»)", "…pcs a)"),
    "a comment": ("a.sh", "pcs «a» # pw", "pcs a …"),
    "options": ("a.sh", "«install -o root -m 644 a b»", "install -o root -m 644 a b"),
    "only syntax": ("a.sh", "  if sudo pcs «a»; then", "  if sudo pcs a; then"),
    "a function": ("a.sh", 'f() { pcs "$@"; }\nf «a» b; tool pw', "… a b; …"),
    "a secret in the command": ("a.sh", "pcs «a» passwd=pw", "pcs a passwd=**"),
    "one for another shell": ("a.sh", 'ssh n "pcs «a» pasword=pw"', '… "pcs a pasword=**"'),
    "an unknown command": ("a.sh", "«tool pw»\npcs a", "…"),
    "damage beside a command": ("a.sh", "pcs b pw; tool pw | pcs a \\« »\n c", "… pcs a \\ "),
    "piped text": ("a.sh", "echo 'node «a»' | A=pw crm configure", "… 'node a' …"),
    "a here-document": ("a.sh", "crm configure <<E\nnode «a» b\nE", "node a b"),
    "a suppression": ("a.sh", "tool pw # hadoctor: ignore[«A»]\npcs a", "… hadoctor: ignore[A]"),
    "the interpreter": ("a.sh", "#!/usr/bin/env sh«\r»\npcs a", "#!/usr/bin/env sh"),
    "a saved rule": ("a.sh", "cat >f <<E\n«-A INPUT -j ACCEPT»\nE", "-A INPUT -j ACCEPT"),
    "one with more": ("a.sh", 'echo "\n«-A INPUT -j ACCEPT -v" | tool pw»', "…"),
    "notes": ("a.txt", "echo pw | pcs «a»", "… pcs a"),
    "a guide": ("a.md", "```\n$ echo pw | sudo -S pcs «a»\n```", "… pcs a"),
    "a root prompt": ("a.md", "```\n# «ufw allow 1 <<< pw»\n```", "# ufw allow 1 …"),
    "a block": ("a.md", "```\ntotem {\n  «token»: b # c\n}\n```", "  token: b # *"),
    "a task": ("a.yml", TASK + "shell: echo pw | pcs «a» stdin=pw", "  … pcs a …"),
    "a plain task": ("a.yml", TASK + "command: pcs «a»", "  - command: pcs a"),
    "an escape": ("a.yml", TASK + 'shell: "echo\\x20pw | pcs «a»"', '  … pcs a"'),
    "a loop": (
        "a.yml",
        TASK + '{shell: "pcs «ip»={{ item }} op", vars: {c: pw}, loop: [d]}',
        '  - {shell: "pcs ip={{ item }} op", …d]}',
    ),
    "a parameter": (
        "a.yml",
        TASK + "copy: content=pw dest=«/authkey» a=pw",
        "  - copy: … dest=/authkey …",
    ),
    "a mapping": (
        "a.yml",
        TASK + "copy: {content: pw, mode: «644», dest: /authkey}",
        "  - copy: … mode: 644, …",
    ),
    "a whole task": ("a.yml", TASK + "«iptables: comment=pw a=b»", "  - iptables: …"),
    "a state": ("a.sls", "a:\n  cmd.run:\n  - name: echo pw | pcs «a»", "  … pcs a"),
    "a configuration": ("a.conf", "totem {\n«token»: b; c # firewall\n}", "token: b; c # ********"),
}


def marked(name, text, kind=Source):
    source = kind(name, text.replace("«", "").replace("»", "").encode())
    return source.span(text.index("«"), text.index("»") - 1)


@pytest.mark.parametrize(("name", "text", "shown"), LINES.values(), ids=LINES)
def test_what_is_quoted(name, text, shown):
    at = marked(name, text)
    assert quote_line(at.source, at.line, [at]).text.decode() == shown


def test_the_output_of_a_command_is_quoted_in_full():
    at = marked("a.sh", "failed: pcs «a»; b", Evidence)
    assert not quote_line(at.source, 1, [at]).omitted


@pytest.mark.parametrize(
    ("place", "shown"), [((7, 9), "cd"), ((0, 9), "… cd"), ((2, 4), "…"), ((7, 16), "cd …")]
)
def test_a_mark_stays_below_its_text(place, shown):
    quotation = Quotation(b"secret cd secret", ((0, 6), (10, 16)))
    assert quotation.text[slice(*quotation.place(*place))].decode() == shown


@pytest.mark.parametrize(
    ("before", "after", "lines"),
    [
        ("tool pw\npcs a pw; pcs b\n", "tool pw\npcs a pw; pcs c\n", ["-… pcs b", "+… pcs c"]),
        ("tool old\n", "tool new\n", ["-…", "+…"]),
        ("tool pw\r\n", "tool pw\n", ["-…\r", "+…"]),
        ("A=pw pcs x=Hy3L\n", "A=pw pcs pwd=Hy3L\n", ["-… pcs x=****", "+… pcs pwd=****"]),
        ("sudo pcs a\n", "sudo pcs b\n", ["-sudo pcs a", "+sudo pcs b"]),
    ],
)
def test_a_diff_has_only_the_command_that_changes(before, after, lines):
    assert masked_diff(before.encode(), after.encode(), "a.sh", "a.sh")[3:] == lines


@pytest.mark.parametrize(("first", "repeats"), [(b"tool pw", True), (b"pcs a", False)])
def test_a_fix_that_rewrites_a_whole_script(first, repeats):
    source = Source("a.sh", first + b"\npcs b\n")
    assert repeats_omitted_text(Fix("title", (Edit(source.whole, source.text),))) is repeats
