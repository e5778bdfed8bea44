"""Diagnoses and plans for constructed nodes of RHEL, SLES, Ubuntu and Proxmox VE."""

from __future__ import annotations

import ast
import re

import pytest

from hadoctor.collect.inputs.companions import SETTINGS_FOLDERS
from hadoctor.collect.probe.host.package_upgrades import ZYPPER_LOCKS, upgrades
from hadoctor.collect.probe.identity.host import identity
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF as SHARED
from hadoctor.model import distributions
from hadoctor.model.firewall import iptables
from hadoctor.model.firewall.accept_rules import blocking_chains
from hadoctor.repair.observe.cluster_context import distribution_lines

from .distributions import Constructed
from .model.firewall.recorded import KNET
from .repair.planning import diagnosed
from .test_architecture import FILES, PACKAGE, RULE_FILES, nodes_of, tree_of

CONF = Constructed("proxmox").read(LOCAL_CONF).decode()
FOR_PACEMAKER = re.compile(
    r"pacemaker|\bcrm_|(?<!-)\bcrm |\bpcs |stonith|cibadmin|set two_node", re.I
)


def told(*node, **changes):
    """The codes of the findings, and all that they and the plan say."""
    looked, plan = diagnosed(Constructed(*node, **changes))
    assert not looked.report.broken
    findings = [one.finding for one in looked.report.findings]
    lines = [f"{one.message} {one.why} {one.fix and one.fix.title}" for one in findings]
    lines += [f"{one.title} {one.risk} {one.steps}" for one in plan.repairs]
    lines += [line for one in plan.procedures for line in (one.title, one.why, *one.lines)]
    return {one.code for one in looked.report.findings}, "\n".join(lines)


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "wanted", "foreign"),
    [
        (
            "rhel",
            ["dnf install chrony", "--now chronyd", "/etc/dnf/automatic.conf", "pcs node standby"],
            "apt-get|zypper|crm node|/etc/default",
        ),
        (
            "sles",
            [
                "zypper install chrony",
                "--now chronyd",
                "zypper addlock",
                "crm_standby --node n1 --update on",
            ],
            "apt-get|dnf|pcs node|/etc/default",
        ),
        (
            "ubuntu",
            ["apt-get install chrony", "--now chrony\n", "Package-Blacklist"],
            "dnf|zypper|crm node|/etc/sysconfig",
        ),
    ],
)
def test_a_healthy_node_without_chrony_and_with_automatic_updates(name, wanted, foreign) -> None:
    codes, text = told(name)
    assert [one for one in wanted if one not in text] == []
    assert re.findall(foreign, text) == []
    assert [code for code in codes if code.startswith(("RUN", "FW"))] == []


@pytest.mark.real
@pytest.mark.parametrize(
    ("name", "folder"), [("rhel", "sysconfig"), ("sles", "sysconfig"), ("ubuntu", "default")]
)
def test_the_settings_of_corosync_are_judged(name, folder) -> None:
    codes, _ = told(name, files={f"/etc/{folder}/corosync": "START=no\n"})
    assert "SYS001" in codes


@pytest.mark.real
def test_suse_maintains_corosync_2() -> None:
    assert "SYS004" not in told("sles")[0]
    assert "SYS004" in told("sles", files={"/etc/os-release": "ID=sles\nVERSION_ID=12.5\n"})[0]


@pytest.mark.real
def test_corosync_2_already_uses_its_key_with_udpu() -> None:
    _, text = told("sles")
    assert "-    expected_votes: 3" in text
    assert "corosync-keygen" not in text


@pytest.mark.real
def test_automatic_updates_of_suse() -> None:
    off = {"/etc/sysconfig/automatic_online_update": 'AOU_ENABLE_CRONJOB="false"'}
    assert upgrades(Constructed("sles", files=off)).program == ""
    assert upgrades(Constructed("sles", absent=["/etc/cron"])).program == ""
    assert "REBOOT_CMD=none" in told("sles", files=off, units={"os-update.timer": "enabled"})[1]


@pytest.mark.parametrize(
    ("locks", "excluded"),
    [
        ("type: package\nmatch_type: glob\nsolvable_name: corosync*\n", ("corosync",)),
        ("match_type: glob\nsolvable_name: coro\n\nsolvable_name: pace\n", ("pacemaker",)),
        ("match_type: regex\nsolvable_name: ^(coro|pace)\n", ("corosync", "pacemaker")),
        ("match_type: regex\nsolvable_name: (\n", ()),
        ("type: patch\nsolvable_name: corosync\n", ()),
    ],
)
def test_locks_of_zypper(locks, excluded) -> None:
    assert upgrades(Constructed("sles", files={ZYPPER_LOCKS: locks})).excluded == excluded


def test_the_timer_of_dnf_that_always_installs() -> None:
    assert not upgrades(Constructed("rhel", absent=["/etc/dnf"])).program
    both = {"dnf-automatic-install.timer": "enabled"}
    assert upgrades(Constructed("rhel", absent=["/etc/dnf"], units=both)).program


def test_derivatives_and_unknown_distributions() -> None:
    derived = identity(Constructed("rhel", files={"/etc/os-release": 'ID=x\nID_LIKE="y rhel"\n'}))
    assert distribution_lines(derived, lambda row: row.install) == ["dnf install"]
    assert distribution_lines(Identity("n1", os_id="arch"), lambda row: row.install) == [
        "On Debian and Ubuntu: apt-get install",
        "On RHEL: dnf install",
        "On SUSE: zypper install",
    ]


@pytest.mark.real
@pytest.mark.parametrize(
    "state", ["sound", "blocked", "device", "hanging", "killed", "partition", "waiting"]
)
def test_proxmox_gets_no_advice_for_pacemaker(state) -> None:
    codes, text = told("proxmox", state)
    assert FOR_PACEMAKER.findall(text) == []
    assert not codes & {"RUN130", "RUN131"}


@pytest.mark.real
@pytest.mark.parametrize(
    ("changes", "wanted"),
    [
        ({"absent": ["/etc/pve"]}, "systemctl start pve-cluster"),
        ({"absent": [LOCAL_CONF]}, f"cp {SHARED} {LOCAL_CONF}"),
        ({"files": {LOCAL_CONF: CONF + "\n"}}, "will overwrite the local file"),
        ({"files": {LOCAL_CONF: CONF + "\n"}}, "raise its config_version to 3"),
        (
            {"files": {LOCAL_CONF: CONF.replace("_version: 2", "_version: 7")}},
            f"distribute it through /etc/pve: cp {LOCAL_CONF} {SHARED}.new",
        ),
        (
            {"files": {LOCAL_CONF: CONF.replace("5000", "5s")}},
            f"only run:\n  cp {SHARED} {LOCAL_CONF}",
        ),
        (
            {"files": dict.fromkeys((LOCAL_CONF, SHARED), CONF.replace("5000", "5s"))},
            f"corosync -t -c {SHARED}.new; mv",
        ),
        (
            {"files": dict.fromkeys((LOCAL_CONF, SHARED), CONF.replace("shop", "new"))},
            "systemctl stop pve-ha-lrm",
        ),
        *(
            ({"files": dict.fromkeys((LOCAL_CONF, SHARED), CONF.replace("shop", "new"))}, command)
            for command in ("crm-command disarm-ha freeze", "crm-command arm-ha")
        ),
        ({"files": {"/proc/sys/kernel/hostname": "localhost"}}, "set-hostname NAME && reboot"),
    ],
)
def test_faults_of_proxmox(changes, wanted) -> None:
    _, text = told("proxmox", **changes)
    assert wanted in text
    assert FOR_PACEMAKER.findall(text) == []
    assert "copy it to all nodes" not in text


def test_rules_of_the_proxmox_firewall_are_left_to_it() -> None:
    shown = (
        "*filter\n:INPUT ACCEPT [0:0]\n:PVEFW-INPUT - [0:0]\n"
        "-A INPUT -j PVEFW-INPUT\n-A PVEFW-INPUT -j DROP\nCOMMIT\n"
    )
    ((place, _), *_) = blocking_chains(iptables.read(shown, 4), KNET)
    assert "pve-firewall" in place.rule_manager.why_impossible


def test_there_is_no_second_list() -> None:
    entries = distributions.from_all_distributions(
        lambda row: (f"{row.settings_folder}/", row.install, row.create_account, row.chrony.conf)
    )
    entries += (
        *(one.path for one in distributions.BOOT_FILES),
        "netfilter-persistent",
        "$ editor ",
    )
    texts = [("install.sh", (PACKAGE / "generate" / "install.sh").read_text())]
    tables = {PACKAGE / "model" / name for name in ("distributions.py", "cloud_platforms.py")}
    for path in set(FILES + RULE_FILES) - tables:
        nodes = nodes_of(tree_of(path))
        docs = {node.value for node in nodes if isinstance(node, ast.Expr)}
        texts += [
            (path.name, str(n.value))
            for n in nodes
            if isinstance(n, ast.Constant) and n not in docs
        ]
    assert [(name, entry) for name, text in texts for entry in entries if entry in text] == []
    assert distributions.settings_files("sbd") == tuple(
        f"/etc/{one}/sbd" for one in SETTINGS_FOLDERS
    )
