"""Kernel settings: now, and after every reboot."""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.kernel import Sysctls
from hadoctor.phrase import EVERY_NODE
from hadoctor.probe import dropins
from hadoctor.probe.identity import runs_systemd
from hadoctor.probe.world import World
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.step import Disruption, Run
from hadoctor.thing import option

FOLDER = "/etc/sysctl.d"
SIZE_MAX = 65536


@repairs("RES028")
def bind_without_the_address(context: Context, sysctls: Sysctls) -> Repairs:
    for family in (4, 6):
        name = f"net.ipv{family}.ip_nonlocal_bind"
        yield from _one(
            context,
            Setting(
                name,
                f"60-hadoctor-ip{family}-nonlocal-bind.conf",
                "RES028",
                f"let services bind an IPv{family} address that is on another node ({name})",
                f"any program can then bind any address; {EVERY_NODE}",
                Disruption.RELOAD,
            ),
            sysctls,
        )


@repairs("RES029")
def keep_the_other_addresses(context: Context, sysctls: Sysctls) -> Repairs:
    setting = Setting(
        "net.ipv4.conf.all.promote_secondaries",
        "60-hadoctor-promote-secondaries.conf",
        "RES029",
        "keep the secondary addresses of a network when the primary one is removed",
        EVERY_NODE,
    )
    yield from _one(context, setting, sysctls)


class Setting(NamedTuple):
    """A setting that is 0 and must be 1."""

    name: str
    file: str
    code: str
    title: str
    risk: str
    disruption: Disruption = Disruption.NONE


def _one(context: Context, setting: Setting, sysctls: Sysctls) -> Repairs:
    name, path = setting.name, f"{FOLDER}/{setting.file}"
    cures = tuple(r for r in context.found if option(name) in r.finding.about)
    if not cures or sysctls.get(name) != "0":
        return
    others = list(_set(context.world, name))
    if others or context.exists(path):
        yield context.procedure(
            setting.title,
            f"{others[0] if others else path} sets it, probably on purpose",
            sh("$ grep -Hn -- {} {}", name.rpartition(".")[2], others or [path]),
            "If nothing needs the old value, change it in that file. Then, on every node:",
            sh("  sysctl -w {}=1", name),
            cures=cures,
        )
        return
    yield context.repair(
        setting.title,
        *context.new_file(path, f"# hadoctor:{setting.code}\n{name} = 1\n".encode()),
        Run(("sysctl", "-w", f"{name}=1"), ("sysctl", "-w", f"{name}=0"), harmless=True),
        cures=cures,
        disruption=setting.disruption,
        risk=setting.risk,
    )


def _set(world: World, name: str) -> Iterator[str]:
    """The files that already set it at boot."""
    wanted = {name, name.replace(".", "/")}
    # systemd reads sysctl.conf only through a link in sysctl.d, which Debian 13 no longer has.
    old = () if runs_systemd(world) else ("/etc/sysctl.conf",)
    for path in (*old, *dropins.files(world, "sysctl.d")):
        data = world.read(path, SIZE_MAX)
        text = "" if isinstance(data, Unknown) else data.decode("latin-1")
        for line in text.splitlines():
            key, mark, _ = line.strip().removeprefix("-").partition("=")
            if mark and key.strip() in wanted:
                yield path
                break
