"""Reads chronyd's status. `chronyc -c` prints values between commas, chronyc(1); support bundles have the
plain output instead."""

from __future__ import annotations

import re

from hadoctor.collect.probe.commands import field_value, run_checked
from hadoctor.collect.probe.declarations import BundledCommand
from hadoctor.collect.probe.failed_queries import best_effort, ignoring_failures
from hadoctor.collect.probe.world import PlainOutput, World
from hadoctor.facts import Unknown
from hadoctor.facts.node.time_sync import Synchronization, TimeSource

TRACKING = ("chronyc", "-n", "-c", "tracking")
_REFERENCE, _ADDRESS, _CHRONY_STRATUM, _TIME, _OFFSET = range(5)
"""Positions of the values in the output of `chronyc -c tracking`, as is `_LEAP`."""
_LEAP = 13
ALL_SOURCES = "chronyc -N -c sources -a"
"""Lists the sources by their configured names, also those that do not resolve (since chrony 4.0)."""
NTP_DATA = BundledCommand("chronyc -n ntpdata", "Remote address", ("chronyc_ntpdata",))
ACTIVITY = BundledCommand("chronyc activity", "sources online")
_FATAL = "Fatal error : "


def chrony_state(world: World) -> Synchronization | Unknown:
    result = run_checked(world, *TRACKING)
    if isinstance(result, Unknown):
        return result
    state = (
        read_plain_tracking(result.out)
        if isinstance(result, PlainOutput)
        else read_tracking(result.out)
    )
    sources = run_checked(world, "chronyc", "-n", "-c", "sources", required_text=",")
    if isinstance(state, Unknown) or isinstance(sources, Unknown):
        return state
    state = state.with_sources(read_sources(sources.out, plain=isinstance(sources, PlainOutput)))
    # A source that is set offline stays selected, but no longer counts as reachable.
    is_troubled = state.unselected_sources or not state.reachable
    return _with_chrony_reasons(world, state) if is_troubled else state


def _with_chrony_reasons(world: World, state: Synchronization) -> Synchronization:
    """Asks chronyd why it has selected no source. Only root gets all answers, and none is essential."""
    world = ignoring_failures(world)

    def ask(line: str) -> str:
        result = run_checked(world, *line.split())
        return "" if isinstance(result, Unknown) else result.out

    if not state.sources:
        names = (source.address for source in read_sources(ask(ALL_SOURCES)))
        return state._replace(unresolved_names=tuple(dict.fromkeys(names)))
    reports = {
        field_value(report, "Remote address").partition(" ")[0]: report
        for report in ask(NTP_DATA.line).split("\n\n")
    }
    sources = []
    for source in state.unselected_sources:
        report = reports.get(source.address, "")
        seconds = re.match(r"\d{1,9}\.\d+", field_value(report, "Root dispersion"))
        sources.append(
            source._replace(
                synchronized=field_value(report, "Leap status") != "Not synchronised",
                dispersion=float(seconds[0]) if seconds else 0.0,
            )
        )
    offline = re.search(r"(?m)^0 sources online\n[1-9]\d* sources offline", ask(ACTIVITY.line))
    return state._replace(unselected_sources=tuple(sources), offline=bool(offline))


def selected_source_name(world: World) -> str:
    """Returns the configured name of the server or pool that chronyd follows, or an empty string."""
    result = run_checked(world, *ALL_SOURCES.split())
    sources = [] if isinstance(result, Unknown) else read_sources(result.out)
    return next((source.address for source in sources if source.mark == "*"), "")


def chrony_config_error(world: World) -> str:
    """Returns the error in chronyd's configuration. Returns an empty string if there is none, or if chronyd
    cannot check it (before 4.1)."""
    result = best_effort(world).run("chronyd", "-p")
    errors = "" if isinstance(result, Unknown) else result.err
    fatal = (line.partition(_FATAL)[2] for line in errors.splitlines())
    return next((why for why in fatal if " in file " in why), "")


def read_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc -c tracking`."""
    line = next((row for row in output.splitlines() if row.count(",") >= _LEAP), "")
    return _tracking_state(line.split(","))


def read_plain_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc tracking`."""
    reference, _, address = field_value(output, "Reference ID").partition(" ")
    seconds, _, direction = field_value(output, "System time").partition(" ")
    fields = [""] * (_LEAP + 1)
    fields[_REFERENCE] = reference
    fields[_ADDRESS] = address.strip("()")
    fields[_CHRONY_STRATUM] = field_value(output, "Stratum")
    fields[_OFFSET] = f"-{seconds}" if "fast" in direction else seconds
    fields[_LEAP] = field_value(output, "Leap status")
    return _tracking_state(fields)


def _tracking_state(fields: list[str]) -> Synchronization | Unknown:
    """Returns the state for the values of a tracking report, in the order of `chronyc -c`.

    Saved facts store these values with commas between them, whichever form they were read from.
    """
    try:
        stratum, offset = int(fields[_CHRONY_STRATUM]), float(fields[_OFFSET])
    except (ValueError, IndexError):
        return Unknown("unexpected output of 'chronyc tracking'")
    # chronyc's offset is positive if the system clock is behind the true time ("slow of NTP time" in the
    # plain output), so its sign is reversed here.
    return Synchronization(
        command=" ".join(TRACKING),
        line=",".join(fields),
        synchronized=fields[_LEAP].strip() != "Not synchronised",
        source="" if fields[_REFERENCE] == "00000000" else fields[_ADDRESS],
        stratum=stratum,
        offset=-offset,
    )


def read_sources(output: str, *, plain: bool = False) -> list[TimeSource]:
    """Reads the output of `chronyc -c sources`, or of `chronyc sources` if `plain` is set."""
    sources = []
    for line in output.splitlines():
        # The plain form has nothing between the characters for the mode and the state: `^*`.
        fields = [*line[:2], *line[2:].split()] if plain else line.split(",")
        # The fields are mode (`^` server, `=` peer, `#` reference clock), state, address, stratum, poll,
        # reach and the time of the last sample.
        if len(fields) >= 7 and fields[0] in ("^", "=", "#"):
            sources.append(TimeSource(fields[2], fields[5] not in ("0", ""), fields[1]))
    return sources
