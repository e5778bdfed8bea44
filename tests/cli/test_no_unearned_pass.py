"""What was not checked, or was found, never looks like a pass: in no format and in no exit code."""

import json
import re
import shlex
import subprocess
import sys
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from hadoctor.report import FORMATS
from tests.cli.test_settings import CONF, put

FIXTURES = Path(__file__).parents[2] / "fixtures"
HADOCTOR = f"{sys.executable} -m hadoctor"
COUNT = {
    "brief": lambda text: len(text.splitlines()),
    "github": lambda text: len(text.splitlines()),
    "gitlab": lambda text: len(json.loads(text)),
    "json-lines": lambda text: len(text.splitlines()) - 1,
    "junit": lambda text: len(ET.fromstring(text).findall(".//failure")),
    "sarif": lambda text: len(json.loads(text)["runs"][0]["results"]),
    "prometheus": lambda text: sum(map(int, re.findall(r"\nhadoctor_rule_f.* (\d+)", text))),
    "nagios": lambda text: sum(map(int, re.findall(r"s=(\d+);", text))),
}


def all_formats(cli, command):
    formats = [name for name in FORMATS if name != "html"]
    done = cli(f"{command} {' '.join(f'--output {name}={name}.out' for name in formats)}")
    return done, {name: Path(f"{name}.out").read_text() for name in formats}


@pytest.mark.real
@pytest.mark.parametrize(
    "command",
    [
        f"check {FIXTURES}/tutorial",
        f"check {FIXTURES}/bundles/fenced-live2.json",
        f"diagnose {FIXTURES}/bundles/fenced-sos1.tar.xz {FIXTURES}/bundles/fenced-sos2.tar.xz",
    ],
    ids=["files", "saved facts", "bundles"],
)
def test_every_format_has_every_finding(cli, command):
    _, texts = all_formats(cli, command)
    expected = len(json.loads(texts["json"])["findings"])
    assert expected
    assert set(COUNT) == set(FORMATS) - {"human", "html", "json"}
    assert {name: count(texts[name]) for name, count in COUNT.items()} == dict.fromkeys(
        COUNT, expected
    )


def test_a_rule_that_is_cut_off_does_not_pass(cli):
    def resources(number):
        put(
            "c.crm",
            "".join(f"primitive r{n} IPaddr2 params ip=10.0.0.0.{n}\n" for n in range(number)),
        )

    resources(1000)
    assert cli("check c.crm --select RES005 --write-baseline b.json").code == 0
    resources(1001)
    done, texts = all_formats(cli, "check c.crm --select RES005 --baseline b.json")
    assert done.code == 3
    assert "no new problems" not in done.out
    assert "hadoctor_complete 0" in texts.pop("prometheus")
    assert [name for name, text in texts.items() if "cut off at 1,000" not in text] == []


def test_failed_resources_in_a_cib_are_mentioned(cli):
    path = FIXTURES / "nodes" / "cib-with-failures.xml"
    done = cli(f"check {path}")
    assert done.code == 0
    *_, sentence, command = done.out.splitlines()
    assert "letters (start on oak1, start on oak2)" in sentence
    assert command == f"  hadoctor diagnose {shlex.quote(str(path))}"
    assert "letters" in cli(f"check {path} --format brief").err
    put("cib.xml", path.read_text().replace('rc-code="5"', 'rc-code="0"'))
    assert "failed resource" not in cli("check cib.xml").out


def test_sarif_has_neither_placeholders_nor_rooted_references(cli, tmp_path):
    put("corosync.conf", CONF + "}\n")
    run = json.loads(cli(f"check {tmp_path} --select COR013 --format sarif").out)["runs"][0]
    (result,) = run["results"]
    assert "'}}'" in result["message"]["text"]
    place = result["locations"][0]["physicalLocation"]["artifactLocation"]
    assert place["uri"] == (tmp_path / "corosync.conf").as_uri()


@pytest.mark.parametrize(
    "arguments",
    ["check . --no-such", "check . --select XYZ", "diagnose none.tar", "diagnose --interval x"],
)
def test_a_plugin_that_cannot_run_says_unknown(cli, arguments):
    done = cli(f"{arguments} --format=nagios")
    assert done.code == 3
    assert re.fullmatch(r"HADOCTOR UNKNOWN - [^|\n]{20,}\n", done.out)


@pytest.mark.real
@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("check corosync.conf --select QUO >/dev/full 2>&1", 2),
        ("convert corosync.conf --to json >/dev/full 2>&1", 2),
        ("check missing --format brief 2>&1 | true", 3),
        ("convert missing --to json 2>&1 | true", 3),
        ("rule --all | true", 0),
        ("convert corosync.conf --to json | true", 0),
        ("generate --from corosync.conf --describe | true", 0),
    ],
)
def test_exit_code_if_the_output_fails(cli, command, code):
    put("corosync.conf", CONF)
    assert (
        subprocess.run(["bash", "-o", "pipefail", "-c", f"{HADOCTOR} {command}"]).returncode == code
    )
