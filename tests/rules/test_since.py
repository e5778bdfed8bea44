"""Each rule names the version of hadoctor that introduced it."""

import json

from hadoctor.engine.registry import all_rules
from hadoctor.rule import RELEASED
from tests.cli.here import hadoctor


def number(version):
    return tuple(map(int, version.split(".")))


def test_a_rule_is_released_or_names_a_later_version():
    released = " ".join(RELEASED.values()).split()
    assert sorted(released) == [rule.code for rule in all_rules() if rule.code in released]
    for rule in all_rules():
        if rule.code not in released:
            assert rule.since, f'{rule.code} needs since="…" with the next version'
            assert number(rule.since) > max(map(number, RELEASED))


def test_the_page_and_json_show_it(tmp_path):
    text = "totem {\n version: 2\n token: 5s\n cluster_name: <NAME>\n}\n"
    (tmp_path / "corosync.conf").write_text(text)
    report = hadoctor("check", "--format", "json", "corosync.conf", cwd=tmp_path).stdout
    since = {one["code"]: one["since"] for one in json.loads(report)["findings"]}
    for code, version in (("COR006", "0.1"), ("COR270", "0.2")):
        assert since[code] == version
        assert hadoctor("rule", code, cwd=tmp_path).stdout.endswith(f"since hadoctor {version}\n")
