"""The output of `pcs config` in all its formats, and as people paste it."""

from __future__ import annotations

import random
import re
import textwrap
from functools import cache
from pathlib import Path

import pytest

from hadoctor import check_text
from hadoctor.collect.inputs.notations import recognise
from hadoctor.util.secrets import mask_secrets
from tests.generated import rounds
from tests.pcs.printed import findings, model, read, statements

FOLDER = Path(__file__).parents[2] / "fixtures/pcs-config"
CIB = (FOLDER / "shop.xml").read_text()
OUTPUTS = {one: (FOLDER / f"shop-{one}.txt").read_text() for one in ("0.9", "0.10", "0.11", "0.12")}
each_release = pytest.mark.parametrize("release", OUTPUTS)
VIP = """\
Resource: vip (class=ocf provider=heartbeat type=IPaddr2)
  Attributes: vip-instance_attributes
    cidr_netmsk=24
    ip=10.0.0.9
  Operations:
    monitor: vip-monitor
      interval=10s timeout=20s
"""


@cache
def real_findings():
    return findings(CIB, "cib.xml")


def skipped(text):
    return [one.at.text for one in read(text)[0].not_understood]


@each_release
def test_same_model_and_findings(release):
    text, cib, new = OUTPUTS[release], CIB, release == "0.12"
    if release in ("0.9", "0.10"):
        cib = re.sub(r"(?s)<utilization.*?</utilization>", "", cib)
    if release == "0.9":
        cib = re.sub(r"(?s)<tags>.*</tags>", "", cib)
    assert statements(model(text), new_wording=new) == statements(cib, new_wording=new)
    ours, real = findings(text), real_findings()
    assert not ours - real
    assert new or set(real - ours) <= {"RES019"}  # 0.11 prints the role Master as Promoted.
    assert read(text)[1].is_complete != new  # 0.12 does not show the order within a set.


def _rows(change):
    return lambda text: "".join(f"{change(row)}\n" for row in text.splitlines())


def _on_a_terminal(row):
    indent = " " * (len(row) - len(row.lstrip()) + 4)
    return "\n".join(textwrap.wrap(row, 64, subsequent_indent=indent))


PASTES = {
    "indented": _rows(lambda row: f"    {row}"),
    "first line not indented": lambda text: textwrap.indent(text, "    ").lstrip(),
    "tab in front": _rows(lambda row: f"\t{row}"),
    "CRLF": _rows(lambda row: f"{row}\r"),
    "blank lines": _rows(lambda row: f"{row}\n"),
    "no-break spaces": _rows(lambda row: row.replace("  ", "\xa0 ")),
    "padded": _rows(lambda row: row.ljust(150)),
    "wrapped by pcs": _rows(_on_a_terminal),
    "wrapped by a mail program": _rows(
        lambda row: "\n".join(
            textwrap.wrap(row, 72, break_on_hyphens=False, break_long_words=False)
        )
    ),
    "cut by a terminal": _rows(lambda row: "\n".join(re.findall(".{1,80}", row))),
    "prompts": lambda text: f"node1:~ # uptime\n 3 days\n[me@node1 ~]$ sudo pcs config\n{text}$ \n",
    "twice": lambda text: f"{text.replace('interval=10s', 'interval=5s')}# pcs config\n{text}",
    "and a part": lambda text: f"{text}# pcs resource config vip\n{VIP}",
}


@pytest.mark.sweep
@pytest.mark.parametrize("paste", PASTES)
@pytest.mark.parametrize("release", OUTPUTS)
def test_pasting_changes_nothing(release, paste):
    text = PASTES[paste](OUTPUTS[release])
    assert recognise("paste", text.encode()).kind == "pcs-config"
    assert skipped(text) == skipped(OUTPUTS[release]) or release == "0.12"
    assert model(text) == model(OUTPUTS[release])


@each_release
def test_lost_indentation(release):
    text = _rows(str.strip)(OUTPUTS[release])
    pacemaker = read(text)[1]
    assert set(pacemaker.resources) == set(read(OUTPUTS[release])[1].resources)
    members = [one.id for one in pacemaker.resources["shop"].primitives()]
    assert members == (["data"] if release in ("0.9", "0.10") else ["data", "vip", "web"])
    assert not findings(text) - real_findings()


@pytest.mark.sweep
@each_release
def test_an_excerpt_has_no_findings_of_its_own(release):
    rows, chance = OUTPUTS[release].splitlines(keepends=True), random.Random(release)
    for cut in chance.sample(range(8, len(rows) - 25), 8):
        for text in ("".join(rows[:cut]), "".join(rows[cut:])):
            assert read(text)[1].is_partial
            assert not findings(text) - real_findings(), text


def test_a_finding_has_its_place_and_no_edit():
    (one,) = check_text(f"[root@node1 ~]# pcs resource config vip\n{VIP}").findings
    assert (one.finding.at.line, one.finding.at.text) == (4, "cidr_netmsk")
    assert not one.finding.fix.edits


def test_a_comment_suppresses_findings_in_what_follows():
    (code,) = findings(VIP)
    for before in ("Resource:", "  Attributes:", "    cidr"):
        assert not findings(VIP.replace(before, f"# hadoctor: ignore[{code}]\n{before}"))
    assert findings(VIP.replace("  Operations", f"# hadoctor: ignore[{code}]\n  Operations"))[code]


def test_what_is_not_understood_is_listed():
    text = OUTPUTS["0.11"].replace("Stonith Devices:", "[...]\nStonith Devices:")
    assert skipped(text) == ["[...]"]
    assert not read(text)[1].is_fully_parsed


def test_a_value_with_blanks_but_no_quotes():
    head = " Resource: a (class=ocf provider=heartbeat type=anything)\n  Attributes: "
    end = "\n  Operations: monitor interval=10s (a-monitor)\n"
    assert (
        read(f"{head}user=x options=-v -d{end}")[1].resources["a"].param("options").value == "-v -d"
    )
    unclear = f"{head}options=-v -o debug=1 user=x{end}"
    assert skipped(unclear) == ["-o"]
    assert read(unclear)[1].resources["a"].param("debug") is None


def test_defaults_are_not_taken_for_settings():
    new = "Cluster Properties: cib-bootstrap-options\n  a=1\n  stonith-action=reboot (default)\n"
    assert [one.name for one in read(new)[1].properties.all] == ["a"]
    old = "Cluster Properties:\n election-timeout: 2min\n node-health-yellow: 0\n pe-warn-series-max: 9\n"
    assert not read(old)[1].properties.all


def test_the_command_tells_which_defaults_these_are():
    text = (
        "# pcs resource defaults\nresource-stickiness: 9\n# pcs resource op defaults\ntimeout=9s\n"
    )
    assert recognise("paste", text.encode()).kind == "pcs-config"
    found = read(text)[1].configuration
    names = [
        found.first(tag).children[0].children[0].get("name")
        for tag in ("rsc_defaults", "op_defaults")
    ]
    assert names == ["resource-stickiness", "timeout"]


def test_the_formats_of_the_latest_releases():
    text = """\
Node: node1
  Attributes: nodes-1
    site=east
Alert: notify
  Path: /bin/notify
  Recipients:
    Recipient: to-log
      Value: /var/log/alerts
  Receives:
    fencing
    attributes: 'standby'
Location Constraints:
  Resource: web
    Avoids:
      node 'node1' with score INFINITY
"""
    file, pacemaker, _ = read(text)
    assert not file.not_understood
    assert pacemaker.nodes[0].attributes.get("site").value == "east"
    assert pacemaker.find("to-log").get("value") == "/var/log/alerts"
    assert [one.tag for one in pacemaker.find("notify").first("select").children] == [
        "select_fencing",
        "select_attributes",
    ]
    assert pacemaker.locations[0].element.get("score") == "-INFINITY"


def test_the_content_counts_more_than_the_name():
    assert (
        recognise("constraints.crm", b"Location Constraints:\n  Resource: a\n").kind == "pcs-config"
    )


def test_a_session_that_changes_the_cluster_is_read_as_commands():
    text = (
        f"# pcs resource config\n{VIP}[root@node1 ~]# pcs resource create a ocf:heartbeat:Dummy\n"
    )
    assert recognise("paste", text.encode()).kind == "pcs"


@pytest.mark.parametrize(
    ("release", "paste"),
    [
        *((release, str) for release in OUTPUTS),
        ("0.9", lambda text: text.replace('"', "")),
        ("0.12", PASTES["wrapped by pcs"]),
    ],
)
def test_passwords_are_masked(release, paste):
    text = paste(OUTPUTS[release].replace("Plugh7secret", "Plugh7secret" * 6 + "Fnord"))
    said = [repr(one.finding.message) + one.finding.why for one in check_text(text).findings]
    assert not re.search(
        "Tr0ub4dor|Xyzzy9|Plugh|Fnord", mask_secrets(text.encode()).decode() + str(said)
    )


def test_damaged_outputs_never_crash():
    chance = random.Random(30)
    rows = [row for text in OUTPUTS.values() for row in text.splitlines()]
    for number in range(rounds(50)):
        start = chance.randrange(len(rows))
        some = rows[start : start + 40]
        for _ in range(6):
            at = chance.randrange(len(some))
            row, cut = some[at], chance.randrange(len(some[at]) + 1)
            noise = chance.choice("()\"'=: \n\t\x01\xa0é#")
            changed = (row[:cut], row[cut:], row[:cut] + noise + row[cut:], chance.choice(rows))
            some[at] = chance.choice(changed)
        text = "\n".join(some)
        for one in read(text)[1].elements:
            assert 0 <= one.start <= one.end <= len(text.encode()), text
        if number % 5 == 0:
            assert not check_text(f"{VIP}{text}").broken, text
