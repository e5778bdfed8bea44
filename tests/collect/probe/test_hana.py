"""HANA's replication hook, with the real grep, ls and sudo on a host in namespaces of its own."""

import os
import shutil

import pytest
from hadoctor.rules.sap.sap007_hana_hook_denied import hana_hook_denied

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.applications.hana import hana_databases
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, CommandResult
from hadoctor.facts.node.hana_hooks import HanaDatabases, HanaHook
from hadoctor.facts.serialize import dump, load
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import world
from tests.generate.host import Host
from tests.required import require

INI = "usr/sap/HA1/SYS/global/hdb/custom/config/global.ini"
HOOKS = """\
[backup]
password = s3cret
[ha_dr_provider_susHanaSR]
provider = susHanaSR
path = /usr/share/SAPHanaSR-angi/
token = s3cret
#[ha_dr_provider_old]
#provider = old
[HA_DR_PROVIDER_suschksrv]
provider=susChkSrv
path=/usr/share/SAPHanaSR
[ha_dr_provider_own]
provider = own
path = $(DIR_GLOBAL)/hooks
"""
SET = "/usr/sbin/crm_attribute -n hana_ha1_site_srHook_"
FREE = "ha1adm ALL=(ALL) NOPASSWD: "
ALL = {"A SFAIL", "A SOK", "B SFAIL", "B SOK"}


def each_command(*sites):
    """As in Red Hat's guides."""
    pairs = [(site, state) for site in sites for state in ("SOK", "SFAIL")]
    aliases = [
        f"Cmnd_Alias C{n} = {SET}{site} -v {state} -t crm_config -s SAPHanaSR\n"
        for n, (site, state) in enumerate(pairs)
    ]
    return "".join(aliases) + FREE + ", ".join(f"C{n}" for n in range(len(pairs)))


def cib(sites=("A", "B"), agent="SAPHanaController", sid="HA1"):
    def attributes(owner, name, value):
        pair = f'<nvpair id="{owner}-v" name="{name}" value="{value}"/>'
        return f'<instance_attributes id="{owner}-a">{pair}</instance_attributes>'

    nodes = "".join(
        f'<node id="{n}" uname="n{n}">{attributes(f"n{n}", "hana_ha1_site", site)}</node>'
        for n, site in enumerate(sites, 1)
    )
    return (
        f'<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>{nodes}</nodes>'
        f'<resources><primitive id="db" class="ocf" provider="heartbeat" type="{agent}">'
        f"{attributes('db', 'SID', sid)}</primitive></resources><constraints/></configuration>"
        "<status/></cib>"
    )


class Node(Frozen):
    def __init__(self, host, text):
        super().__init__({})
        self.host, self.text, self.ran = host, text, {}

    def run(self, *command, limit=COMMAND_TIMEOUT):
        if command[0] == "cibadmin":
            return CommandResult(0, self.text, "")
        # Into a file, as on a node: sudo then wraps its lines.
        script = '"$@" > /run/out; code=$?; cat /run/out; exit $code'
        done = self.host.run("sh", "-c", script, "sh", *command)
        self.ran[command[0]] = done.stdout
        return CommandResult(done.returncode, done.stdout, done.stderr)


@pytest.fixture
def node(tmp_path):
    require(None if os.geteuid() == 0 and shutil.which("sudo") else "needs root and sudo")

    def made(sudoers="", ini=HOOKS, **options):
        files = {
            "etc/passwd": "root:x:0:0::/root:/bin/sh\nha1adm:x:1001:100::/:/bin/sh\n",
            "etc/hosts": "127.0.0.1 n1\n",
            "etc/pam.d/sudo": "account required pam_permit.so\n",
            "etc/sudoers": f"root ALL=(ALL) ALL\n{sudoers}\n",
            "usr/share/SAPHanaSR-angi/susHanaSR.py": "",
            **({} if ini is None else {INI: ini}),
        }
        return Node(Host(tmp_path, files), cib(**options))

    return made


def asked(one):
    found = FailureRecordingWorld(one).run_probe(hana_databases, one)
    assert load(HanaDatabases, dump(found)) == found
    (database,) = found.databases
    return database


@pytest.mark.real
@pytest.mark.parametrize(
    ("sudoers", "refused"),
    [
        (f"{FREE}{SET}*", set()),
        (f"{FREE}/usr/sbin/crm_attribute -n hana_*", set()),
        (f"{FREE}ALL", set()),
        (f"{FREE}/usr/sbin/", set()),
        ("%users ALL=(root) NOPASSWD: /usr/sbin/crm_attribute", set()),
        ("Defaults:ha1adm !authenticate\nha1adm ALL=(ALL) ALL", set()),
        (each_command("A", "B"), set()),
        (f"ALL ALL=(ALL) ALL\n{FREE}{SET}*", set()),
        ("", ALL),
        (f"{FREE}{SET}*\nALL ALL=(ALL) ALL", ALL),
        (f"ha1adm ALL=(ALL) {SET}*", ALL),
        (f"{FREE}{SET.replace('ha1', 'HA1')}*", ALL),
        (f"{FREE}ALL, !/usr/sbin/crm_attribute", ALL),
        (f"ha1adm ALL=(nobody) NOPASSWD: {SET}*", ALL),
        (f"ha1adm other=(ALL) NOPASSWD: {SET}*", ALL),
        (each_command("A", "DC2"), {"B SFAIL", "B SOK"}),
    ],
)
def test_what_sudo_refuses(node, sudoers, refused):
    commands = asked(node(sudoers)).refused_commands
    assert {" ".join(one.removeprefix(SET).split()[:3:2]) for one in commands} == refused


@pytest.mark.real
@pytest.mark.parametrize(("sudoers", "count"), [(each_command("DC1"), 0), (f"{FREE}/bin/ls", 2)])
def test_before_the_sites_are_known(node, sudoers, count):
    assert len(asked(node(sudoers, sites=())).refused_commands) == count


@pytest.mark.real
def test_the_printed_command_allows_the_hook(node):
    one = node("ALL ALL=(ALL) ALL\n@includedir /etc/sudoers.d")
    before = asked(one)
    pacemaker = pacemaker_of(NodeText("cib", one.text.encode()), DEFAULT_TARGETS)
    (finding,) = hana_hook_denied.check(pacemaker, HanaDatabases((before,)))
    assert one.run("sh", "-c", finding.fix.title.removeprefix("on both sites: ")).ok
    assert asked(one).refused_commands == ()


@pytest.mark.real
def test_the_hooks_without_secrets(node):
    one = node(f"{FREE}/usr/bin/backup --password s3cret")
    found = asked(one)
    assert found.hooks == (
        HanaHook("susHanaSR", "/usr/share/SAPHanaSR-angi/"),
        HanaHook("susChkSrv", "/usr/share/SAPHanaSR", missing=True),
        HanaHook("own", "$(DIR_GLOBAL)/hooks"),
    )
    assert "s3cret" in one.ran["sudo"]
    assert "s3cret" not in repr(found) + one.ran["grep"]


@pytest.mark.real
def test_a_node_without_hana(node):
    one = node(ini=None)
    assert asked(one)[1:3] == (None, None)
    assert "sudo" not in one.ran


@pytest.mark.real
def test_only_root_asks_sudo(node):
    one = node()
    one.root = False
    assert asked(one).refused_commands is None
    assert "sudo" not in one.ran


@pytest.mark.real
def test_a_user_that_does_not_exist(node, tmp_path):
    one = node()
    (tmp_path / "etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n")
    assert asked(one).refused_commands is None


@pytest.mark.parametrize("options", [{"agent": "Dummy"}, {"sid": "../"}, {"sid": "-rf"}])
def test_nothing_is_asked_without_a_database(options):
    assert hana_databases(world({}, {"cibadmin --query": cib(**options)})) == HanaDatabases()
