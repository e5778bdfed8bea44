"""People read each decision and each repeated mistake once, and no warning about what hardly matters."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from hadoctor import defect

SETUP = "pcs cluster setup --name web n1 n2\n"
NO_FENCING = "pcs property set stonith-enabled=false\n"
NO_QUORUM = "pcs property set no-quorum-policy=ignore\n"
DEVICE = "primitive f stonith:{} params ip=10.0.1.1 username=ha {} pcmk_host_list=a\n"
GROUP = "primitive a Dummy\nprimitive b Dummy\nprimitive c Dummy\ngroup g a b\n"


def entries(out):
    """Returns the code of each entry in a report, in full or in the compact list."""
    return re.findall(
        r"(?m)(?:: (?:blocking )?|^ +\d+  )(?:error|warning|info|blocks) +(\w+) ", out
    )


def severities(cli, name, text, code):
    Path(name).write_text(text)
    report = json.loads(cli(f"check {name} --select {code} --format json").out)
    return [finding["severity"] for finding in report["findings"]]


@pytest.fixture
def repository(cli):
    Path("setup.sh").write_text(f"#!/bin/sh\n{SETUP}{NO_FENCING}{NO_QUORUM}")
    Path("README.md").write_text(f"```\n{NO_FENCING}```\n")
    Path("site.yml").write_text(f"- shell: {NO_QUORUM}")


@pytest.mark.parametrize("option", ["", "--full", "--count all"])
def test_fencing_is_off_once_in_a_repository(cli, repository, option):
    out = cli(f"check . --select FEN001,FEN027,QUO005,PCM010 {option}").out
    assert entries(out) == ["FEN027"]
    assert "README.md:2 (FEN001)" in out
    assert "site.yml:1 (PCM010)" in out
    assert re.findall(r"(\d+) (?:error|warning)", out) == ["1"]


@pytest.mark.parametrize("code", ["FEN001", "FEN027", "QUO005", "PCM010"])
def test_each_folded_rule_works_alone_and_stays_in_json(cli, repository, code):
    assert entries(cli(f"check setup.sh --select {code}").out) == [code]
    report = json.loads(cli("check setup.sh --format json").out)
    assert code in {finding["code"] for finding in report["findings"]}


def test_ignoring_quorum_is_a_decision_of_its_own(cli, repository):
    Path("setup.sh").unlink()
    assert sorted(entries(cli("check . --select FEN001,PCM010").out)) == ["FEN001", "PCM010"]


def test_a_finding_that_fails_is_not_hidden_under_one_that_does_not(cli, repository):
    Path("cluster.crm").write_text("property stonith-enabled=false\n")
    done = cli("check . --select FEN001")
    assert done.code == 1
    assert re.search(r"cluster.crm:1:\d+: warning FEN001", done.out)


@pytest.mark.parametrize(("in_guide", "count"), [("web", 1), ("mail", 2)])
def test_a_guide_with_a_command_of_a_script(cli, in_guide, count):
    command = "crm configure primitive {} apache\n"
    Path("setup.sh").write_text("#!/bin/sh\n" + command.format("web") + command.format("shop"))
    Path("README.md").write_text(f"```\n{command.format(in_guide)}```\n")
    assert entries(cli("check . --select OPS001 --full").out) == ["OPS001"] * count


@pytest.mark.parametrize(("word", "count"), [("sequentical", 1), ("sequentiel", 2)])
def test_a_misspelt_word_is_one_finding(cli, word, count):
    order = "pcs constraint order set {} {}=false\n"
    Path("setup.sh").write_text(order.format("a b", "sequentical") + order.format("c d", word))
    out = cli("check setup.sh --select PCM022 --full").out
    assert entries(out) == ["PCM022"] * count
    assert "lines 1 and 2" in out.splitlines()[0]


@pytest.mark.parametrize(
    ("options", "expected"),
    [("", ["info"]), ("--encryption 0", ["warning"]), ("--encryption 1", [])],
)
def test_the_default_of_pcs(cli, options, expected):
    assert severities(cli, "setup.sh", f"{SETUP.strip()} {options}\n", "SEC001") == expected


@pytest.mark.parametrize(
    ("password", "expected"),
    [
        ('"**** "', []),
        ("xxxxxx", []),
        ("Passw0rd", ["info"]),
        ("changeme", ["info"]),
        ("Tz4***kq", ["warning"]),
        ("secret-Tz4kq9", ["warning"]),
    ],
)
def test_passwords_for_a_demonstration(cli, password, expected):
    subprocess.run(["git", "init", "--quiet"], check=True)
    text = DEVICE.format("fence_ipmilan", f"password={password}")
    assert severities(cli, "cluster.crm", text, "SEC015") == expected


@pytest.mark.parametrize(
    ("agent", "action", "expected"),
    [
        ("fence_compute", "off", []),
        ("fence_compute", "status", ["error"]),
        ("fence_ipmilan", "off", ["warning"]),
    ],
)
def test_the_action_of_fence_compute(cli, agent, action, expected):
    text = DEVICE.format(agent, f"action={action}")
    assert severities(cli, "cluster.crm", text, "FEN039") == expected


@pytest.mark.parametrize(
    ("constraints", "expected"),
    [
        ("colocation x inf: a b\n", ["info"]),
        ("colocation x inf: a c\ncolocation y inf: c b\n", ["warning"]),
        ("order x b a\n", ["error"]),
    ],
)
def test_a_circle_within_a_group(cli, constraints, expected):
    assert severities(cli, "cluster.crm", GROUP + constraints, "CON005") == expected


def test_a_baseline_still_hides_a_finding_that_has_become_minor(cli, monkeypatch):
    Path("setup.sh").write_text(SETUP)
    with monkeypatch.context() as patch:
        patch.setattr("hadoctor.engine.run.Minor", defect.Drift)
        assert cli("check setup.sh --select SEC001").code == 1
        cli("check setup.sh --write-baseline known.json")
    done = cli("check setup.sh --baseline known.json --fail-on info")
    assert (done.code, "gone" in done.out) == (0, False)
