"""# RUN017 corosync-down

Corosync is not running on this node.

## Why

Without corosync the node is in no cluster: nothing fails over to it, and its resources are gone or are
being started elsewhere.

corosync.service has no Restart=. After some failed starts systemd refuses to try again
(`start-limit-hit`), even if the configuration has been corrected; `systemctl reset-failed corosync`
clears that.

If the log gives the reason of a failed start, hadoctor tests it again: a name, an address, a file, a port, free space or a
library. The finding says whether it still holds. If it does not, as when DNS was down only during the boot, a start is enough.
It also runs `corosync -t`. While that fails, its message is the finding, and `--fix` starts nothing.

## When to ignore it

On a node that was taken out of the cluster on purpose.

If the logs show an orderly stop since the last boot, `diagnose` says when it was, and who ran the command if that was
done with sudo. After such a stop, a repair starts the daemon only if you select or confirm that repair.

## Bad

```facts
{
  "Stack": {"processes": []},
  "Services": {"services": [
    {"name": "corosync", "enabled": true, "active": "failed", "result": "start-limit-hit"}
  ]}
}
```

## Good

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false}}
```

## Sources

* corosync(8), systemd.unit(5): StartLimitBurst
* the daemon, killed
"""

import re
from collections.abc import Iterator

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import DefaultsFile
from hadoctor.facts.logs.catalogue import kind_of_symptom
from hadoctor.facts.logs.events import SAME_EVENT_SECONDS
from hadoctor.facts.logs.explanations import explain_message
from hadoctor.facts.logs.quoting import quote_line, strip_log_prefix
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.facts.node.services import Service, Services, unit_of
from hadoctor.facts.node.unit_notes import log_note
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon, file

from . import not_running_finding, reported_down_finding, start_command

ALREADY_RUNNING = 18
END_THE_OTHER = in_order(
    "find it",
    sh("pgrep -a corosync"),
    "stop Pacemaker if it is running, and terminate that process",
    repair_step("then"),
)
EXIT_CODES = {
    7: "; exit code 7 means that it rejects its logging section",
    8: "; exit code 8 means that it rejects corosync.conf, or cannot read that file or its key",
    16: "; exit code 16 means that it cannot use /var/lib/corosync",
    ALREADY_RUNNING: "; exit code 18 means that another corosync is running, which systemd did not start",
}
"""The meaning of corosync's exit codes, from its exec/util.h."""
SETTING = r"(?m)^[ \t]*(COROSYNC_OPTIONS|COROSYNC_MAIN_CONFIG_FILE|OPTIONS)=(.*)"
PATH = r"/[\w./+@-]*\w"

BANNER = "Corosync built-in features"
"""Corosync logs this at every start."""


@rule(
    "RUN017",
    severity=Severity.ERROR,
    finds=Condition.COROSYNC_STOPPED,
    layer="corosync",
    when=When.NOW,
    shows=Condition.COROSYNC_DOWN,
)
def corosync_down(
    daemons: Daemons,
    services: Services | Unknown,
    log: Log | Unknown,
    defaults: DefaultsFile | Unknown,
) -> Findings:
    stack, why = daemons.stack, "this node is not in the cluster, so nothing can fail over to it"
    about = (daemon("corosync"), file(COROSYNC_CONF), file("/var/lib/corosync"))
    log = _without_earlier_exit(log, unit_of(services, "corosync"))
    # If the processes are unknown, as in pasted text, only systemd or the error of a tool shows that a
    # daemon is down.
    if stack is None:
        if daemons.stopped("corosync"):
            unit = daemons.services.get("corosync")
            finding = reported_down_finding(
                "corosync", daemons, why, EXIT_CODES.get(unit.exit_status if unit else 0, "")
            )
            if unit and unit.exit_status == ALREADY_RUNNING:
                finding = finding._replace(
                    causes=Condition.COROSYNC_DOWN, fix=guided(END_THE_OTHER)
                )
            yield finding._replace(
                about=about, notes=tuple(_start_failure_notes(log)) or finding.notes
            )
    elif stack.corosync is None and stack.has_corosync_conf:
        start = "pacemaker" if stack.pacemaker_installed and stack.pacemaker_used else "corosync"
        pacemaker = unit_of(services, "pacemaker") if start == "pacemaker" else None
        mask = "; Pacemaker's unit is masked" if pacemaker and pacemaker.masked else ""
        finding = not_running_finding(
            "corosync",
            services,
            why,
            message_suffix=", but pacemakerd is still running" if stack.pacemaker else mask,
            notes=tuple(_start_failure_notes(log)),
            logged=log.failed_exit.lines if isinstance(log, Log) and log.failed_exit else (),
            start=start,
        )._replace(about=about)
        unit = unit_of(services, "corosync")
        is_over = unit is not None and unit.retest is not None and unit.retest.holds is False
        if stack.conf_error:
            yield _with_rejection(finding, stack.conf_error, unit, start)
        else:
            yield finding if is_over else _with_option_source(finding, defaults, start)


def _with_rejection(finding: Finding, error: str, unit: Service | None, start: str) -> Finding:
    """Returns the finding with what `corosync -t` objects to now, which outranks what it logged earlier."""
    meaning = explain_message(error)
    step = advice_for_service_error(error, "", "", meaning.next_step if meaning else "")
    objection = f"'corosync -t' fails: {quote_line(error)}"
    message = f"corosync is not running: {objection}"
    then: str = instruction("then", start_command(start))
    is_held = unit and (
        unit.masked or unit.has_bad_setting or unit.blockers or unit.unmet_condition
    )
    if is_held and finding.fix:
        # systemd does not even try, which is a second fault.
        message, then = f"{finding.message}; also, {objection}", finding.fix.title
    return finding._replace(message=message, fix=guided(step or "correct that", then))


def _without_earlier_exit(log: Log | Unknown, unit: Service | None) -> Log | Unknown:
    """Returns the log without its failed exit, if the unit has run again since. A corosync that cannot open
    its log file logs neither a start nor an exit."""
    if isinstance(log, Unknown) or log.failed_exit is None or unit is None:
        return log
    exited = log.failed_exit.last
    has_run_since = exited and unit.last_lines and unit.logged_at > exited + SAME_EVENT_SECONDS
    return log._replace(failed_exit=None) if has_run_since else log


def _with_option_source(finding: Finding, defaults: DefaultsFile | Unknown, start: str) -> Finding:
    """Returns the finding with the setting in the unit's environment file, if the lines that it quotes name
    a path from that setting."""
    if isinstance(defaults, Unknown):
        return finding
    quoted = {path for note in finding.notes for path in re.findall(PATH, note.at.text)} - {
        COROSYNC_CONF
    }
    # Only the last assignment to a variable counts.
    settings = {match[1]: match for match in re.finditer(SETTING, defaults.source.text)}
    for name, match in settings.items():
        if path := next((path for path in re.findall(PATH, match[2]) if path in quoted), None):
            source = defaults.source.name.rpartition(":")[2]
            return finding._replace(
                message=f"{finding.message}; that path is set in {source}",
                common=finding.common or finding.message,
                notes=(*finding.notes, Note(evidence(defaults.source.name, path), f"in {name}")),
                fix=guided(
                    f"correct {name} in {source}, or the file that it names",
                    "then",
                    start_command(start),
                ),
            )
    return finding


def _start_failure_notes(log: Log | Unknown) -> Iterator[Note]:
    """Yields notes with what corosync itself logged about its last start."""
    if isinstance(log, Unknown):
        return
    has_notes = False
    for symptom in log.symptoms:
        kind = kind_of_symptom(symptom.kind)
        if kind is not None and kind.only_while_stopped:
            has_notes = True
            when = f", {ago(log.now - symptom.last)}" if symptom.last is not None else ""
            if log.conf_changed_after(symptom):
                when += "; corosync.conf has been changed since, so this may be fixed"
            yield Note(
                evidence(symptom.origin, strip_log_prefix(symptom.line)), f"{kind.meaning}{when}"
            )
    if log.failed_exit and not has_notes:
        for line in log.failed_exit.lines:
            if not line.startswith(BANNER):
                yield log_note(log.failed_exit.origin, line)
