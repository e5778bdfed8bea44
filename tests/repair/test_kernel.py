"""Kernel settings: applied now and at every boot, unless somebody has set them."""

from __future__ import annotations

from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.service_files import ServiceBind, ServiceBinds
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.step import Disruption, MakeFolder, WriteFile
from tests.collect.probe.worlds import world

from .planned import commands, only, planned

CIB = b"""<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config/><nodes/><resources><group id="web">
<primitive id="lb" class="systemd" type="haproxy"/>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="v"><nvpair id="i" name="ip" value="10.0.0.9"/></instance_attributes>
</primitive></group></resources><constraints/></configuration><status/></cib>"""
BIND = ServiceBind("haproxy", "/etc/haproxy/haproxy.cfg", "bind 10.0.0.9:80", "10.0.0.9", "80")
BINDS = ServiceBinds((BIND, BIND._replace(line="bind 10.0.0.9:443", port="443")))
NAME = "net.ipv4.ip_nonlocal_bind"
PATH = "/etc/sysctl.d/60-hadoctor-ip4-nonlocal-bind.conf"
FOLDER = {"/etc/sysctl.d": ("folder", 0o755, "root", "root", 0, 0.0)}


def bound(files: dict[str, str], value: str = "0", cib: bytes = CIB) -> Plan:
    names = tuple(path.rpartition("/")[2] for path in files)
    frozen = world(files, folders={"/etc/sysctl.d": names}, stats=FOLDER)
    return planned(frozen, BINDS, Sysctls({NAME: value}), cib=cib)


def test_it_is_set_now_and_at_every_start() -> None:
    found = only(bound({"/etc/sysctl.d/10-other.conf": "kernel.sysrq = 0\n"}))
    assert found.steps[0] == WriteFile(PATH, None, f"# hadoctor:RES028\n{NAME} = 1\n".encode())
    assert commands(found)[-1] == ("sysctl", "-w", f"{NAME}=1")
    assert found.disruption == Disruption.RELOAD
    assert len(found.cures) == 1


def test_a_folder_that_is_not_there_is_made() -> None:
    steps = only(planned(world(), BINDS, Sysctls({NAME: "0"}), cib=CIB)).steps
    assert steps[0] == MakeFolder("/etc/sysctl.d")


def test_what_somebody_has_set_is_left_to_him() -> None:
    for line in (f"{NAME}=0", f" -{NAME.replace('.', '/')} = 0"):
        found = bound({"/etc/sysctl.d/90-own.conf": f"# ours\n{line}\n"})
        assert found.repairs == ()
        (protocol,) = found.procedures
        assert "90-own.conf" in protocol.why


def test_where_it_is_set_or_the_service_comes_later_nothing_is_planned() -> None:
    later = CIB.replace(b'<primitive id="lb" class="systemd" type="haproxy"/>', b"").replace(
        b"</primitive></group>",
        b'</primitive><primitive id="lb" class="systemd" type="haproxy"/></group>',
    )
    for found in (bound({}, "1"), bound({}, cib=later)):
        assert not found.repairs
        assert not found.procedures


def test_sysctl_conf_counts_only_if_the_boot_reads_it() -> None:
    def plan(files, *links):
        frozen = world(files, folders={"/etc/sysctl.d": links}, stats=FOLDER)
        return planned(frozen, BINDS, Sysctls({NAME: "0"}), cib=CIB)

    line = f"{NAME} = 1\n"
    without_systemd = {"/etc/sysctl.conf": line}
    debian_13 = {**without_systemd, "/run/systemd/system": ""}
    debian_12 = {**debian_13, "/etc/sysctl.d/99-sysctl.conf": line}
    assert only(plan(debian_13)).steps[0].path == PATH
    assert plan(debian_12, "99-sysctl.conf").repairs == ()
    assert plan(without_systemd).repairs == ()
