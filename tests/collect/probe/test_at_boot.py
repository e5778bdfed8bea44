"""What the host will do at its next boot: mounts and firewall rules; and what systemd does on its
own."""

from __future__ import annotations

import json

import pytest

from hadoctor.collect.probe.boot import boot_mounts, next_boot
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.firewall import boot_firewall
from hadoctor.collect.probe.identity.host import AZURE_ASSET_TAG, cloud
from hadoctor.collect.probe.systemd.cluster_units import _has_unread_drop_in
from hadoctor.collect.probe.systemd.resource_units import restarts
from hadoctor.collect.probe.world import Mounts, ProcessInfo
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import BootFirewall
from hadoctor.facts.node.next_boot import BootMounts
from hadoctor.facts.node.resource_units import Restarting, Restarts
from hadoctor.facts.node.services import Service
from hadoctor.model.distributions import FIREWALL_UNITS
from tests.collect.probe.test_clock import SYSTEMD
from tests.collect.probe.worlds import world

UNIT = "/etc/systemd/system"
SHOWN = "systemctl show --no-pager --property=LoadState,Id,UnitFileState,ActiveState,Conflicts,ExecStart "
SHOWN += " ".join(f"{unit}.service" for unit in FIREWALL_UNITS)
RULES = "/etc/iptables/rules.v4"
LOAD = 'unshare\0--net\0sh\0-c\0iptables-restore "$0" && exec iptables-save\0' + RULES
PLUGINS = {"/usr/share/netfilter-persistent/plugins.d": ("15-ip4tables", "25-ip6tables")}


def shown(*enabled: str, of: str = "") -> str:
    """`of`: the unit for which iptables and ip6tables are aliases."""
    blocks = []
    for unit in FIREWALL_UNITS:
        name = of if of and unit in ("iptables", "ip6tables") else unit
        there = "loaded" if name in enabled else "not-found"
        state = "enabled" if name in enabled else ""
        path = "/etc/nftables.conf" if unit == "nftables" else ""
        blocks.append(
            f"LoadState={there}\nId={name}.service\nUnitFileState={state}\nExecStart=nft -f {path} ;\n"
        )
    return "\n".join(blocks)


def test_mounts() -> None:
    found = boot_mounts(
        world(
            {"/etc/fstab": "/dev/vg/a /srv/a xfs defaults 0 0\n"},
            folders={
                UNIT: ("a.service", "multi-user.target.wants", "remote-fs.target.requires"),
                f"{UNIT}/multi-user.target.wants": ("srv-b.mount", "corosync.service"),
                f"{UNIT}/remote-fs.target.requires": ("-.mount", "srv-b.mount", "srv-c.automount"),
            },
        )
    )
    assert isinstance(found, BootMounts)
    assert [m.directory for m in found.mounts] == ["/srv/a", "/srv/b", "/srv/c"]


CONF = "totem {\nversion: 2\n}\nnodelist {\nnode {\nring0_addr: 192.0.2.1\n}\n}\n"


@pytest.mark.parametrize(
    ("now", "stored", "is_lost"),
    [("1", "", True), ("1", "1", False), ("1", "0", True), ("0", "", False)],
)
def test_a_kernel_parameter_that_is_not_stored(now, stored, is_lost):
    name = "net.ipv4.ip_nonlocal_bind"
    files = {
        "/proc/sys/net/ipv4/ip_nonlocal_bind": f"{now}\n",
        "/etc/sysctl.d/ha.conf": f"{name} = {stored}\n" if stored else f"# {name} = 1\n",
    }
    assert booting(files).unstored_sysctls == (name,) * is_lost


def booting(files, mounted=None, started=None, **address):
    info = {"family": "inet", "local": "192.0.2.1", "prefixlen": 24, **address}
    interfaces = json.dumps(
        [{"ifindex": 2, "ifname": "eth0", "flags": ["UP"], "addr_info": [info]}]
    )
    return next_boot(
        world(
            {"/etc/corosync/corosync.conf": CONF, **files},
            {"ip -j addr": interfaces},
            {path.rpartition("/")[0]: (path.rpartition("/")[2],) for path in files},
            now=1000,
            processes=[ProcessInfo("corosync", 9, (), "S", started)],
            measures=[Mounts(mounted or {})],
        )
    )


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("/etc/network/interfaces", "iface eth0 inet static\n  address {}/24\n"),
        ("/etc/netplan/50.yaml", "addresses:\n  - {}/24\n"),
        ("/etc/systemd/network/eth0.network", "Address={}/24\n"),
        ("/etc/NetworkManager/system-connections/a.nmconnection", "address1={}/24,192.0.2.9\n"),
        ("/etc/sysconfig/network/ifcfg-eth0", "IPADDR='{}/24'\n"),
    ],
)
def test_addresses_at_boot(path, text) -> None:
    assert booting({path: text.format("192.0.2.1")}).unstored_addresses == ()
    other = {path: text.format("192.0.2.11") + "# address 192.0.2.1\n"}
    assert booting(other).unstored_addresses == ("192.0.2.1",)
    assert booting(other, dynamic=True).unstored_addresses == ()


def test_devices_and_mounts_at_boot() -> None:
    fstab = (
        "/dev/sdb /a xfs defaults\nUUID=12-ab /b xfs defaults\n/dev/sdc /c xfs nofail\n"
        "server:/d /d nfs defaults\nLABEL=root / ext4 defaults\n"
    )
    mounted = {"/": "ext4", "/a": "xfs", "/srv": "xfs", "/run": "tmpfs"}
    boot = booting({"/etc/fstab": fstab, "/dev/sdb": ""}, mounted)
    assert [mount.directory for mount in boot.missing_devices] == ["/b"]
    assert boot.manual_mounts == ("/srv",)
    assert boot.unstored_addresses is None


def test_files_that_are_newer_than_the_daemon() -> None:
    files = {"/etc/corosync/authkey": "key", f"{UNIT}/corosync.service.d/a.conf": ""}
    assert booting(files, started=900)[3:5] == ("/etc/corosync/authkey", ("corosync",))
    assert booting(files, started=1100)[3:5] == ("", ())


def test_rules_of_one_service_with_three_names() -> None:
    commands = {SHOWN: shown("netfilter-persistent", of="netfilter-persistent"), LOAD: "*filter\n"}
    found = boot_firewall(world({RULES: "x"}, commands, PLUGINS, SYSTEMD))
    assert isinstance(found, BootFirewall)
    assert (found.unit, found.files) == ("netfilter-persistent", (RULES,))
    assert found.firewall.iptables == "*filter\n"


def test_a_file_that_does_not_load() -> None:
    commands: dict[str, str | tuple[int, str, str]] = {
        SHOWN: shown("netfilter-persistent", of="netfilter-persistent"),
        LOAD: (2, "", "iptables-restore: line 3 failed\n"),
    }
    found = boot_firewall(world({RULES: "x"}, commands, PLUGINS, SYSTEMD))
    assert found == Unknown(f"{RULES}: iptables-restore: line 3 failed")


@pytest.mark.parametrize(
    ("enabled", "why"),
    [((), "no service"), (("firewalld",), "no service"), (("ufw", "nftables"), "unknown order")],
)
def test_rules_that_cannot_be_told(enabled: tuple[str, ...], why: str) -> None:
    found = boot_firewall(world({}, {SHOWN: shown(*enabled)}, stats=SYSTEMD))
    assert isinstance(found, Unknown)
    assert why in found.why


def test_units_that_systemd_starts_again() -> None:
    cib = '<primitive id="a" class="ocf" provider="heartbeat" type="nginx"/>'
    cib += '<primitive id="b" class="lsb" type="app"/>'
    properties = "LoadState,Id,ActiveState,SubState,Restart,FragmentPath"
    asked = f"systemctl show --no-pager --property={properties} app.service nginx.service"
    said = (
        "LoadState=loaded\nId=app.service\nActiveState=active\nSubState=running\nRestart=always\n\n"
        "LoadState=loaded\nId=nginx.service\nActiveState=active\nSubState=running\nRestart=no\n"
    )
    found = restarts(world({CIB_PATH: cib}, {asked: said}, stats=SYSTEMD))
    assert found == Restarts((Restarting("app.service", "always"),))


@pytest.mark.parametrize(
    ("names", "known", "unread"),
    [
        (("a.conf",), ("a.conf",), False),
        (("a.conf", "b.conf"), ("a.conf",), True),
        (("README",), (), False),
        ((), ("a.conf",), False),
    ],
)
def test_drop_ins_that_systemd_has_not_read(
    names: tuple[str, ...], known: tuple[str, ...], unread: bool
) -> None:
    folder = f"{UNIT}/corosync.service.d"
    there = world({f"{folder}/{n}": "[Unit]\n" for n in names}, folders={folder: names})
    service = Service("corosync", drop_ins=tuple(f"{folder}/{name}" for name in known))
    assert _has_unread_drop_in(there, service) is unread
    assert not _has_unread_drop_in(there, service._replace(unit_file_state="masked"))


def test_a_drop_in_that_is_taken_away() -> None:
    mine, theirs = (f"{root}/systemd/system/corosync.service.d" for root in ("/etc", "/lib"))
    there = world(
        {f"{theirs}/a.conf": "[Unit]\n"},
        folders={mine: ("a.conf",), theirs: ("a.conf",)},
        stats={f"{mine}/a.conf": ("link", 0o777, "root", "root", 9, 0.0)},
    )
    assert not _has_unread_drop_in(there, Service("corosync"))


@pytest.mark.parametrize(
    ("firmware", "name"),
    [
        ({"sys_vendor": "Amazon EC2"}, "aws"),
        ({"sys_vendor": "Xen", "bios_version": "4.11.amazon"}, "aws"),
        ({"sys_vendor": "Google", "product_name": "Google Compute Engine"}, "gcp"),
        ({"sys_vendor": "Microsoft Corporation", "chassis_asset_tag": AZURE_ASSET_TAG}, "azure"),
        ({"sys_vendor": "Microsoft Corporation", "chassis_asset_tag": "7783-1"}, ""),
        ({"sys_vendor": "QEMU"}, ""),
        ({}, ""),
    ],
)
def test_clouds(firmware: dict[str, str], name: str) -> None:
    files = {f"/sys/class/dmi/id/{key}": f"{value}\n" for key, value in firmware.items()}
    assert cloud(world(files)) == name
