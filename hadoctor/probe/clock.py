"""The time services of this node, and whether its clock is synchronised."""

from __future__ import annotations

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.clock import Clock, Synchronization, TimeDaemon
from hadoctor.model.distributions import CHRONY_UNITS
from hadoctor.probe import chrony, ntp, timesyncd
from hadoctor.probe.clock_steps import steps
from hadoctor.probe.gather import Probe
from hadoctor.probe.identity import CONTAINERS, virtualization
from hadoctor.probe.processes import running
from hadoctor.probe.systemctl import enabled, show
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

UNITS = {
    "chrony": CHRONY_UNITS,
    "ntp": ("ntp", "ntpd", "ntpsec"),
    "timesyncd": ("systemd-timesyncd",),
    "openntpd": ("openntpd",),
}
"""The units of each service, with the names in the distributions."""
PROCESSES = {"chronyd": "chrony", "ntpd": "ntp", "systemd-timesyncd": "timesyncd"}
HELPERS = ("ptp4l", "phc2sys", "vmtoolsd", "VBoxService", "qemu-ga")
"""Programs that can set the clock; whether they do is unknown."""
_PROPERTIES = ("UnitFileState", "ActiveState", "Conflicts")


def clock(world: World) -> Clock | Unknown:
    processes = running(world, (*PROCESSES, *HELPERS))
    if isinstance(processes, Unknown):
        return processes
    daemons = _daemons(world, {PROCESSES[p] for p in processes if p in PROCESSES})
    state = _state(optional(world), [d.kind for d in daemons if d.running])
    kind = virtualization(world)
    starts = [one.started for name, one in processes.items() if name in PROCESSES]
    return Clock(
        daemons,
        tuple(sorted(p for p in processes if p in HELPERS)),
        state if isinstance(state, Synchronization) else None,
        state.why if isinstance(state, Unknown) else "",
        steps(optional(world), [d.kind for d in daemons if d.running or d.enabled]),
        min((world.now() - start for start in starts if start is not None), default=None),
        kind in CONTAINERS,
        kind not in ("none", "") and kind not in CONTAINERS,
    )


def _daemons(world: World, processes: set[str]) -> tuple[TimeDaemon, ...]:
    shown = show(world, (f"{u}.service" for units in UNITS.values() for u in units), _PROPERTIES)
    properties = {} if isinstance(shown, Unknown) else shown
    found = []
    for kind, units in UNITS.items():
        # chronyd.service may be an alias of chrony.service: the first existing one counts.
        unit = next((u for u in units if _usable(properties, u)), "")
        own = properties.get(f"{unit}.service", {})
        active = own.get("ActiveState") == "active"
        failed = own.get("ActiveState") == "failed"
        # OpenNTPD's process is also called ntpd; only systemd can tell them apart.
        runs = active if kind == "openntpd" else kind in processes
        if kind == "ntp" and runs and not active and _active(properties, "openntpd"):
            runs = False
        if unit or runs:
            found.append(
                TimeDaemon(
                    kind,
                    unit,
                    runs,
                    enabled(own.get("UnitFileState", "")) if unit else None,
                    tuple(c for c in own.get("Conflicts", "").split() if c != "shutdown.target"),
                    failed,
                    chrony.refusal(world) if failed and kind == "chrony" else "",
                )
            )
    return tuple(found)


def _usable(properties: dict[str, dict[str, str]], unit: str) -> bool:
    """Whether a unit is installed and not masked."""
    # systemd does not report an alias of a masked unit as masked: its LoadState is `error`.
    own = properties.get(f"{unit}.service", {})
    masked = own.get("UnitFileState", "").startswith("masked")
    return own.get("LoadState") in ("loaded", "merged") and not masked


def _active(properties: dict[str, dict[str, str]], unit: str) -> bool:
    return properties.get(f"{unit}.service", {}).get("ActiveState") == "active"


def _state(world: World, kinds: list[str]) -> Synchronization | Unknown:
    """The status of the running daemon; if there are several, the best status."""
    asked = {"chrony": chrony.state, "ntp": ntp.state, "timesyncd": timesyncd.state}
    found: Synchronization | Unknown = Unknown("no time service is running", Missing.NOT_RUNNING)
    for kind in kinds:
        if kind not in asked:
            found = Unknown(f"{kind} gives no status")
            continue
        said = asked[kind](world)
        if (
            isinstance(said, Synchronization)
            and (isinstance(found, Unknown) or not found.synchronized)
        ) or isinstance(found, Unknown):
            found = said
    return found


PROBES = (Probe(Clock, "clock", clock, in_bundle=lambda world: show(world, ("ntpd.service",), ())),)
