"""# RUN001 stack-down

A daemon of the cluster is not running on this node, or does not answer.

Whether a daemon runs is asked of the kernel: systemd knows only the processes that it started itself.
"""

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.defect import STOP_INTENTS
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import explain_message
from hadoctor.facts.logs.events import error_lines, quote_best_line, strip_log_prefix
from hadoctor.facts.node.services import Daemons, Service, Services, Stack
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, guided
from hadoctor.model.corosync import Corosync, is_qdevice_switch_off
from hadoctor.thing import daemon

SYSTEMD_EXIT_CODES = {
    200: ", 200: its working directory does not exist",
    203: ", 203: systemd cannot execute its program",
    217: ", 217: its user does not exist",
}
"""The exit codes that systemd itself assigns, from systemd.exec(5)."""


def not_running_finding(
    name: str,
    services: Services | Unknown,
    why: str,
    *,
    more: str = "",
    remedy: str = "",
    start: str = "",
    notes: tuple[Note, ...] = (),
    logged: tuple[str, ...] = (),
) -> Finding:
    """Returns the finding that the daemon `name` is not running, with what systemd knows about it.

    `more` is appended to the message. `remedy` replaces the advice to start the daemon. `start` is the
    service to start, if that starts this daemon as well. `logged` holds the last log lines of the
    daemon."""
    unit = None if isinstance(services, Unknown) or not services.systemd else services.get(name)
    at, state = evidence("/proc", f"no process of {name}"), ""
    if unit is not None and unit.active:
        result = f" Result={unit.result}" if unit.result else ""
        at = evidence(
            unit.origin or sh("systemctl show -- {}", name), f"ActiveState={unit.active}{result}"
        )
        known_lines = tuple(line for line in unit.last_lines if explain_message(line))
        logged = logged or known_lines or tuple(error_lines(unit.last_lines))
        state = _describe_state(unit, cause_logged=bool(quote_best_line(logged)))
        notes = (*(notes or _log_notes(unit)), *_drop_in_notes(unit))
    if summary := quote_best_line(logged):
        more += f"; it logged {summary}"
    return Finding(
        f"{name} is not running{state}{more}",
        at=at,
        why=why,
        notes=notes,
        fix=guided(remedy or _remedy(name, unit, start or name)),
        about=(daemon(name),),
        intents=(STOP_INTENTS[name],) if name in STOP_INTENTS else (),
    )


def reported_down_finding(name: str, daemons: Daemons, why: str, more: str = "") -> Finding:
    """Returns the finding for a daemon that only systemd or a tool reports as down, because the processes
    are unknown."""
    finding = not_running_finding(name, daemons.services, why, more=more)
    tool = daemons.complaint(name)
    if tool is None or daemons.services.get(name):
        return finding
    message = f"{name} is not running, or its tools cannot reach it{more}"
    return finding._replace(message=message, at=evidence(tool.command, tool.line))


def stopped_by_pacemaker(services: Services | Unknown) -> bool:
    """Returns whether Pacemaker has shut corosync down, as it does after a fatal error: Pacemaker has given
    up, and corosync has exited without an error."""
    if isinstance(services, Unknown):
        return False
    pacemaker, corosync = services.get("pacemaker"), services.get("corosync")
    return bool(pacemaker and pacemaker.gave_up and corosync and corosync.status == 0)


def _log_notes(unit: Service) -> Iterator[Note]:
    for line in dict.fromkeys(unit.last_lines):
        yield log_note(sh("journalctl -u {}", unit.name), line)


def log_note(origin: str, line: str) -> Note:
    """Returns a note with a log line of a daemon that is down, and its meaning if that is known."""
    meaning = explain_message(line)
    return Note(
        evidence(origin, strip_log_prefix(line)),
        f"{meaning.says}; {meaning.do}" if meaning else "before it exited",
    )


def _drop_in_notes(unit: Service) -> Iterator[Note]:
    """Yields a note for each drop-in that changes the unit. Drop-ins only matter if the unit has tried to
    start."""
    tried = (
        unit.active != "inactive"
        or unit.gave_up
        or unit.failed_requirements
        or unit.unmet_condition
    )
    for path in unit.drop_ins if tried else ():
        if settings := [override.line for override in unit.overrides if override.path == path]:
            yield Note(evidence(path, "; ".join(settings)), "a drop-in changes its unit")


def _remedy(name: str, unit: Service | None, start: str) -> str:
    if unit is not None and unit.refused:
        return f"{unit.repair_advice}, and start {start}"
    if unit is not None and unit.masked:
        return sh("find out who masked it; then systemctl unmask -- {} and start {}", name, start)
    if unit is not None and unit.loader_error:
        return sh("reinstall the package of that library; then: systemctl start -- {}", start)
    if unit is not None and unit.unmet_condition:
        return sh("meet the condition or remove it; then: systemctl start -- {}", start)
    if unit is not None and unit.result == "start-limit-hit":
        return sh(
            "correct the cause; then: systemctl reset-failed -- {} && systemctl start -- {}",
            name,
            start,
        )
    if unit is not None and unit.failed_requirements:
        # The cause is in the journal of the unit that it requires, so the advice below names that.
        name = unit.failed_requirements[0]
    elif unit is not None and error_lines(unit.last_lines):
        return sh(
            "correct what it logged (more: journalctl -u {} -n 20); then: systemctl start -- {}",
            name,
            start,
        )
    elif unit is not None and unit.active == "inactive" and not unit.gave_up:
        return sh("systemctl start -- {}", start)
    return sh(
        "correct the cause (journalctl -u {} -n 20); then: systemctl start -- {}", name, start
    )


def _describe_state(unit: Service, *, cause_logged: bool) -> str:
    """Returns the state of the unit as text to follow "is not running". `cause_logged` says whether the
    daemon logged why it exited."""
    drop_ins = f", with {', '.join(unit.drop_ins)}" if unit.drop_ins else ""
    result = f"{unit.result or 'failed'}{SYSTEMD_EXIT_CODES.get(unit.status, '')}"
    if unit.refused:
        return f": systemd rejects its unit file{drop_ins}"
    if unit.masked:
        return ": its unit is masked"
    if unit.gave_up:
        return ": it shut down after a fatal error"
    if unit.loader_error:
        return f": {unit.loader_error}"
    if unit.unmet_condition:
        return ": systemd skipped its start, because a condition was not met"
    if unit.result == "start-limit-hit":
        return ": systemd gave up after several failed starts (start-limit-hit)"
    if unit.active == "failed" and cause_logged and result == "exit-code":
        return f": it has failed{drop_ins}"
    if unit.active == "failed":
        return f": its unit has failed ({result}){drop_ins}"
    if unit.active == "activating" and unit.sub == "auto-restart":
        return f": it exits each time systemd starts it ({result}){drop_ins}"
    if unit.active == "activating":
        return ": systemd is still starting it"
    if unit.failed_requirements:
        return f": it requires {unit.failed_requirements[0]}, which has failed"
    return ", and is not enabled at boot" if unit.enabled is False else ""


def lacks_certificates(stack: Stack, corosync: Corosync) -> bool:
    """Returns whether corosync-qdevice needs TLS certificates but has none."""
    encrypted = not is_qdevice_switch_off(corosync.text("quorum.device.net.tls") or "")
    return encrypted and not stack.device_certified
