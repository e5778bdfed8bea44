"""Explains an absence by cluster software that was stopped, or that died."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import in_order, instruction
from hadoctor.diagnosis.correlation import COMMAND_DELAY, Effect, last_command
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes.absence_case import AbsenceCase, AbsenceCause
from hadoctor.diagnosis.history.nodes.absences import DEATH_KINDS, STOP_KINDS
from hadoctor.diagnosis.history.nodes.event_index import INF
from hadoctor.diagnosis.history.nodes.splits import SAME_CHANGE_WINDOW
from hadoctor.facts.logs.incidents import Trigger
from hadoctor.phrase import FIX_COMMAND, drain_command

_CRASH_SIGNALS = {"4", "6", "7", "8", "11", "ILL", "ABRT", "BUS", "FPE", "SEGV"}
"""The signals that mean a crash and not a kill, by number and by name."""
_FATAL_ERROR_TO_STOP = 60.0
"""The maximum seconds from a fatal error of Pacemaker to the stop of corosync that ends its shutdown."""


def explain_stop_or_death(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by an orderly stop of the node or its cluster software, or by the death of a
    daemon."""
    first = next(iter(case.early_events(*STOP_KINDS, *DEATH_KINDS)), None)
    alive = case.absence.first("fenced-alive")
    # A node that hears of its own fencing stops Pacemaker. That stop is an effect, not the cause.
    if first and alive and alive.time <= first.time + ROUNDING_ERROR:
        return None
    # Pacemaker shuts down when corosync dies, and may log that before the death is logged. So a death at
    # about the time of the first sign takes precedence over a stop.
    first_deaths = [
        death
        for death in case.early_events(*DEATH_KINDS)
        if first and death.time <= first.time + ROUNDING_ERROR
    ]
    ending = next(iter(case.early_events("corosync-ending")), None)
    if ending and (fatal := _fatal_error_before(case, ending)):
        return _describe_death(case, fatal, fatal)
    # If Pacemaker's daemons died only because corosync was stopped under them, the cause is that stop.
    if (
        first_deaths
        and ending
        and {death.kind for death in first_deaths} <= {"corosync-lost", "daemon-died"}
    ):
        if ending.time <= first_deaths[0].time + ROUNDING_ERROR:
            return _describe_stop(case, ending)
    elif first and first.kind in STOP_KINDS and not first_deaths:
        return _describe_stop(case, first)
    if first:
        return _describe_death(case, _root_death(case.early_events(*DEATH_KINDS)), first)
    if case.split and case.split.orderly:
        text = f"{case.name_or_it} left the cluster in an orderly way"
        unknown = (f"who or what stopped corosync on {case.node}",)
        return AbsenceCause(
            Trigger.SHUT_DOWN,
            text,
            case.split.time,
            (),
            unknown,
            logs_wanted_from=case.missing_logs,
        )
    return None


def _fatal_error_before(case: AbsenceCase, ending: NodeEvent) -> NodeEvent | None:
    """Returns the fatal error after which Pacemaker stopped corosync. That stop looks like an orderly one,
    and comes only when all of Pacemaker's daemons have ended."""
    since, until = ending.time - _FATAL_ERROR_TO_STOP, ending.time - ROUNDING_ERROR
    events = case.events.find("daemon-died", "pacemakerd", on=case.node, since=since, until=until)
    latest = [event for event in events if event.kind == "pacemakerd" or event.get("fatal")][-1:]
    return next((event for event in latest if event.get("fatal")), None)


def _root_death(deaths: Sequence[NodeEvent]) -> NodeEvent:
    """Returns the death that caused the others. Pacemaker's daemons exit when they lose corosync, so those
    exits do not count."""
    lost = min((death.time for death in deaths if death.kind == "corosync-lost"), default=INF)
    independent = [
        death
        for death in deaths
        if death.kind != "daemon-died" or death.time < lost - ROUNDING_ERROR
    ]
    return min(independent, key=lambda death: DEATH_KINDS.index(death.kind))


def _describe_stop(case: AbsenceCase, first: NodeEvent) -> AbsenceCause:
    """Describes an orderly stop, and who or what requested it. `first` is its earliest sign."""
    node, index, absence = case.node, case.events, case.absence
    host_stop, restart = absence.first("host-stopping", "ha-shutdown"), case.restart
    # A start within 30 seconds of the last sign of the stop makes it a restart.
    restarted_soon = restart and restart.time - absence.find(*STOP_KINDS)[-1].time < 30
    advice: str = instruction(
        f"before restarts and upgrades, use maintenance mode, or put {node} in standby with",
        drain_command(node),
    )
    if case.early_events("corosync-lost") and first.kind == "corosync-ending":
        text = f"corosync {case.where} was stopped while Pacemaker was running"
        advice = "stop Pacemaker before corosync"
    elif host_stop or (restart and restart.kind == "boot" and not case.fencing.success):
        powered_off = host_stop and host_stop.get("how") not in ("", "rebooting")
        text = f"{case.name_or_it} was {'rebooted' if restart and not powered_off else 'shut down'}"
    else:
        # Pacemaker alone was stopped, unless the node also left corosync's ring.
        software = "Pacemaker"
        if absence.splits or absence.first("corosync-ending"):
            software = (
                "corosync" if restarted_soon or first.kind == "corosync-ending" else "the cluster"
            )
        text = f"{software} {case.where} was {'restarted' if restarted_soon else 'stopped'}"
    text += (
        " in an orderly way"
        if case.name_or_it == node and not case.early_events("corosync-lost")
        else ""
    )
    beginning = host_stop or absence.first("pacemaker-stopping") or first
    software = {"corosync-ending": "corosync"}.get(beginning.kind, "Pacemaker")
    steps = [
        beginning.step("began to shut down" if host_stop else f"{software} began to stop", node)
    ]
    since, until = first.time - 2 * COMMAND_DELAY, first.time + ROUNDING_ERROR
    unknown: tuple[str, ...] = ()
    if command := last_command(index.commands(since, until), Effect.STOPS_NODE, node):
        text += f", after {command.user} ran '{command.text}'"
        steps.append(command.step())
    elif key := index.first("power-key", on=node, since=since, until=until):
        text += ", after its power button was pressed"
        steps.append(key.step("the power button was pressed, or its hypervisor did the same"))
    elif host_stop and host_stop.get("hypervisor"):
        text += ", at the request of its hypervisor"
    else:
        unknown = ("who or what requested it",)
    steps[0] = steps[0]._replace(shows_cause=True)
    advised = () if absence.first("ha-shutdown") else (advice,)
    start = min(step.time for step in steps)
    logs_wanted_from = case.missing_logs if unknown and beginning.node != node else ()
    if beginning.kind != "corosync-ending" and (ending := absence.first("corosync-ending")):
        steps.append(ending.step("corosync stopped"))
    cause = AbsenceCause(
        trigger=Trigger.SHUT_DOWN,
        text=text,
        start=start,
        steps=tuple(steps),
        open_questions=unknown,
        advice=advised,
        logs_wanted_from=logs_wanted_from,
    )
    return cause if case.early_events("corosync-lost") else cause._replace(conjunction="after")


def _describe_death(case: AbsenceCase, death: NodeEvent, first: NodeEvent) -> AbsenceCause:
    """Describes the death of a daemon. `death` is the most informative event about it, and `first` the
    earliest."""
    daemon, signal = death.get("daemon") or "corosync", death.get("signal")
    daemon = "pacemakerd" if daemon == "pacemaker" else daemon
    node, since = case.node, first.time - COMMAND_DELAY
    unknown, advice = f"why {daemon} exited", f"read what {daemon} logged last on {node}"
    if death.kind == "out-of-memory":
        how, unknown = "was killed by the kernel, which was out of memory", ""
        advice = f"find out what used the memory on {node} (the kernel logs the processes before the kill)"
    elif death.kind == "corosync-expelled":
        how = f"was told to exit by {case.events.node_names(death.get('id'))[0]} (corosync-cfgtool -k)"
        unknown, advice = "who requested it", ""
    elif signal in _CRASH_SIGNALS:
        how, unknown = f"crashed (signal {signal})", f"why {daemon} crashed"
        advice = f"look for a core dump on {node} (coredumpctl list), and check for an update"
    elif signal:
        how, unknown = f"was killed (signal {signal})", "who sent the signal"
        advice = f"find out who or what killed {daemon} on {node}"
    elif death.get("fatal"):
        how = "had a fatal error, so Pacemaker shut itself down"
        if error := case.events.first(
            "fatal-error", on=node, since=since, until=death.time + ROUNDING_ERROR
        ):
            how, death, unknown = f'{how}: "{error.get("text")}"', error, ""
            advice = in_order(f"correct that, and start Pacemaker on {node} with", FIX_COMMAND)
    elif death.get("hung"):
        how, unknown = "hung", f"why {daemon} hung"
    elif failed := case.events.first(
        "exited", on=node, since=since, until=first.time + SAME_CHANGE_WINDOW
    ):
        how, death = "exited with an error", failed
    else:
        how = "exited with an error" if death.get("status") else "exited unexpectedly"
    steps = [death.step(f"{daemon} {how}", decisive=True)]
    text = f"{daemon} {case.where} {how}"
    if command := last_command(
        case.events.commands(since, first.time + 1), Effect.KILLS_DAEMON, node
    ):
        text, unknown, advice = f"{text}, after {command.user} ran '{command.text}'", "", ""
        steps.append(command.step())
    start = min(first.time, *(step.time for step in steps))
    return AbsenceCause(
        trigger=Trigger.DAEMON_DIED,
        text=text,
        start=start,
        steps=tuple(steps),
        open_questions=(unknown,) if unknown else (),
        advice=(advice,) if advice else (),
    )
