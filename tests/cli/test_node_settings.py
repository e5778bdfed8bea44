"""Every command on a node finds its settings, and `plan --stop` gives no yes without the site's requests."""

import pytest

from hadoctor.engine.site_trust import trust
from hadoctor.model.pacemaker import services
from tests.differential.scheduler import simulator
from tests.distributions import FIXTURES

SETTINGS = 'rules = ["rules"]\n'
SERVICES = '[shop]\nresources = ["web"]\nrequest = ["curl", "-fsS", "http://{address}/"]\n'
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
        ({"rules/services.toml": SERVICES}, True, 0, "may be stopped"),
        ({"rules/services.toml": SERVICES.replace("ces", "ce")}, True, 3, "services not loaded"),
        ({"rules/services.toml": SERVICES}, False, 3, "requests not loaded"),
        ({}, True, 3, "no such folder"),
        ({"rules/acme001_broken.py": "("}, True, 0, "site rule not loaded"),
    ],
    ids=["loaded", "misspelt", "not trusted", "no folder", "only a rule is broken"],
)
def test_a_stop_needs_the_sites_requests(cli, write, against, files, is_trusted, code, reason):
    simulator()
    write({"hadoctor.toml": SETTINGS, "three.crm": CRM, **files})
    option = "--config hadoctor.toml" * is_trusted
    done = cli(f"plan --stop n2 --against {against} --fail-on unsafe {option}")
    assert (done.code, (done.out + done.err).count(reason)) == (code, 1), done
