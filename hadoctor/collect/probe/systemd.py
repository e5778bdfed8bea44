"""Probes for the units of the cluster and of its services."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.configuration import CIB_PATH, decode_lines
from hadoctor.collect.probe.gather import Probe, expecting, note_failure, optional
from hadoctor.collect.probe.identity import runs_systemd
from hadoctor.collect.probe.query import run_checked
from hadoctor.collect.probe.tasks import LogExcerpt, possible_units, read_journal
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import CONTEXT_LINES, MAX_KEPT_LENGTH, error_lines, quotable
from hadoctor.facts.node.services import (
    UNIT_TYPES,
    Override,
    Restarting,
    Restarts,
    Service,
    Services,
    UnitFiles,
)
from hadoctor.model.pacemaker.services import UNIT_CLASSES, UNITS_BY_AGENT

# Reads the properties of units with `systemctl show`.

UNIT_FOLDERS = tuple(
    f"{folder}/systemd/system" for folder in ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
)
"""The folders with unit files, the most important first: systemd.unit(5)."""
_GENERATED_FOLDERS = (
    *(
        f"/run/systemd/{name}"
        for name in "generator generator.early generator.late transient".split()
    ),
    *(f"{folder}/systemd/system.attached" for folder in ("/etc", "/run")),
)


def show_units(
    world: World, units: Iterable[str], properties: Iterable[str]
) -> dict[str, dict[str, str]] | Unknown:
    """Returns the requested properties of each unit, by the name given in `units`. Units that are not
    installed are left out."""
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    folders = [*UNIT_FOLDERS, *_GENERATED_FOLDERS]
    units = list(units)
    possible = expecting(world, Missing.NO_PERMISSION).on_node(possible_units, units, folders)
    if not (units := units if isinstance(possible, Unknown) else list(possible)):
        return {}
    wanted = ",".join(("LoadState", *properties))
    result = run_checked(world, "systemctl", "show", "--no-pager", f"--property={wanted}", *units)
    if isinstance(result, Unknown):
        return result
    blocks = read_show(result.out)
    if len(blocks) != len(units):
        return note_failure(world, Unknown("unexpected output of 'systemctl show'"))
    pairs = zip(units, blocks, strict=True)
    return {unit: values for unit, values in pairs if values.get("LoadState") != "not-found"}


def read_show(output: str) -> list[dict[str, str]]:
    """Reads the output of `systemctl show`: a block of NAME=VALUE lines for each unit, separated by empty
    lines."""
    blocks = []
    for block in output.split("\n\n"):
        pairs = (line.partition("=") for line in block.splitlines())
        values = {name: value for name, equals, value in pairs if equals}
        if values:
            blocks.append(values)
    return blocks


def starts_at_boot(state: str) -> bool | None:
    """Returns whether a unit with this UnitFileState starts at boot."""
    if state in ("enabled", "enabled-runtime", "linked", "linked-runtime"):
        return state.startswith("enabled")
    return False if state in ("disabled", "masked", "masked-runtime") else None


# The state of the cluster's services: `systemctl show`, or the links of old init scripts.

CLUSTER_SERVICES = (
    "corosync pacemaker sbd corosync-qdevice corosync-qnetd pcsd pacemaker_remote hawk booth dlm"
    " corosync-notifyd"
).split()
PROPERTIES = (
    "Id UnitFileState ActiveState SubState Result ExecMainStatus NRestarts DropInPaths FragmentPath"
    " NeedDaemonReload After Wants Requires KillMode SendSIGKILL TimeoutStopUSec"
    " TimeoutStartUSec MemoryMax"
).split()
RUNLEVELS = ("/etc/rc2.d", "/etc/rc3.d", "/etc/rc5.d", "/etc/rc.d/rc3.d", "/etc/rc.d/rc5.d")
"""The runlevels for normal operation."""
_SECONDS_PER_UNIT = {
    "s": 1.0,
    "ms": 1e-3,
    "us": 1e-6,
    "min": 60.0,
    "h": 3600.0,
    "d": 86400.0,
    "w": 604800.0,
}
_TIME_SPAN = re.compile(r"(\d+(?:\.\d+)?)(us|ms|s|min|h|d|w)\b")


def services(world: World) -> Services | Unknown:
    if not runs_systemd(world):
        return _sysv_services(world)
    names = [f"{name}.service" for name in CLUSTER_SERVICES]
    shown = show_units(world, names, PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    world = optional(world)
    states = [
        add_failure_reasons(
            world,
            read_service(unit.removesuffix(".service"), values),
            values.get("Requires", "").split(),
        )
        for unit, values in shown.items()
    ]
    return Services(
        tuple(
            world.each(
                lambda service: service._replace(
                    stale=service.stale or _has_unread_drop_in(world, service)
                ),
                states,
            )
        )
    )


def _has_unread_drop_in(world: World, service: Service) -> bool:
    """Returns whether a unit has a drop-in file that is not among the DropInPaths that systemd has read.
    systemd's own NeedDaemonReload misses that if the drop-in's folder is new (systemd 252)."""
    if service.masked:
        return False  # systemd reports no drop-ins for a masked unit.
    known = {path.rpartition("/")[2] for path in service.drop_ins}
    seen: dict[str, bool] = {}
    paths = [f"{folder}/{service.name}.service.d" for folder in UNIT_FOLDERS]
    for path, names in zip(paths, world.listings(paths), strict=True):
        for name in () if isinstance(names, Unknown) else names:
            if name.endswith(".conf") and name not in seen:
                # An empty drop-in, or a link to /dev/null, disables all others with its name.
                state = world.stat(f"{path}/{name}")
                is_file = not isinstance(state, Unknown) and state.kind == "file"
                seen[name] = is_file and not isinstance(state, Unknown) and state.size > 0
    return any(effective for name, effective in seen.items() if name not in known)


def read_service(name: str, properties: dict[str, str]) -> Service:
    def text(key: str) -> str:
        return properties.get(key, "")

    def words(*keys: str) -> tuple[str, ...]:
        return tuple(word for key in keys for word in text(key).split())

    refused = text("LoadState") in ("bad-setting", "error")
    return Service(
        name,
        starts_at_boot(text("UnitFileState")),
        text("UnitFileState"),
        text("ActiveState"),
        text("SubState"),
        text("Result"),
        int(text("ExecMainStatus")) if text("ExecMainStatus").isdecimal() else 0,
        int(text("NRestarts")) if text("NRestarts").isdecimal() else 0,
        words("DropInPaths"),
        text("FragmentPath"),
        # systemd always reports NeedDaemonReload=yes for a unit that it rejects, so that says nothing.
        text("NeedDaemonReload") == "yes" and not refused,
        words("After"),
        words("Wants", "Requires"),
        text("KillMode"),
        {"yes": True, "no": False}.get(text("SendSIGKILL")),
        read_time_span(text("TimeoutStopUSec")),
        read_time_span(text("TimeoutStartUSec")),
        int(text("MemoryMax")) if text("MemoryMax").isdecimal() else None,
        sh("systemctl show {}.service", name),
        refused,
    )


def read_time_span(text: str) -> float | None:
    """Returns the seconds of a value like `1min 30s`, or None for `infinity` or an invalid value."""
    parts = _TIME_SPAN.findall(text)
    return sum(float(amount) * _SECONDS_PER_UNIT[unit] for amount, unit in parts) if parts else None


def _sysv_services(world: World) -> Services | Unknown:
    links: dict[str, str] = {}
    has_runlevels = False
    for folder in RUNLEVELS:
        names = world.names(folder)
        if isinstance(names, Unknown):
            continue
        has_runlevels = True
        for name in names:
            link = re.fullmatch(r"S\d\d(.+)", name)
            if link:
                links.setdefault(link[1], f"{folder}/{name}")
    if not has_runlevels:
        return Unknown("neither systemd nor init scripts found: unknown what starts services")
    states = []
    scripts = world.stats([f"/etc/init.d/{name}" for name in CLUSTER_SERVICES])
    for name, script in zip(CLUSTER_SERVICES, scripts, strict=True):
        if name in links:
            states.append(Service(name, True, origin=links[name]))
        elif not isinstance(script, Unknown):
            states.append(Service(name, False, origin=f"/etc/init.d/{name}"))
    return Services(tuple(states), systemd=False)


# What may keep a daemon of the cluster from starting: its drop-ins, the units that it requires, and
# what it logged last.

DAEMONS = ("corosync", "pacemaker", "sbd", "corosync-qdevice")
EXITED_RESULTS = ("exit-code", "start-limit-hit", "protocol", "timeout")
"""The results of a unit whose daemon may have logged why it failed. A daemon that was killed has not."""
LOADER_EXIT_CODE = 127
"""The exit code of a program that lacks a library."""
VERSION_COMMANDS = {"corosync": ("corosync", "-v"), "pacemaker": ("pacemakerd", "--version")}
JOURNAL_LINES_MAX = 200
"""Maximum number of lines to read from the journal. Pacemaker logs dozens while it shuts down after an
error."""
LAST_LINES_SECONDS = 5.0
"""A daemon logs why it gives up within this time before its last line."""
_SETTING = re.compile(r"\s*([A-Z]\w*)\s*=\s*(.*)")
_PRIVATE_SETTINGS = ("Environment=", "SetCredential", "StandardInput", "Exec")
"""Settings with free text, which may hold a password."""


def add_failure_reasons(world: World, service: Service, requires: list[str]) -> Service:
    """Returns a daemon's service with its overrides and, if it is not running, with the possible
    reasons."""
    if service.name not in DAEMONS:
        return service
    service = service._replace(overrides=tuple(_overrides(world, service)))
    if service.gave_up or (service.active != "active" and service.result in EXITED_RESULTS):
        return service._replace(
            last_lines=_last_lines(world, service), loader_error=_loader_error(world, service)
        )
    if service.active == "inactive" and service.drop_ins:
        return service._replace(
            failed_requirements=_failed_units(world, requires),
            unmet_condition=_has_unmet_condition(world, service),
        )
    return service


def _overrides(world: World, service: Service) -> Iterator[Override]:
    for path in service.drop_ins:
        continued = False
        for line in decode_lines(world.read(path, 65536)):
            setting = None if continued else _SETTING.match(line)
            continued = line.endswith("\\")
            if setting and setting[2]:
                value = (
                    "…" if f"{setting[1]}=".startswith(_PRIVATE_SETTINGS) else setting[2].strip()
                )
                yield Override(path, f"{setting[1]}={value}"[:MAX_KEPT_LENGTH])


def _properties(world: World, service: Service, *names: str) -> dict[str, str]:
    unit = f"{service.name}.service"
    shown = show_units(world, (unit,), names)
    return {} if isinstance(shown, Unknown) else shown.get(unit, {})


def _has_unmet_condition(world: World, service: Service) -> bool:
    # ConditionResult is also "no" before the first start, but then there is no timestamp.
    values = _properties(world, service, "ConditionResult", "ConditionTimestamp")
    return values.get("ConditionResult") == "no" and bool(values.get("ConditionTimestamp"))


def _loader_error(world: World, service: Service) -> str:
    """Returns the error of a daemon that lacks a library. The units discard standard error, so this runs
    the program to get it."""
    if service.status != LOADER_EXIT_CODE or service.name not in VERSION_COMMANDS:
        return ""
    result = world.run(*VERSION_COMMANDS[service.name])
    return "" if isinstance(result, Unknown) or result.ok else quotable(result.err.strip())


def _last_lines(world: World, service: Service) -> tuple[str, ...]:
    invocation = _properties(world, service, "InvocationID").get("InvocationID")
    matches = [f"_SYSTEMD_INVOCATION_ID={invocation}"]
    # The period has no limits (0, 0), and the empty clue selects every line.
    excerpt = (
        world.on_node(read_journal, 0, 0, matches, JOURNAL_LINES_MAX, {"": 0})
        if invocation
        else None
    )
    if not isinstance(excerpt, LogExcerpt) or not excerpt.records:
        return ()
    last = [
        record.line
        for record in excerpt.records
        if record.time >= excerpt.records[-1].time - LAST_LINES_SECONDS
    ]
    return lines_to_quote(last)


def lines_to_quote(last: list[str]) -> tuple[str, ...]:
    """Returns which of a daemon's last lines to quote: its error messages if there are any, otherwise the
    final lines."""
    chosen = error_lines(last)[:CONTEXT_LINES] or last[-CONTEXT_LINES:]
    return tuple(map(quotable, chosen))


def _failed_units(world: World, requires: list[str]) -> tuple[str, ...]:
    # systemctl would take the root file system, -.mount, for an option.
    units = [unit for unit in requires if unit[0].isalnum()]
    shown = show_units(world, units, ("ActiveState",)) if units else {}
    states = {} if isinstance(shown, Unknown) else shown
    return tuple(unit for unit, values in states.items() if values.get("ActiveState") == "failed")


# Units of clustered services: which start at boot, and which run.
#
# The probe only asks for units that a resource may use. To list all units, systemd reads every unit
# file, which takes a second on a busy host, and meanwhile it answers nobody else.

LIST_UNIT_FILES = "systemctl list-unit-files --no-legend --no-pager --full".split()
LIST_ACTIVE_UNITS = (
    "systemctl list-units --no-legend --no-pager --full --plain --state=active".split()
)
UNITS_MAX = 500
"""Maximum number of names from the CIB to check."""
PRIMITIVE_TAG = re.compile(rb"<(?:primitive|template)\b[^<>]*>")
_CLASS = re.compile(rf'\bclass="(?:{"|".join(UNIT_CLASSES)})"'.encode())
# The name of a unit. The pattern excludes wildcards, which systemctl would expand.
_TYPE = re.compile(rb'\btype="([\w@:.\\-]+)"')


def unit_files(world: World) -> UnitFiles | Unknown:
    if isinstance(world.stat("/run/systemd/system"), Unknown):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    names = {name for names in UNITS_BY_AGENT.values() for name in names.split()}
    stored = optional(world).read(CIB_PATH)
    clustered = [] if isinstance(stored, Unknown) else sorted(set(units_in_cib(stored)))[:UNITS_MAX]
    names.update(clustered)
    active = _active_units(world, clustered) if clustered else ()
    stems = sorted({name.removesuffix(".service") for name in names})
    patterns = [f"{stem}.{kind}" for stem in stems for kind in UNIT_TYPES]
    # Newer releases give exit code 1 if none of them exists.
    result = run_checked(world, *LIST_UNIT_FILES, "--", *patterns, codes=(0, 1), having=".")
    if isinstance(result, Unknown):
        return result
    if result.code and result.err.strip():
        return Unknown(f"systemctl list-unit-files: {result.err.strip().splitlines()[-1]}")
    return read_unit_files(result.out)._replace(active=active)


def _active_units(world: World, names: list[str]) -> tuple[str, ...]:
    result = run_checked(
        world,
        *LIST_ACTIVE_UNITS,
        "--",
        *(f"{name.removesuffix('.service')}.service" for name in names),
    )
    return (
        () if isinstance(result, Unknown) else tuple(re.findall(r"^\S+", result.out, re.MULTILINE))
    )


def units_in_cib(stored: bytes) -> Iterator[str]:
    """Yields the unit of each resource that is a systemd unit or init script, from a CIB as Pacemaker
    stores it."""
    for tag in PRIMITIVE_TAG.finditer(stored):
        name = _TYPE.search(tag[0])
        if name and _CLASS.search(tag[0]):
            yield name[1].decode("ascii")


def read_unit_files(output: str) -> UnitFiles:
    """Reads the output of `systemctl list-unit-files`: lines with a unit, its state, and in newer releases
    the preset."""
    lines = (line.split() for line in output.splitlines())
    return UnitFiles({words[0]: words[1] for words in lines if len(words) >= 2})


# Running units of clustered services that systemd restarts automatically.

_AGENT = re.compile(rb'<(?:primitive|template)\b[^<>]*\btype="([\w-]+)"')
_RESTART_PROPERTIES = ("Id", "ActiveState", "SubState", "Restart", "FragmentPath")


def restarts(world: World) -> Restarts | Unknown:
    stored = world.read(CIB_PATH)
    if isinstance(stored, Unknown):
        return stored
    names = sorted(set(_clustered_services(stored)))[:UNITS_MAX]
    if not names:
        return Restarts()
    shown = show_units(world, names, _RESTART_PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    restarting = []
    for name, values in shown.items():
        is_running = values.get("ActiveState") == "active" and values.get("SubState") == "running"
        if is_running and values.get("Restart", "no") != "no" and values.get("Id", name) == name:
            restarting.append(Restarting(name, values["Restart"], values.get("FragmentPath", "")))
    return Restarts(tuple(restarting))


def _clustered_services(stored: bytes) -> Iterator[str]:
    """Yields the service units that the CIB's resources are, or that belong to the programs their agents
    run."""
    for name in units_in_cib(stored):
        stem = name.removesuffix(".service")
        # A template without an instance name never runs. A name with a dot is taken for another type of
        # unit, and systemctl would take one with a leading dash for an option.
        if not stem.endswith("@") and "." not in stem and not stem.startswith("-"):
            yield f"{stem}.service"
    for agent in _AGENT.finditer(stored):
        yield from (f"{unit}.service" for unit in UNITS_BY_AGENT.get(agent[1].decode(), "").split())


PROBES = (
    Probe(Services, "services", services, in_bundle=True),
    Probe(UnitFiles, "units at boot", unit_files, in_bundle=True),
    Probe(Restarts, "restarts by systemd", restarts, in_bundle=True),
)


READS = (
    "systemctl show --no-pager --property=.*",
    r"/systemd/system/(?:corosync|pacemaker|sbd)[^/]*\.d/.*",
    f"{' '.join(LIST_UNIT_FILES)} -- .*",
    f"{' '.join(LIST_ACTIVE_UNITS)} -- .*",
)
