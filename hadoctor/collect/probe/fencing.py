"""Declares the probes for fencing. None of them fences a node.

* `fencer` asks Pacemaker's fencer for its devices and history.
* `sbd` reads the SBD disks, and `watchdog` the watchdogs.
* `power_button` finds what the host does when a fence device presses that button."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.configuration import SBD_PATHS, decode_lines
from hadoctor.collect.probe.gather import Probe, best_effort, note_failure, tolerating
from hadoctor.collect.probe.query import (
    CONFIG_ROOTS,
    command_failure,
    drop_in_files,
    element_text,
    parse_xml_output,
    run_checked,
    xml_error_message,
)
from hadoctor.collect.probe.systemd import show_units
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.fencing import (
    Coverage,
    FenceDevices,
    FenceEvent,
    FenceHistory,
    PowerKey,
    SbdDisk,
    SbdDisks,
    SbdSlot,
    Softdog,
    Watchdog,
    Watchdogs,
)
from hadoctor.facts.node.running import parse_unsigned
from hadoctor.model.pacemaker.fencing import read_sbd_config
from hadoctor.source import Source
from hadoctor.syntax.element import Element

XML_OPTION = "--output-as=xml"
TARGETS_MAX = 16
COVERAGE_TIMEOUT = 8.0
"""The fencer is asked which devices can fence a node for at most TARGETS_MAX nodes and COVERAGE_TIMEOUT
seconds, as it may have to query the devices for each answer."""
SUCCESS_CODES = ("0", "105")
"""The status codes of stonith_admin that come with an answer. 105 is "no such object", which means an empty
list."""


def fence_devices(world: World) -> FenceDevices | Unknown:
    """Returns the registered fence devices, and the devices that can fence each node."""
    root = _run_stonith_admin(world, "--list-registered")
    if isinstance(root, Unknown):
        return root
    registered = _list_items(root)
    if not registered:
        return FenceDevices()
    coverage: list[Coverage] = []
    world, start = best_effort(world), world.now()
    for node in _member_names(world):
        if world.now() - start > COVERAGE_TIMEOUT:
            note_failure(
                world, Unknown(f"no time left to ask who can fence {node}", Missing.NO_ANSWER)
            )
            break
        capable = _run_stonith_admin(world, "-l", node)
        if isinstance(capable, Unknown):
            break  # A device that does not answer now would not answer for the next node.
        coverage.append(Coverage(node, _list_items(capable)))
    return FenceDevices(registered, tuple(coverage))


def _member_names(world: World) -> tuple[str, ...]:
    result = run_checked(world, "crm_node", "-l", required_text=" ")
    return () if isinstance(result, Unknown) else read_members(result.out)[:TARGETS_MAX]


def read_members(output: str) -> tuple[str, ...]:
    """Returns the names in the output of `crm_node -l`, whose lines are `ID NAME STATE`."""
    lines = (line.split() for line in output.splitlines())
    return tuple(words[1] for words in lines if len(words) >= 2 and words[1] != "(null)")


def _run_stonith_admin(world: World, *arguments: str) -> Element | Unknown:
    command = ("stonith_admin", *arguments, XML_OPTION)
    result = world.run(*command, limit=6.0)
    if isinstance(result, Unknown):
        return result
    root = parse_xml_output(sh("{}", command), result.out)
    if root is None:
        why = result.err.strip().splitlines() or ["no XML"]
        return command_failure(world, command, why[-1])
    status = root.first("status")
    if status is None or status.get("code") not in SUCCESS_CODES:
        return command_failure(world, command, xml_error_message(root))
    return root


def _list_items(root: Element) -> tuple[str, ...]:
    return tuple(element_text(item) for listing in root.all("list") for item in listing.all("item"))


def fence_history(world: World) -> FenceHistory | Unknown:
    # Without --verbose, 2.1 prints an empty list.
    root = _run_stonith_admin(world, "--history", "*", "--verbose")
    return root if isinstance(root, Unknown) else read_history(root)


def read_history(root: Element) -> FenceHistory:
    events = [
        FenceEvent(
            event.get("target") or "",
            event.get("action") or "",
            event.get("status") or "",
            event.get("delegate") or "",
            event.get("client") or "",
            event.get("completed") or "",
            event.get("exit-reason") or "",
        )
        for event in root.walk()
        if event.tag == "fence_event"
    ]
    return newest_first(events)


def newest_first(events: Iterable[FenceEvent]) -> FenceHistory:
    """Returns the history with pending events first, then the latest. The format of the times sorts as
    text."""
    ordered = sorted(
        events, key=lambda event: (event.status == "pending", event.completed), reverse=True
    )
    return FenceHistory(tuple(ordered))


SBD_DISKS_MAX = 3
"""The maximum number of disks that sbd accepts."""
SBD_TIMEOUT = 4.0
"""Timeout of a command in seconds; sbd itself waits 3 s for a block of a disk."""
WHY_UNREADABLE = "it cannot be opened"
WHY_BLANK = "it has no header of sbd for blocks of its size"
_DUMP_FIELD = re.compile(r"(UUID|Timeout \((\w+)\)) *: *(\S+)")


def sbd_disks(world: World) -> SbdDisks | Unknown:
    path = sbd_config_path(world)
    if isinstance(path, Unknown):
        return SbdDisks()
    data = world.read(path)
    if isinstance(data, Unknown):
        return data
    devices = read_sbd_config(Source(path, data)).devices
    if devices and not world.root:
        return Unknown("needs root to read the SBD disks", Missing.NO_PERMISSION)
    disks = []
    for device in dict.fromkeys(devices[:SBD_DISKS_MAX]):
        disk = _read_disk(world, device)
        if isinstance(disk, Unknown):
            return disk
        disks.append(disk)
    return SbdDisks(tuple(disks))


def sbd_config_path(world: World) -> str | Unknown:
    existing = (path for path in SBD_PATHS if not isinstance(world.stat(path), Unknown))
    return next(existing, Unknown("sbd has no settings"))


def _read_disk(world: World, device: str) -> SbdDisk | Unknown:
    if not device.startswith("/"):
        return SbdDisk(device, "it is not an absolute path")
    device_stat = tolerating(world, Missing.OTHER).stat(device)
    if isinstance(device_stat, Unknown):
        absent = device_stat.kind is Missing.NO_FILE
        return SbdDisk(
            device, "it does not exist" if absent else f"it cannot be found: {device_stat.why}"
        )
    result = tolerating(world, Missing.NO_ANSWER).run(
        "sbd", "-d", device, "dump", limit=SBD_TIMEOUT
    )
    if isinstance(result, Unknown):
        # If sbd hangs, the disk is faulty. If sbd cannot be run at all, nothing is known about the disk.
        return SbdDisk(device, result.why) if result.kind is Missing.NO_ANSWER else result
    if not result.ok:
        # sbd writes the reason to the system log only.
        if "unreadable" in result.err:
            return SbdDisk(device, WHY_UNREADABLE)
        return SbdDisk(device, WHY_BLANK, blank=True)
    disk = read_sbd_dump(device, result.out)
    result = run_checked(best_effort(world), "sbd", "-d", device, "list", limit=SBD_TIMEOUT)
    return disk if isinstance(result, Unknown) else disk._replace(slots=read_sbd_slots(result.out))


def read_sbd_dump(device: str, output: str) -> SbdDisk:
    fields = {
        match[2] or "uuid": match[3]
        for match in map(_DUMP_FIELD.match, output.splitlines())
        if match
    }
    return SbdDisk(
        device,
        uuid=fields.get("uuid", ""),
        watchdog=parse_unsigned(fields.get("watchdog")),
        allocate=parse_unsigned(fields.get("allocate")),
        loop=parse_unsigned(fields.get("loop")),
        msgwait=parse_unsigned(fields.get("msgwait")),
    )


def read_sbd_slots(output: str) -> tuple[SbdSlot, ...]:
    """Reads the output of `sbd list`: lines with number, node, message and sender, separated by tabs."""
    lines = (line.split("\t") for line in output.splitlines())
    return tuple(SbdSlot(*fields[1:4]) for fields in lines if len(fields) == 4)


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


LOGIND_UNIT = "systemd-logind.service"
LOGIND_CONF = "systemd/logind.conf"
POWER_KEY_QUERY = (
    "busctl --auto-start=no get-property org.freedesktop.login1 /org/freedesktop/login1"
    " org.freedesktop.login1.Manager HandlePowerKey"
).split()
POWER_KEY_ACTIONS = frozenset(
    "ignore poweroff reboot halt kexec suspend hibernate hybrid-sleep suspend-then-hibernate sleep"
    " soft-reboot lock factory-reset".split()
)
"""The valid values of HandlePowerKey, which are case-sensitive. systemd-logind logs and ignores any other
value."""


def power_key(world: World) -> PowerKey | Unknown:
    shown = show_units(world, (LOGIND_UNIT,), ("ActiveState",))
    if isinstance(shown, Unknown):
        return shown
    active = shown.get(LOGIND_UNIT, {}).get("ActiveState") == "active"
    setting = PowerKey(logind_active=active)
    main = next(
        (path for path in _logind_conf_paths() if not isinstance(world.stat(path), Unknown)), None
    )
    for path in (*((main,) if main else ()), *drop_in_files(world, f"{LOGIND_CONF}.d")):
        data = world.read(path, 1 << 20)
        for line, action in read_power_key_actions(
            "" if isinstance(data, Unknown) else data.decode("latin-1")
        ):
            setting = PowerKey(action, path, line, active)
    # busctl prints the type of the property before its value: `s "poweroff"`.
    result = (
        run_checked(best_effort(world), *POWER_KEY_QUERY, required_text='s "')
        if active
        else Unknown("it is not running")
    )
    match = None if isinstance(result, Unknown) else re.fullmatch(r's "([\w-]+)"\s*', result.out)
    return setting._replace(running_action=match[1]) if match else setting


def _logind_conf_paths() -> tuple[str, ...]:
    """Returns the possible paths of logind.conf. The first one that exists is used."""
    return tuple(f"{top}/{LOGIND_CONF}" for top in CONFIG_ROOTS)


def read_power_key_actions(text: str) -> Iterator[tuple[str, str]]:
    """Yields the lines that set HandlePowerKey, with their values. See systemd.syntax(7)."""
    section = ""
    for line in text.replace("\\\n", " ").splitlines():
        line = line.strip()
        if line.startswith("["):
            section = line
        name, _, value = line.partition("=")
        if (
            section == "[Login]"
            and name.strip() == "HandlePowerKey"
            and value.strip() in POWER_KEY_ACTIONS
        ):
            yield line, value.strip()


PROBES = (
    Probe(FenceDevices, "fence devices", fence_devices),
    Probe(FenceHistory, "history of fencing", fence_history),
    Probe(SbdDisks, "SBD disks", sbd_disks, runs_on_bundles=sbd_config_path),
    Probe(Watchdogs, "watchdogs", watchdogs),
    Probe(Softdog, "softdog", softdog),
    Probe(
        PowerKey,
        "power key",
        power_key,
        runs_on_bundles=lambda world: world.stat(f"/etc/{LOGIND_CONF}"),
    ),
)


READS = (
    "crm_node -l",
    rf"stonith_admin (--list-registered|-l .+|--history \* --verbose) {XML_OPTION}",
    "sbd -d /.* (dump|list)",
    " ".join(POWER_KEY_QUERY),
    f"/{LOGIND_CONF}.*",
)
"""The commands and files that these probes may read: see `declarations`."""
