"""Probes for fence devices, SBD disks, watchdogs and the power button. None of them fences a node."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.configuration import SBD_PATHS, lines
from hadoctor.collect.probe.gather import Probe, expecting, missed, optional
from hadoctor.collect.probe.query import FOLDERS, ask, error, files, refused, reply, text
from hadoctor.collect.probe.systemd import show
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
from hadoctor.facts.node.running import number
from hadoctor.model.pacemaker.fencing import read
from hadoctor.source import Source
from hadoctor.syntax.element import Element

# Asks the fencer for its devices and history. Never fences a node.

XML = "--output-as=xml"
FENCING_MOST = 16
PATIENCE = 8.0
"""Limits on the nodes and the seconds for asking which devices can fence each node, as the fencer may query
the devices for that."""
OK = ("0", "105")
"""The status codes of stonith_admin that come with an answer. 105 is "no such object", which means an empty
list."""


def devices(world: World) -> FenceDevices | Unknown:
    """Returns the registered fence devices, and the devices that can fence each node."""
    root = _ask(world, "--list-registered")
    if isinstance(root, Unknown):
        return root
    registered = _items(root)
    coverage: list[Coverage] = []
    world, start = optional(world), world.now()
    for node in _members(world) if registered else ():
        if world.now() - start > PATIENCE:
            missed(world, Unknown(f"no time left to ask who can fence {node}", Missing.NO_ANSWER))
            break
        capable = _ask(world, "-l", node)
        if isinstance(capable, Unknown):
            break  # A device that does not answer now would not answer for the next node.
        coverage.append(Coverage(node, _items(capable)))
    return FenceDevices(registered, tuple(coverage))


def _members(world: World) -> tuple[str, ...]:
    result = ask(world, "crm_node", "-l", having=" ")
    return () if isinstance(result, Unknown) else read_members(result.out)[:FENCING_MOST]


def read_members(output: str) -> tuple[str, ...]:
    """Returns the names in the output of `crm_node -l`, whose lines are `ID NAME STATE`."""
    lines = (line.split() for line in output.splitlines())
    return tuple(words[1] for words in lines if len(words) >= 2 and words[1] != "(null)")


def _ask(world: World, *arguments: str) -> Element | Unknown:
    command = ("stonith_admin", *arguments, XML)
    result = world.run(*command, limit=6.0)
    if isinstance(result, Unknown):
        return result
    root = reply(sh("{}", command), result.out)
    if root is None:
        why = result.err.strip().splitlines() or ["no XML"]
        return refused(world, command, why[-1])
    status = root.first("status")
    if status is None or status.get("code") not in OK:
        return refused(world, command, error(root))
    return root


def _items(root: Element) -> tuple[str, ...]:
    return tuple(text(item) for listing in root.all("list") for item in listing.all("item"))


def history(world: World) -> FenceHistory | Unknown:
    # Without --verbose, 2.1 prints an empty list.
    root = _ask(world, "--history", "*", "--verbose")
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


# Reads the SBD disks. Never sends a message, allocates a slot or opens a watchdog.

SBD_MOST = 3
"""The maximum number of disks that sbd accepts."""
LIMIT = 4.0
"""Timeout of a command in seconds; sbd itself waits 3 s for a block of a disk."""
UNREADABLE = "it cannot be opened"
BLANK = "it has no header of sbd for blocks of its size"
_FIELD = re.compile(r"(UUID|Timeout \((\w+)\)) *: *(\S+)")


def sbd_disks(world: World) -> SbdDisks | Unknown:
    path = _settings(world)
    if isinstance(path, Unknown):
        return SbdDisks()
    data = world.read(path)
    if isinstance(data, Unknown):
        return data
    devices = read(Source(path, data)).devices
    if devices and not world.root:
        return Unknown("needs root to read the SBD disks", Missing.NO_PERMISSION)
    disks = []
    for device in dict.fromkeys(devices[:SBD_MOST]):
        disk = _disk(world, device)
        if isinstance(disk, Unknown):
            return disk
        disks.append(disk)
    return SbdDisks(tuple(disks))


def _settings(world: World) -> str | Unknown:
    existing = (path for path in SBD_PATHS if not isinstance(world.stat(path), Unknown))
    return next(existing, Unknown("sbd has no settings"))


def _disk(world: World, device: str) -> SbdDisk | Unknown:
    if not device.startswith("/"):
        return SbdDisk(device, "it is not an absolute path")
    state = expecting(world, Missing.OTHER).stat(device)
    if isinstance(state, Unknown):
        absent = state.kind is Missing.NO_FILE
        return SbdDisk(
            device, "it does not exist" if absent else f"it cannot be found: {state.why}"
        )
    result = expecting(world, Missing.NO_ANSWER).run("sbd", "-d", device, "dump", limit=LIMIT)
    if isinstance(result, Unknown):
        # Without sbd, nothing is known about the disk.
        return SbdDisk(device, result.why) if result.kind is Missing.NO_ANSWER else result
    if not result.ok:
        # sbd writes the reason to the system log only.
        if "unreadable" in result.err:
            return SbdDisk(device, UNREADABLE)
        return SbdDisk(device, BLANK, blank=True)
    disk = read_dump(device, result.out)
    result = ask(optional(world), "sbd", "-d", device, "list", limit=LIMIT)
    return disk if isinstance(result, Unknown) else disk._replace(slots=read_list(result.out))


def read_dump(device: str, output: str) -> SbdDisk:
    fields = {
        match[2] or "uuid": match[3] for match in map(_FIELD.match, output.splitlines()) if match
    }
    return SbdDisk(
        device,
        uuid=fields.get("uuid", ""),
        watchdog=number(fields.get("watchdog")),
        allocate=number(fields.get("allocate")),
        loop=number(fields.get("loop")),
        msgwait=number(fields.get("msgwait")),
    )


def read_list(output: str) -> tuple[SbdSlot, ...]:
    """Reads the output of `sbd list`: lines with number, node, message and sender, separated by tabs."""
    lines = (line.split("\t") for line in output.splitlines())
    return tuple(SbdSlot(*fields[1:4]) for fields in lines if len(fields) == 4)


# Reads the watchdogs from /sys only, as opening a watchdog arms it.

FOLDER = "/sys/class/watchdog"
SOFTDOG = "softdog"
CMDLINE = "/proc/cmdline"


def watchdogs(world: World) -> Watchdogs | Unknown:
    names = world.names(FOLDER)
    if isinstance(names, Unknown):
        # Without a watchdog driver, the kernel does not have this folder.
        return Watchdogs() if names.kind is Missing.NO_FILE else names
    return Watchdogs(tuple(_watchdog(world, name) for name in names))


def _watchdog(world: World, name: str) -> Watchdog:
    def attribute(key: str) -> str:
        data = world.read(f"{FOLDER}/{name}/{key}", 256)
        return "" if isinstance(data, Unknown) else data.decode("utf-8", "replace").strip()

    state = attribute("state")
    return Watchdog(
        name,
        attribute("identity"),
        None if not state else state == "active",
        number(attribute("timeout")),
        number(attribute("max_timeout")),
    )


def softdog(world: World) -> Softdog | Unknown:
    modules = world.read("/proc/modules")
    if isinstance(modules, Unknown):
        return modules
    loaded = any(line.split(" ")[0] == SOFTDOG for line in lines(modules))
    return Softdog(loaded, _at_boot(world), _denied(world)) if loaded else Softdog()


def _at_boot(world: World) -> str:
    """Returns the file that loads softdog at boot, from modules-load.d(5) or the kernel command line, or an
    empty string."""
    for path in files(world, "modules-load.d"):
        if any(line.strip().replace("-", "_") == SOFTDOG for line in lines(world.read(path))):
            return path
    for line in lines(world.read(CMDLINE, 65536)):
        for word in line.split():
            name, _, value = word.replace("-", "_").partition("=")
            if name.removeprefix("rd.") == "modules_load" and SOFTDOG in value.split(","):
                return CMDLINE
    return ""


def _denied(world: World) -> str:
    for path in files(world, "modprobe.d"):
        for line in lines(world.read(path)):
            if line.replace("-", "_").split()[:2] == ["blacklist", SOFTDOG]:
                return path
    return ""


# The action of systemd-logind when the power button is pressed: its settings and its current state.

UNIT = "systemd-logind.service"
CONF = "systemd/logind.conf"
ASK = (
    "busctl --auto-start=no get-property org.freedesktop.login1 /org/freedesktop/login1"
    " org.freedesktop.login1.Manager HandlePowerKey"
).split()
ACTIONS = frozenset(
    "ignore poweroff reboot halt kexec suspend hibernate hybrid-sleep suspend-then-hibernate sleep"
    " soft-reboot lock factory-reset".split()
)
"""The valid values of HandlePowerKey. systemd-logind logs and ignores all other words, and these in upper
case."""


def power_key(world: World) -> PowerKey | Unknown:
    shown = show(world, (UNIT,), ("ActiveState",))
    if isinstance(shown, Unknown):
        return shown
    active = shown.get(UNIT, {}).get("ActiveState") == "active"
    setting = PowerKey(active=active)
    main = next((path for path in _main() if not isinstance(world.stat(path), Unknown)), None)
    for path in (*((main,) if main else ()), *files(world, f"{CONF}.d")):
        data = world.read(path, 1 << 20)
        for line, action in read_actions(
            "" if isinstance(data, Unknown) else data.decode("latin-1")
        ):
            setting = PowerKey(action, path, line, active)
    result = ask(optional(world), *ASK, having='s "') if active else Unknown("it is not running")
    match = None if isinstance(result, Unknown) else re.fullmatch(r's "([\w-]+)"\s*', result.out)
    return setting._replace(running=match[1]) if match else setting


def _main() -> tuple[str, ...]:
    """Returns the possible paths of logind.conf. The first one that exists is used."""
    return tuple(f"{top}/{CONF}" for top in FOLDERS)


def read_actions(text: str) -> Iterator[tuple[str, str]]:
    """Yields the lines that set HandlePowerKey, with their values. See systemd.syntax(7)."""
    section = ""
    for line in text.replace("\\\n", " ").splitlines():
        line = line.strip()
        if line.startswith("["):
            section = line
        name, _, value = line.partition("=")
        if section == "[Login]" and name.strip() == "HandlePowerKey" and value.strip() in ACTIONS:
            yield line, value.strip()


PROBES = (
    Probe(FenceDevices, "fence devices", devices),
    Probe(FenceHistory, "history of fencing", history),
    Probe(SbdDisks, "SBD disks", sbd_disks, in_bundle=_settings),
    Probe(Watchdogs, "watchdogs", watchdogs),
    Probe(Softdog, "softdog", softdog),
    Probe(PowerKey, "power key", power_key, in_bundle=lambda world: world.stat(f"/etc/{CONF}")),
)


READS = (
    "crm_node -l",
    rf"stonith_admin (--list-registered|-l .+|--history \* --verbose) {XML}",
    "sbd -d /.* (dump|list)",
    " ".join(ASK),
    f"/{CONF}.*",
)
