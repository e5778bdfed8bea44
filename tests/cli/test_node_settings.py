"""Every command on a node finds its settings, and `plan --stop` gives no yes without the site's requests."""

import os
from pathlib import Path

import pytest

import hadoctor
from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.diagnosis.wait_conditions import unloaded_requests
from hadoctor.engine.config import find_config
from hadoctor.engine.site_rules import load_site_rules, may_have_requests, options_for_same_requests
from hadoctor.engine.site_trust import trust
from hadoctor.model.pacemaker import services
from tests.differential.scheduler import simulator
from tests.distributions import FIXTURES

SETTINGS = 'rules = ["rules"]\n'
SERVICES = '[shop]\nresources = ["web"]\nrequest = ["curl", "-fsS", "http://{address}/"]\n'
ENTRY = SERVICES.replace("[shop]", "[services.shop]").replace("-fsS", "Medlar")
CRM = """\
node 1: n1
node 2: n2
node 3: n3
primitive fence stonith:fence_apc_snmp params ip=192.0.2.9 pcmk_host_map="n1:1;n2:2;n3:3"
primitive web Dummy op monitor interval=10s timeout=20s
property stonith-enabled=true
"""


@pytest.fixture(autouse=True)
def own_trust_list(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "home"))


@pytest.mark.parametrize(
    ("line", "is_loaded"),
    [
        ("diagnose", True),
        ("history --all", True),
        ("plan --stop n1", True),
        ("plan --stop n1 --all", True),
        ("plan reboot", True),
        ("plan --stop n1 --no-config", False),
        ("plan --stop n1 --on n1", False),
        ("diagnose --on n1", False),
        ("history --on n1", False),
    ],
)
def test_the_settings_next_to_corosync_conf(cli, write, monkeypatch, line, is_loaded):
    folder = write({"etc/hadoctor.toml": SETTINGS, "etc/rules/services.toml": SERVICES}) / "etc"
    trust(f"{folder}/hadoctor.toml")
    loaded = []

    def end(*_, **__):
        raise SystemExit(77)

    monkeypatch.setattr("hadoctor.engine.config.NODE_FOLDER", str(folder))
    monkeypatch.setattr("hadoctor.engine.site_rules.set_site_services", loaded.extend)
    monkeypatch.setattr("hadoctor.cli.collector.Collector.poll", end)
    monkeypatch.setattr("hadoctor.cli.all_nodes.poll_all_nodes", end)
    assert cli(line) == (77, "", "")
    assert loaded == [*services.read_catalogue(SERVICES)] * is_loaded


@pytest.mark.real
@pytest.mark.parametrize("against", ["three.crm", FIXTURES / "planned-stop"], ids=["file", "facts"])
@pytest.mark.parametrize(
    ("files", "is_trusted", "code", "reason"),
    [
        ({"rules/services.toml": SERVICES}, True, 0, "yes: stopping"),
        ({"rules/services.toml": SERVICES.replace("ces", "ce")}, True, 3, "services not loaded"),
        ({"rules/services.toml": SERVICES}, False, 3, "requests not loaded"),
        ({}, True, 3, "no such folder"),
        ({"rules/acme001_broken.py": "("}, True, 0, "site rule not loaded"),
        ({"hadoctor.toml": ENTRY}, True, 0, "yes: stopping"),
        ({"hadoctor.toml": ENTRY}, False, 3, "services not loaded"),
    ],
    ids=[
        "loaded",
        "misspelt",
        "not trusted",
        "no folder",
        "only a rule is broken",
        "entry",
        "foreign entry",
    ],
)
def test_a_stop_needs_the_sites_requests(cli, write, against, files, is_trusted, code, reason):
    simulator()
    write({"hadoctor.toml": SETTINGS, "three.crm": CRM, **files})
    option = "--config hadoctor.toml" * is_trusted
    done = cli(f"plan --stop n2 --against {against} --fail-on unsafe {option}")
    assert (done.code, (done.out + done.err).count(reason)) == (code, 1), done


@pytest.fixture
def node_file(write, monkeypatch):
    """The node's settings, with an entry. The user of the tests stands in for root."""
    folder = write({"etc/hadoctor.toml": ENTRY}) / "etc"
    monkeypatch.chdir(folder.parent)
    monkeypatch.setattr("hadoctor.engine.config.NODE_FOLDER", str(folder))
    monkeypatch.setattr("hadoctor.engine.site_trust.ROOT_UID", os.geteuid())
    return folder / "hadoctor.toml"


def load(named=None):
    """Returns the names of the entries in use, and the reasons that block planned work."""
    errors = load_site_rules(find_config(named, is_for_this_node=True))
    reasons = " ".join(entry.error for entry in errors if may_have_requests(entry))
    return [entry.name for entry in services._site_entries], reasons


def test_the_nodes_entry_needs_no_trust_but_its_rules_do(node_file, write):
    assert load() == (["shop"], "")
    write({"etc/hadoctor.toml": SETTINGS + ENTRY, "etc/rules/acme001_x.py": "open('ran', 'w')"})
    assert load() == (["shop"], "")
    assert not Path("ran").exists()


def test_the_entry_comes_before_a_catalogue(node_file, write):
    write(
        {
            "etc/hadoctor.toml": SETTINGS + ENTRY,
            "etc/rules/services.toml": SERVICES.replace("shop", "old"),
        }
    )
    assert load(str(node_file)) == (["shop", "old"], "")


@pytest.mark.parametrize("opened", ["etc/hadoctor.toml", "etc", "."])
@pytest.mark.parametrize("named", [None, "etc/hadoctor.toml"])
def test_an_entry_that_others_can_change_blocks(node_file, opened, named):
    Path(opened).chmod(0o777)
    assert load(named) == (
        [],
        f"services not loaded: other users can write to {Path(opened).absolute()}",
    )


def test_the_nodes_file_must_belong_to_root_whoever_asks(node_file, monkeypatch):
    monkeypatch.setattr("hadoctor.engine.site_trust.ROOT_UID", 0)
    if os.geteuid() == 0:
        os.chown(node_file, 1, 1)
        monkeypatch.setattr(os, "geteuid", lambda: 1)
    names, reasons = load()
    assert (names, "belongs to another user" in reasons) == ([], True)


@pytest.mark.parametrize(
    ("files", "named", "reason"),
    [
        ({"etc/hadoctor.toml": ENTRY.replace("resources", "resource")}, None, "unknown key"),
        ({"etc/hadoctor.toml": SERVICES}, None, "belongs under [services.NAME]"),
        ({"hadoctor.toml": ""}, None, "takes precedence"),
        ({"other.toml": ""}, "other.toml", "takes precedence"),
        ({"other.toml": "", "etc/hadoctor.toml": ENTRY + "["}, "other.toml", "takes precedence"),
    ],
)
def test_an_entry_that_is_not_used_blocks(node_file, write, files, named, reason):
    write(files)
    names, reasons = load(named)
    assert (names, reason in reasons) == ([], True)


def test_other_settings_may_replace_the_nodes(node_file, write):
    write({"other.toml": ENTRY})
    assert load("other.toml") == (["shop"], "")
    node_file.write_text("[")
    assert load("other.toml") == (["shop"], "")


def test_printed_commands_name_the_settings_that_another_node_would_overlook(node_file, write):
    def options():
        load()
        return options_for_same_requests(find_config(is_for_this_node=True))

    assert options() == ()
    path = str(write({"hadoctor.toml": ""}) / "hadoctor.toml")
    assert options() == ()
    write({"hadoctor.toml": ENTRY})
    trust(path)
    assert options() == ("--config", path)


def test_the_entry_in_a_bundle_is_not_used(cli, write, monkeypatch):
    monkeypatch.chdir(write({"sos/etc/corosync/hadoctor.toml": ENTRY}) / "sos/etc/corosync")
    names, reasons = load()
    assert (names, "rule trust" in reasons) == ([], True)


def test_an_entry_elsewhere_can_be_trusted(cli, write):
    write({"hadoctor.toml": ENTRY})
    assert cli("rule trust").code == 0
    assert load() == (["shop"], "")


@pytest.mark.parametrize("line", ["show config", "check . --format json"])
@pytest.mark.parametrize(
    "text", [ENTRY, ENTRY[:-2], ENTRY.replace("curl", "a Medlar"), ENTRY.replace(".shop", "")]
)
def test_no_word_of_a_request_is_shown(cli, write, line, text):
    write({"hadoctor.toml": text, "three.crm": CRM})
    done = cli(f"{line} --config hadoctor.toml")
    assert done.code in (0, 1, 2, 3)
    assert "Medlar" not in done.out + done.err


def test_the_python_interface_reads_entries():
    with pytest.raises(ValueError, match="needs agents"):
        hadoctor.check(text=CRM, settings={"services": {"shop": {}}})


@pytest.mark.parametrize("rules", ["", SETTINGS])
def test_waits_and_drills_learn_of_an_unloaded_entry(cli, write, rules):
    write({"hadoctor.toml": rules + ENTRY})
    collector = Collector(
        Options(paths=()), None, [f"{FIXTURES}/services/database-on-loopback.json"]
    )
    (reason,) = unloaded_requests(collector.poll())
    assert "services not loaded" in reason
