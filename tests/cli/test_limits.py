"""Input past a limit is refused with the limit's name, before any parser sees more than its beginning."""

import importlib
from pathlib import Path

import pytest

from hadoctor.collect.inputs.embedded import script
from hadoctor.collect.pasted import paste

FACTS = (Path(__file__).parents[2] / "fixtures/released/facts/n1.json").read_text().rstrip()
COMMANDS = "pcs resource create r IPaddr2 ip=10.0.0.1 op monitor interval=10s\n" * 60_000
CONF = "totem {\nversion: 2\n" + "token: 1000\n" * 120_000 + "}\n"
WORDS = "words in a text with pcs commands; the limit is 500,000"
LINES = "lines in a corosync.conf; the limit is 120,000"
TOO_LARGE = {
    "setup.sh": ("#!/bin/sh\n" + COMMANDS, WORDS),
    "commands.txt": (COMMANDS, WORDS),
    "guide.md": (f"```\n{COMMANDS}```\n", WORDS),
    "corosync.conf": (CONF, LINES),
    "conf.txt": (CONF, LINES),
    "cluster.crm": ("node n1\n" * 150_001, "statements and comments; the limit is 150,000"),
    "n1.json": (f'{FACTS[:-1]},"x":[{"1," * 1_000_000}1]}}', "JSON values; the limit is 1,000,000"),
}
LINES_OF_COMMANDS = (
    "check --no-config {}",
    "diagnose --no-config {}",
    "plan --no-config {} --against small.crm",
    "plan --no-config small.crm --against {}",
    "plan --no-config --stop n1 --against {}",
    "why a {}",
    "convert {} --to crm",
)


@pytest.fixture
def sizes(monkeypatch):
    """The sizes of the texts that the slow readers are given."""
    seen = []

    def watch(module, name, size):
        original = getattr(module, name)

        def watched(text, *arguments, **keywords):
            seen.append(size(text))
            return original(text, *arguments, **keywords)

        monkeypatch.setattr(module, name, watched)

    watch(script, "parts", lambda source: len(source.data))
    watch(paste, "restored_lines", len)
    predictor = importlib.import_module("hadoctor.cli.plan_predictor")
    watch(predictor, "read_change", lambda source: len(source.data))
    return seen


@pytest.mark.parametrize(
    ("line", "name"),
    [
        *((line, "setup.sh") for line in LINES_OF_COMMANDS[3:]),
        *((line, name) for line in LINES_OF_COMMANDS[:3] for name in TOO_LARGE),
    ],
)
def test_a_limit_comes_before_the_readers(cli, write, sizes, line, name):
    text, limit = TOO_LARGE[name]
    write({name: text, "small.crm": "node n1\nprimitive a Dummy\n"})
    code, out, err = cli(line.format(name))
    assert code == 3
    assert limit in " ".join((out + err).split())
    assert max(sizes, default=0) <= 65536


def test_diagnose_refuses_a_status_with_too_many_elements(cli, write):
    status = "<op/>\n" * 400_000
    write({"cib.xml": f"<cib><configuration/><status>\n{status}</status></cib>\n"})
    code, out, err = cli("diagnose --no-config cib.xml")
    assert code == 3
    assert "elements in a CIB with its status; the limit is 400,000" in " ".join(
        (out + err).split()
    )


@pytest.mark.real
def test_plan_refuses_a_rule_with_too_many_levels(cli, write):
    rule = "defined a and defined b or " * 20 + "defined a"
    write({"new.sh": f"pcs constraint location a rule {rule}\n", "old.crm": "primitive a Dummy\n"})
    code, _, err = cli("plan --no-config new.sh --against old.crm")
    assert (code, "30 levels in a rule" in err) == (3, True)


@pytest.mark.parametrize("command", ["check", "diagnose"])
@pytest.mark.parametrize(("levels", "is_refused"), [(28, False), (35, True)])
def test_a_rule_with_too_many_levels_is_refused(cli, write, command, levels, is_refused):
    rule = " ".join(f"a{level} eq 1 {('or', 'and')[level % 2]}" for level in range(levels))
    write({"setup.sh": f"pcs constraint location vip rule score=1 {rule} b eq 1\n"})
    code, out, err = cli(f"{command} --no-config setup.sh")
    assert (code == 3, "30 levels in a rule" in out + err) == (is_refused, is_refused)


def test_history_does_not_pass_more_hosts_than_its_limit(cli, write):
    message = (
        "corosync[1]: [QUORUM] This node is within the primary component and will provide service."
    )
    lines = (f"Mar 10 03:24:17 n{number:03} {message}\n" for number in range(130))
    write({"messages": "".join(lines)})
    code, out, _ = cli("history messages")
    assert code == 3
    assert "128 of 130 hosts were read, which is the limit; not read: n128 and n129" in out
