"""Names and values from the input cannot control a terminal or a CI system, in any output."""

import json
import re
from pathlib import Path
from xml.etree.ElementTree import fromstring

import pytest

from hadoctor.report import FORMATS
from tests.cli.here import hadoctor
from tests.distributions import FIXTURES

HOSTILE = "\x1b]0;x\x07\x9b2J\u202e<svg/onload=x>]]>"
CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u202e]")
FILES = {
    "corosync.conf": f"totem {{\ntoken: {HOSTILE}\nk{HOSTILE}: 1\ncluster_name: a # {HOSTILE}\n}}\n",
    "cluster.crm": f"primitive a IPaddr2 params ip='{HOSTILE}' meta target-role='{HOSTILE}'\n",
    "cib.xml": '<primitive id="b" class="ocf" provider="heartbeat" type="x&#10;::stop&#13;&#155;"/>',
}


@pytest.fixture
def paths(tmp_path):
    folder = tmp_path / "a\x1b[2J\n::stop"
    folder.mkdir()
    for name, text in FILES.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [str(folder / name) for name in FILES]


def harmless_output(*arguments):
    done = hadoctor(*arguments, cwd=Path.cwd())
    assert done.returncode != 4, done.stderr
    text = done.stdout + done.stderr
    assert text
    assert [line for line in text.split("\n") if CONTROL.search(line)] == []
    assert "\n::stop" not in text
    return done.stdout


@pytest.mark.parametrize("name", FORMATS)
def test_reports(paths, name):
    text = harmless_output("check", "--format", name, *paths)
    assert re.search(r"[A-Z]{3}\d{3}", text)
    if name in ("json", "sarif", "gitlab"):
        assert json.loads(text)
    elif name == "junit":
        assert fromstring(text).find(".//svg") is None
    elif name == "html":
        assert "<svg/onload" not in text


@pytest.mark.parametrize(
    "command",
    [
        "check -v --full",
        "check --statistics",
        "check --show-files",
        "check --fix --unsafe-fixes -v",
        "show config",
        "diagnose",
    ],
)
def test_other_outputs(paths, command):
    harmless_output(*command.split(), *paths)


@pytest.mark.parametrize(
    "command", ["convert --to json", "check --config", "check --baseline", "generate", "diagnose"]
)
def test_errors_about_a_path(tmp_path, command):
    more = [str(tmp_path)] if command.startswith("check") else []
    harmless_output(*command.split(), "missing\x1b[2J\n::stop", *more)


def test_the_head_of_a_diff(paths):
    with open(paths[0], "w") as file:
        file.write("totem {\n    version = 2\n}\n")
    assert "\\x0a::stop" in harmless_output("check", "--diff", paths[0]).partition("\n")[0]


@pytest.mark.real
def test_a_name_in_a_strangers_facts_gets_no_row_of_a_command(cli):
    conf = "/etc/nginx/nginx.conf"
    for node in ("n1", "n2"):
        facts = (FIXTURES / "demo/facts" / f"{node}.json").read_text()
        Path(f"{node}.json").write_text(facts.replace(conf, f"{conf}: rm -rf /srv; x"))
    rows = [row.strip() for row in cli("diagnose n1.json n2.json").out.splitlines()]
    assert any("rm -rf /srv" in row for row in rows)
    assert "rm -rf /srv" not in rows
