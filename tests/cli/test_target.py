"""Which release an input is checked against, and what the report says about it."""

import json
import shutil
import subprocess

import pytest

import hadoctor
from hadoctor.cli.check import run_check
from hadoctor.cli.options import Options
from hadoctor.cli.targets import targets_for_files
from hadoctor.collect.inputs.snapshot import NodeSnapshot, installed_targets
from hadoctor.collect.probe import local_releases
from hadoctor.facts.node.identity import Identity
from hadoctor.report.summary import describe_targets
from hadoctor.target import DEFAULT_TARGETS
from tests.required import require

STATUS = """Package: corosync
Status: install ok installed
Version: 1:3.1.9-2

Package: corosync-qdevice
Status: install ok installed
Version: 3.0.3-2

Package: crmsh
Status: deinstall ok config-files
Version: 5.0.0~rc1-1

Package: pacemaker-common
Status: hold ok installed
Version: 3.0.0-2

"""
TWO_RULES = "primitive d Dummy\nlocation l d rule 100: #uname eq n1 rule -inf: not_defined x\n"


def cib(schema="3.9", features="", version=""):
    pair = f'<nvpair id="v" name="dc-version" value="{version}"/>' if version else ""
    features = features and f' crm_feature_set="{features}"'
    return (
        f'<cib validate-with="pacemaker-{schema}"{features}><configuration><crm_config>'
        f'<cluster_property_set id="o">{pair}</cluster_property_set></crm_config>'
        "<nodes/><resources/><constraints/></configuration></cib>"
    )


def errors(report):
    return {one.code for one in report.findings if one.severity.word == "error"}


@pytest.fixture
def check(tmp_path, monkeypatch, capsys):
    """Runs `hadoctor check` on a machine with the packages in STATUS."""
    (tmp_path / "status").write_text(STATUS)
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED)
    monkeypatch.setattr(local_releases, "DPKG_STATUS", str(tmp_path / "status"))
    monkeypatch.setattr(local_releases, "BINARIES", (str(tmp_path),))
    monkeypatch.setattr("gc.freeze", lambda: None)
    monkeypatch.setattr("gc.set_threshold", lambda *_: None)

    def run(text, **options):
        (tmp_path / "input").write_text(text)
        with pytest.raises(SystemExit):
            run_check(Options((str(tmp_path / "input"),), no_config=True, **options))
        return " ".join(capsys.readouterr().out.split())

    return run


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (cib("4.0", "3.20.0", "3.0.0-3.0.0"), "the CIB's Pacemaker 3.0.0"),
        (cib("3.7", "3.13.0", "2.1.2-4.el8-ada5c3b36e2"), "the CIB's Pacemaker 2.1.2"),
        (cib("3.5", "3.6.1", "2.0.5-ba59be7122"), "the CIB's Pacemaker 2.0.5"),
        (cib("3.9", "3.20.1"), "the CIB's Pacemaker 3.0.1"),
        (cib("4.0", "3.20.5", "3.0.3"), "the CIB's Pacemaker 3.0.3"),
        (cib("4.0"), "the CIB's Pacemaker 3.0"),
        (cib("3.10"), "the CIB's Pacemaker 2.1.8"),
        (cib("3.0"), "default Pacemaker 2.1"),
        (cib(features="x", version="9" * 5000), "default Pacemaker 2.1"),
        (
            cib("4.1", "3.21.0", "3.1.0"),
            "the CIB's Pacemaker 3.1.0; unknown Pacemaker 3.1.0 treated as 3.0.3",
        ),
        (
            'property x: \\\n\tdc-version="3.0.1+2025"\n',
            "the CIB's Pacemaker 3.0.1; default crmsh 5",
        ),
        ("# dc-version=3.0.1\nproperty a=b\n", "default Pacemaker 2.1, crmsh 4.4"),
    ],
    ids=lambda text: text[:40],
)
def test_a_configuration_names_its_release(text, said):
    report = hadoctor.check(text=text)
    assert describe_targets(report) == said
    assert not errors(report)


@pytest.mark.parametrize(("pcs", "known"), [("0.12.1", True), ("0.12.3", True), ("0.12.4", False)])
def test_the_newest_known_pcs(pcs, known):
    report = hadoctor.check(text="pcs cluster node rename-cib a b\n", pcs=pcs)
    assert ("unknown pcs" not in describe_targets(report)) == known
    assert not errors(report)


@pytest.mark.parametrize(
    ("text", "older", "newer", "code"),
    [
        ("property fencing-enabled=true\n", "3.0.1", "3.0.2", "PCM021"),
        ("property fencing-enabled=true dc-version=3.0.2\n", "3.0.0", "3.0", "PCM021"),
        (cib("3.10"), "2.1.7", "2.1.8", "PCM008"),
        (cib("4.0", "3.20.5"), "3.0.0", "3.0.2", "PCM009"),
    ],
)
def test_minor_releases_differ(text, older, newer, code):
    assert code in errors(hadoctor.check(text=text, pacemaker=older))
    assert code not in errors(hadoctor.check(text=text, pacemaker=newer))


@pytest.mark.parametrize("text", ["", "3", "1.1", "2.7", "3.0.x", "3.0.1.1", "03.0", "3.0-1"])
def test_what_cannot_be_chosen(text):
    with pytest.raises(KeyError):
        DEFAULT_TARGETS.with_("pacemaker", text)


def test_the_order_of_precedence(check):
    said = check(TWO_RULES)
    assert "PCM022" in said
    assert "installed Pacemaker 3.0.0; default crmsh 4.4" in said
    assert "(target: the CIB's Pacemaker 2.1.7)" in check(cib(version="2.1.7"))
    assert "target: Pacemaker 2.1.9)" in check(cib(version="2.1.7"), target=("pacemaker=2.1.9",))


def test_the_json_report(check):
    tool = json.loads(check("totem {\n}\n", format="json"))["tool"]
    assert tool["target"]["corosync"] == "3.1"
    assert tool["releases"] == [
        {"program": "corosync", "release": "3.1.9", "origin": "installed", "treated_as": None}
    ]


def test_a_saved_node_keeps_the_releases_that_were_not_chosen():
    identity = Identity("n1")._replace(corosync="3.0.4", pacemaker="2.1.2")
    given = DEFAULT_TARGETS.with_("pacemaker", "3.0").with_found({"crmsh": "5.0.0"}, "installed")
    found = installed_targets(NodeSnapshot("n1", 0.0, {}, {Identity: identity}), given)
    assert [one.words for one in found] == ["3.0.4", "3.0", "4.4", "0.11"]


@pytest.mark.real
@pytest.mark.parametrize("status", [local_releases.DPKG_STATUS, "/nonexistent"])
def test_the_installed_release_is_that_of_the_real_program(status, monkeypatch):
    require(None if shutil.which("/usr/sbin/corosync") else "corosync is not installed")
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED)
    monkeypatch.setattr(local_releases, "DPKG_STATUS", status)
    said = subprocess.check_output(["/usr/sbin/corosync", "-v"], text=True)
    assert f"'{targets_for_files(()).corosync.words}'" in said
