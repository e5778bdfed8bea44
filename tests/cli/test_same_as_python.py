"""`hadoctor check` and `hadoctor.check()` give the same result."""

import io
import json
from pathlib import Path

import pytest

import hadoctor
from hadoctor.report import renderer

FIXTURES = Path(__file__).parents[2] / "fixtures"
CONF = "# hadoctor: ignore[TOT006] unused\ntotem {\n version: 2\n tokn: 5s\n}\n"
FILES = {
    "site/corosync.conf": CONF,
    "site/corosync.conf.bak": CONF,
    "site/corosync.conf.j2": CONF.replace("5s", "{{ token }}"),
    "site/guide.md": "```sh\npcs property set stonith-enable=false\n```\n",
    "site/setup.sh": "#!/bin/sh\npcs resource create ip ocf:heartbeat:IPaddr2 ipp=10.0.0.9\n",
}
# Only the command looks up the installed releases, so all are chosen.
RELEASES = {"corosync": "3.1", "pacemaker": "2.1", "crmsh": "4.6", "pcs": "0.11"}
COMMAND = "check --no-config --format json " + " ".join(
    f"--target {program}={release}" for program, release in RELEASES.items()
)


def from_python(paths=(), settings=None, **arguments):
    report = hadoctor.check(paths, settings={"target": RELEASES, **(settings or {})}, **arguments)
    stream = io.StringIO()
    renderer("json")(report, stream)
    return json.loads(stream.getvalue())


@pytest.mark.parametrize(
    ("paths", "options", "settings"),
    [
        (["site"], "", {}),
        (["site"], "--count all", {"count": ["all"]}),
        (["site"], "--ignore COR --profile strict", {"ignore": ["COR"], "profile": "strict"}),
        (["site"], "--unfixable COR", {"unfixable": ["COR"]}),
        (["site/corosync.conf.j2"], "", {}),
        (["site/guide.md", "site/setup.sh", "missing"], "", {}),
        ([FIXTURES / "upgrade/sles15"], "", {}),
        ([FIXTURES / "nodes/cib-with-failures.xml"], "", {}),
    ],
)
def test_files_and_folders(cli, write, paths, options, settings):
    write(FILES)
    paths = list(map(str, paths))
    printed = json.loads(cli(f"{COMMAND} {options} {' '.join(paths)}").out)
    assert printed["findings"]
    assert from_python(paths, settings) == printed


def test_a_baseline(cli, write):
    write(FILES)
    cli(f"{COMMAND} site --select COR --write-baseline known.json")
    printed = json.loads(cli(f"{COMMAND} site --baseline known.json").out)
    assert printed["findings"]
    assert printed["baseline"]["hidden"]
    assert from_python("site", {"baseline": "known.json"}) == printed


def test_a_text(cli, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(CONF.encode())))
    printed = json.loads(cli(f"{COMMAND} - --stdin-name n1/corosync.conf").out)
    assert printed["findings"]
    assert from_python(text=CONF, name="n1/corosync.conf") == printed
