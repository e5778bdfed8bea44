"""Each rule names the version of hadoctor that introduced it."""

import json
from pathlib import Path

from hadoctor.engine.registry import all_rules
from tests.cli.here import hadoctor

ROWS = [line.split() for line in Path(__file__).with_name("since.txt").read_text().splitlines()[1:]]


def test_every_rule_is_listed_with_its_version():
    listed = {code: version for version, *codes in ROWS for code in codes}
    named = {rule.code: rule.since for rule in all_rules()}
    assert named == listed, 'give a new rule since="NEXT VERSION", and add it to since.txt'


def test_the_page_and_json_show_it(tmp_path):
    text = "totem {\n version: 2\n token: 5s\n cluster_name: <NAME>\n}\n"
    (tmp_path / "corosync.conf").write_text(text)
    report = hadoctor("check", "--format", "json", "corosync.conf", cwd=tmp_path).stdout
    since = {one["code"]: one["since"] for one in json.loads(report)["findings"]}
    for code, version in (("COR006", "0.1"), ("COR270", "0.2")):
        assert since[code] == version
        assert hadoctor("rule", code, cwd=tmp_path).stdout.endswith(f"since hadoctor {version}\n")
