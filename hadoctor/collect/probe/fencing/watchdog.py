"""Finds the watchdogs of a host. They are read from /sys only, as opening a watchdog arms it."""

from __future__ import annotations

from hadoctor.collect.probe.config_files import decode_lines, drop_in_files
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.facts.node.watchdog import Softdog, Watchdog, Watchdogs

WATCHDOG_FOLDER = "/sys/class/watchdog"
SOFTDOG = "softdog"
CMDLINE = "/proc/cmdline"


def watchdogs(world: World) -> Watchdogs | Unknown:
    names = world.names(WATCHDOG_FOLDER)
    if isinstance(names, Unknown):
        # Without a watchdog driver, the kernel does not have this folder.
        return Watchdogs() if names.kind is Missing.NO_FILE else names
    return Watchdogs(tuple(_read_watchdog(world, name) for name in names))


def _read_watchdog(world: World, name: str) -> Watchdog:
    def attribute(key: str) -> str:
        data = world.read(f"{WATCHDOG_FOLDER}/{name}/{key}", 256)
        return "" if isinstance(data, Unknown) else data.decode("utf-8", "replace").strip()

    state = attribute("state")
    return Watchdog(
        name,
        attribute("identity"),
        None if not state else state == "active",
        parse_unsigned(attribute("timeout")),
        parse_unsigned(attribute("max_timeout")),
    )


def softdog(world: World) -> Softdog | Unknown:
    modules = world.read("/proc/modules")
    if isinstance(modules, Unknown):
        return modules
    loaded = any(line.split(" ")[0] == SOFTDOG for line in decode_lines(modules))
    return (
        Softdog(loaded, _softdog_boot_setting(world), _softdog_blacklist_file(world))
        if loaded
        else Softdog()
    )


def _softdog_boot_setting(world: World) -> str:
    """Returns the file that loads softdog at boot, from modules-load.d(5) or the kernel command line, or an
    empty string."""
    for path in drop_in_files(world, "modules-load.d"):
        if any(
            line.strip().replace("-", "_") == SOFTDOG for line in decode_lines(world.read(path))
        ):
            return path
    for line in decode_lines(world.read(CMDLINE, 65536)):
        for word in line.split():
            name, _, value = word.replace("-", "_").partition("=")
            if name.removeprefix("rd.") == "modules_load" and SOFTDOG in value.split(","):
                return CMDLINE
    return ""


def _softdog_blacklist_file(world: World) -> str:
    for path in drop_in_files(world, "modprobe.d"):
        for line in decode_lines(world.read(path)):
            if line.replace("-", "_").split()[:2] == ["blacklist", SOFTDOG]:
                return path
    return ""
