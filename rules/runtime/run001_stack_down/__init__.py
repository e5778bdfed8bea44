"""# RUN001 stack-down

A daemon of the cluster is not running on this node, or does not answer.

Whether a daemon runs is asked of the kernel: systemd knows only the processes that it started itself.
"""

from collections.abc import Iterator

from hadoctor.command import Command, commands_in, in_order, instruction, sh
from hadoctor.condition import Condition
from hadoctor.defect import STOP_INTENTS, FailedWhileCutOff
from hadoctor.facts import Unknown
from hadoctor.facts.logs.explanations import explain_message
from hadoctor.facts.logs.quoting import error_lines, quote_best_line
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.services import UNIT_RESULTS, Blocker, Retest, Service, Services
from hadoctor.facts.node.unit_notes import log_notes
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Fix, Note, by_repair, guided
from hadoctor.phrase import FIX_COMMAND
from hadoctor.thing import daemon

RETEST_PHRASES = {
    True: "; {}",
    False: "; that was true at the time, but {}",
    None: "; it is unknown whether that is still true: {}",
}
"""What is appended to the logged reason, by `Retest.holds`."""


def not_running_finding(
    name: str,
    services: Services | Unknown,
    why: str,
    *,
    message_suffix: str = "",
    remedy: Fix | None = None,
    start: str = "",
    notes: tuple[Note, ...] = (),
    logged: tuple[str, ...] = (),
) -> Finding:
    """Returns the finding that the daemon `name` is not running, with what systemd knows about it.

    `message_suffix` is appended to the message. `remedy` replaces the advice to start the daemon. `start`
    is the service to start, if that starts this daemon as well. `logged` holds the last log lines of the
    daemon."""
    unit = None if isinstance(services, Unknown) or not services.systemd else services.get(name)
    at, state = evidence("/proc", f"no process of {name}"), ""
    if unit is not None and unit.active_state:
        result = f" Result={unit.result}" if unit.result else ""
        at = evidence(
            unit.origin or sh("systemctl show -- {}", name),
            f"ActiveState={unit.active_state}{result}",
        )
        # The last blocker in the chain is the root cause.
        lines = unit.blockers[-1].last_lines if unit.blockers else unit.last_lines
        known_lines = tuple(line for line in lines if explain_message(line))
        # What corosync logged in an earlier run does not explain why systemd holds it back or a signal
        # ended it.
        if unit.blockers or unit.unmet_condition or unit.signal or unit.failed_command:
            logged, notes = (), ()
        logged = logged or known_lines or tuple(error_lines(lines))
        state = _describe_state(unit, cause_logged=bool(quote_best_line(logged)))
        notes = (*(notes or log_notes(unit)), *_drop_in_notes(unit))
    if summary := quote_best_line(logged):
        message_suffix += f"; {'that unit' if unit and unit.blockers else 'it'} logged {summary}"
    if unit is not None and unit.retest:
        message_suffix += RETEST_PHRASES[unit.retest.holds].format(unit.retest.text)
        remedy = remedy or _remedy_after_retest(unit, unit.retest, start or name)
        if unit.retest.holds is False:
            # The advice for these lines is about a fault that is gone.
            notes = tuple(note._replace(text="at that time") for note in notes)
    if unit is not None and unit.active_state and not state and unit.enabled is False:
        # This is not in the message, which is quoted as repaired once the daemon has been started.
        notes = (*notes, Note(at, "not enabled at boot"))
    has_failed = unit is not None and unit.active_state == "failed"
    meanings = filter(None, map(explain_message, logged))
    was_cut_off = any(meaning.causes & Condition.CUT_OFF for meaning in meanings)
    return Finding(
        f"{name} is not running{state}{message_suffix}",
        at=at,
        why=why,
        notes=notes,
        fix=remedy or _remedy(name, unit, start or name),
        about=(daemon(name),),
        data=FailedWhileCutOff(name) if has_failed and was_cut_off else None,
        # A person may have stopped the daemon on purpose. The diagnosis then adds who did, and when.
        intents=(STOP_INTENTS[name],) if name in STOP_INTENTS else (),
    )


def reported_down_finding(
    name: str, daemons: Daemons, why: str, message_suffix: str = ""
) -> Finding:
    """Returns the finding for a daemon that only systemd or a tool reports as down, because the processes
    are unknown."""
    finding = not_running_finding(name, daemons.services, why, message_suffix=message_suffix)
    # The error of a command-line tool that could not connect to the daemon, if there is one.
    tool = daemons.tool_error(name)
    if tool is None or daemons.services.get(name):
        return finding
    message = f"{name} is not running, or its tools cannot reach it{message_suffix}"
    return finding._replace(message=message, at=evidence(tool.command, tool.line))


def stopped_by_pacemaker(services: Services | Unknown) -> bool:
    """Returns whether Pacemaker has shut corosync down, as it does after a fatal error: Pacemaker has given
    up, and corosync has exited without an error."""
    if isinstance(services, Unknown):
        return False
    pacemaker, corosync = services.get("pacemaker"), services.get("corosync")
    return bool(pacemaker and pacemaker.exited_fatally and corosync and corosync.exit_status == 0)


def _drop_in_notes(unit: Service) -> Iterator[Note]:
    """Yields a note for each drop-in that changes the unit. Drop-ins only matter if the unit has tried to
    start."""
    tried = (
        unit.active_state != "inactive"
        or unit.exited_fatally
        or unit.blocker_phrase
        or unit.unmet_condition
    )
    if not tried:
        return
    for path in unit.drop_ins:
        if settings := [override.line for override in unit.overrides if override.path == path]:
            yield Note(evidence(path, "; ".join(settings)), "a drop-in changes its unit")


def start_command(unit: str) -> Command:
    """Returns the command that starts a unit. corosync and Pacemaker join, which needs a check."""
    if unit in ("corosync", "pacemaker"):
        return FIX_COMMAND
    return sh("systemctl start -- {}", unit)


def _blocker_advice(blocker: Blocker, start: str, *, queued: bool) -> str:
    """Returns the advice for a daemon that another unit keeps from starting."""
    unit = blocker.unit
    if queued:
        return in_order(
            "the start will continue when that job finishes; see why it hangs",
            sh("systemctl status -- {}", unit),
        )
    first = {
        "failed": in_order("see why it has failed", sh("journalctl -u {} -n 20", unit)),
        "masked": in_order("find out who masked it, and run", sh("systemctl unmask -- {}", unit)),
        "not-found": "install that unit, or remove the requirement",
        "inactive": "attach the device" if unit.endswith(".device") else "start that unit",
    }.get(
        blocker.state,
        in_order("find the mistake", sh("systemd-analyze verify -- {}", unit), "correct it"),
    )
    return in_order(first, "then", start_command(start))


def _only_start(*parts: str) -> Fix:
    """Returns the fix for a daemon that needs no correction before its start."""
    return by_repair(*parts) if FIX_COMMAND in commands_in(in_order(*parts)) else guided(*parts)


def _remedy_after_retest(unit: Service, retest: Retest, start: str) -> Fix:
    """Returns the advice for a daemon whose logged reason was tested again."""
    commands: str = start_command(start)
    if unit.result == "start-limit-hit":
        commands = in_order(sh("systemctl reset-failed -- {}", unit.name), "then", commands)
    if retest.holds is False:
        return _only_start("it only needs to be started", commands)
    if retest.holds:
        return guided("correct that first, because a start would fail again", "then", commands)
    return guided("correct the logged error, if you have not done so yet", "then", commands)


def _remedy(name: str, unit: Service | None, start: str) -> Fix:
    log = sh("journalctl -u {} -n 20", name)
    first: str = instruction("see why it has failed", log)
    then = instruction("then", start_command(start))
    if unit is None:
        return guided(first, then)
    if unit.has_bad_setting:
        first = unit.repair_advice
    elif unit.masked:
        first = instruction("find out who masked it, and run", sh("systemctl unmask -- {}", name))
    elif unit.loader_error:
        first = "reinstall the package of that library"
    elif unit.blockers:
        return guided(_blocker_advice(unit.blockers[-1], start, queued=unit.queued))
    elif unit.unmet_condition:
        first = "meet the condition or remove it"
    elif unit.result == "start-limit-hit":
        first = instruction(
            "see why it keeps failing", log, sh("systemctl reset-failed -- {}", name)
        )
    elif unit.crashed:
        program = "pacemakerd" if name == "pacemaker" else name
        return _only_start("keep the core dump", sh("coredumpctl info -- {}", program), then)
    elif unit.out_of_memory:
        first = "raise MemoryMax in its unit" if unit.memory_max else "find what used the memory"
    elif unit.active_state == "activating" and unit.sub_state != "auto-restart":
        return guided("wait, or see what it is doing", sh("systemctl status -- {}", name))
    elif error_lines(unit.last_lines):
        first = instruction(
            "correct the logged error (hadoctor has not checked whether it persists); to see more",
            log,
        )
    elif unit.active_state == "inactive" and not unit.exited_fatally:
        return _only_start("start it", start_command(start))
    return guided(first, then)


def _describe_state(unit: Service, *, cause_logged: bool) -> str:
    """Returns the state of the unit as text to follow "is not running". `cause_logged` says whether the
    daemon logged why it exited."""
    drop_ins = f", with {', '.join(unit.drop_ins)}" if unit.drop_ins else ""
    result = unit.ending or unit.result or "failed"
    # Exit codes from 200 on come from systemd itself, not from the daemon.
    only_exited = unit.result == "exit-code" and not unit.failed_command and unit.exit_status < 200
    if unit.has_bad_setting:
        return f": systemd rejects its unit file{drop_ins}"
    if unit.masked:
        return ": its unit is masked"
    if unit.exited_fatally:
        return ": it shut down after a fatal error"
    if unit.loader_error:
        return f": {unit.loader_error}"
    if unit.blocker_phrase:
        return f": {'its start' if unit.queued else 'it'} {unit.blocker_phrase}"
    if unit.unmet_condition:
        return f": systemd skipped its start, because {unit.unmet_setting or 'a condition'} was not met"
    if unit.result == "start-limit-hit":
        last = f", the last: {unit.ending}" if unit.ending and not cause_logged else ""
        return f": systemd gave up after several failed starts (start-limit-hit{last})"
    if unit.active_state == "failed" and cause_logged and only_exited:
        return f": it has failed{drop_ins}"
    if unit.active_state == "failed" and (
        unit.signal or unit.failed_command or unit.result in UNIT_RESULTS
    ):
        return f": {unit.ending}{drop_ins}"
    if unit.active_state == "failed":
        return f": its unit has failed ({result}){drop_ins}"
    if unit.active_state == "activating" and unit.sub_state == "auto-restart":
        return f": it exits each time systemd starts it ({result}){drop_ins}"
    if unit.active_state == "activating":
        return ": systemd is still starting it"
    return ""
