"""What corosync 3.2 accepts depends on its build. The verdicts are those of `corosync -t` of 3.2.0."""

import json
from pathlib import Path

import pytest

from hadoctor.collect.inputs.snapshot import NodeSnapshot, installed_targets
from hadoctor.collect.probe import local_releases
from hadoctor.collect.probe.identity import host
from hadoctor.facts.node.identity import Identity
from hadoctor.target import DEFAULT_TARGETS, build_features

FIXTURES = Path(__file__).parents[2] / "fixtures"
TUTORIAL = FIXTURES / "tutorial/cluster-2/corosync.conf"
BUILDS = {
    "default": "enforce_encryption without_udpu pie relro bindnow",
    "unencrypted": "unencrypted without_udpu pie relro bindnow",
    "udpu": "unencrypted udpu pie relro bindnow",
    "not asked": "",
}
CONF = """totem {{
    version: 2
    cluster_name: c
    {}
}}
nodelist {{
    node {{
        name: n1
        nodeid: 1
        ring0_addr: 192.0.2.1
    }}
}}
quorum {{
    provider: corosync_votequorum
}}
"""
REJECTED_BY = {
    "transport: knet": (),
    "transport: udpu": ("default", "unencrypted"),
    "transport: udp": ("default", "unencrypted"),
    "secauth: off": ("default",),
    "crypto_cipher: none": ("default",),
    "crypto_cipher: aes256": ("unencrypted", "udpu", "not asked"),
}


def features(build):
    return build_features(f"version '3.2.0'\n\nBuilt-in features: {BUILDS[build]}\n")


def blocking(cli, arguments):
    report = json.loads(cli(f"check --format json {arguments}").out)
    return {finding["code"] for finding in report["findings"] if finding["severity"] == "error"}


@pytest.mark.parametrize("build", BUILDS)
@pytest.mark.parametrize("setting", REJECTED_BY)
def test_the_installed_build_decides(cli, write, monkeypatch, build, setting):
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED)
    monkeypatch.setattr(local_releases, "_installed", lambda: {"corosync": "3.2.0-1"})
    monkeypatch.setattr(host, "corosync_build", lambda _: features(build))
    write({"corosync.conf": CONF.format(setting)})
    assert bool(blocking(cli, "corosync.conf")) is (build in REJECTED_BY[setting])


@pytest.mark.parametrize("version", ["3.2", "3.2.0", "3.2.1", "next"])
def test_a_chosen_version_is_the_default_build(cli, version):
    assert blocking(cli, f"--target corosync={version} {TUTORIAL}") == {"TOT001"}


@pytest.mark.parametrize("setting", ["transport: udpu", "secauth: off", "crypto_cipher: none"])
def test_without_a_version_there_is_only_a_warning_that_names_3_2(cli, write, setting):
    write({"corosync.conf": CONF.format(setting)})
    assert not blocking(cli, "corosync.conf")
    assert "corosync 3.2" in cli("check corosync.conf").out


@pytest.mark.parametrize("requested", [DEFAULT_TARGETS, DEFAULT_TARGETS.with_("corosync", "3.2")])
@pytest.mark.parametrize(
    ("build", "expected"),
    [("default", (True, True)), ("unencrypted", (True, False)), ("udpu", (False, False))],
)
def test_a_node_is_checked_for_its_own_build(requested, build, expected):
    identity = Identity("n1", corosync="3.2.0", corosync_build=features(build))
    corosync = installed_targets(
        NodeSnapshot("n1", 0, {}, {Identity: identity}), requested
    ).corosync
    assert (corosync.name, corosync.lacks_udp, corosync.requires_encryption) == ("3.2", *expected)
