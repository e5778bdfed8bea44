"""The fencing of one node: who requested it and why, and how it went."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.diagnosis.history.incident import ROUNDED, Seen, Step, Trigger
from hadoctor.diagnosis.history.nodes import suspects
from hadoctor.diagnosis.history.nodes.absences import (
    ATTEMPTS,
    DECISIONS,
    STARTS,
    SUCCESSES,
    Absence,
)
from hadoctor.diagnosis.history.nodes.splits import FENCING, NEVER, TOGETHER, Index, Split, duration

CONTROLLERS = ("pacemaker-controld", "crmd", "")
"""The clients that act for the scheduler."""


class Fencing(NamedTuple):
    target: str
    decided: Seen | None
    reason: Seen | None
    """The same line as `fence-reason`, if the reason is a known one."""
    request: Seen | None
    done: Seen | None
    """The announcement of its success, which may be much later than `off`."""
    off: Seen | None
    """The device's report of its success."""
    failures: tuple[Seen, ...]
    details: tuple[Seen, ...]

    @property
    def ordered(self) -> float | None:
        first = self.request or self.decided or next(iter(self.failures), self.success)
        return first.time if first else None

    @property
    def success(self) -> Seen | None:
        return self.off or self.done

    @property
    def client(self) -> str:
        """The program that asked for it, unless that was the scheduler."""
        first = self.request or self.done
        client = first.get("client") if first else ""
        return "" if client in CONTROLLERS else client

    @property
    def asker(self) -> str:
        first = self.request or self.decided
        return first.node if first else self.done.get("asker") if self.done else ""

    def because(self, branch: str) -> str:
        return self.reason.get(branch) if self.reason else ""

    def detail(self, kind: str) -> Seen | None:
        return next((detail for detail in self.details if detail.kind == kind), None)


def fencing(index: Index, absence: Absence) -> Fencing:
    node, since = absence.node, absence.marks[0].time - ROUNDED
    done = absence.first("fenced") or absence.first(*SUCCESSES)
    until = done.time + ROUNDED if done else min(absence.limit, absence.end + FENCING)
    attempts = [one for one in absence.find(*ATTEMPTS) if one.time <= until]
    results = [attempt for attempt in attempts if attempt.kind == "fence-device-result"]
    off = next((result for result in reversed(results) if result.get("status") == "0"), None)
    failures = [
        attempt for attempt in attempts if attempt.kind in ("not fenced", "fence-device-result")
    ]
    failures = [failure for failure in failures if failure.get("status") != "0"]
    kinds = ("fence-reason", "fence-delayed", "fence-confirmed", "fence-abandoned")
    details = [
        one
        for one in index.find(
            *kinds, "fence-impossible", "self-fence-awaited", since=since, until=until
        )
        if one.get("target") == node
    ]
    for failure in failures[:1]:
        said = index.find("fence-agent", since=since, until=failure.time + ROUNDED)
        details += [one for one in said if one.node != node and one.get("text")][-1:]
    decided = absence.first("decided") or absence.first(*DECISIONS)
    at = decided.time if decided else NEVER
    reason = next(
        (
            detail
            for detail in details
            if detail.kind == "fence-reason" and abs(detail.time - at) < 1
        ),
        None,
    )
    request = absence.first("fence-requested")
    # With fencing levels, one device may succeed although the fencing fails.
    off = off if done or not absence.first("not fenced") else None
    return Fencing(node, decided, reason, request, done, off, tuple(failures), tuple(details))


def steps(one: Fencing) -> Iterator[Step]:
    target = one.target
    if one.decided:
        reason = one.decided.get("cause").removeprefix("because ")
        yield one.decided.step(f"decided to fence {target}" + (reason and f": {reason}"))
    if one.request and (one.client or not one.decided):
        text = f"{one.client} asked" if one.client else "asked"
        yield one.request.step(f"{text} for the fencing of {target}", decisive=bool(one.client))
    if one.failures:
        failure, said = one.failures[0], one.detail("fence-agent")
        results = sum(failure.kind == "fence-device-result" for failure in one.failures)
        text = f"could not fence {target}{_device(failure)}{_complaint(one)}"
        step = failure.step(text + (f"; {results} attempts failed" if results > 1 else ""))
        yield step._replace(lines=((said or failure).line,), decisive=True)
    if given_up := one.detail("fence-abandoned"):
        yield given_up.step(f"gave up fencing {target}")
    if waiting := one.detail("self-fence-awaited"):
        yield waiting.step(f"waited {waiting.get('wait')} for the watchdog of {target}")
    if confirmed := one.detail("fence-confirmed"):
        yield confirmed.step(f"somebody confirmed by hand that {target} is off")
    elif one.success and (waiting or one.success.kind == "ha-fenced"):
        yield one.success.step(f"considered {target} fenced by its watchdog")
    elif one.success:
        delay = one.detail("fence-delayed")
        late = f", after a delay of {delayed(delay)}" if delay else ""
        if one.failures and one.ordered:
            late = f", {duration(one.success.time - one.ordered)} after the first attempt"
        actor = one.off.node if one.off else one.success.get("by")
        yield one.success.step(f"fenced {target}{_device(one.success)}{late}", actor)


def delayed(delay: Seen) -> str:
    return duration(float(delay.get("seconds") or 0) + float(delay.get("ms") or 0) / 1000)


def trouble(one: Fencing) -> str:
    """The end of the sentence with the cause, if the fencing did not go smoothly."""
    if one.failures and one.success:
        lost = duration(one.success.time - (one.ordered or one.failures[0].time))
        if one.detail("fence-confirmed"):
            return f"; fencing failed{_complaint(one)} until it was confirmed by hand after {lost}"
        return f"; fencing failed at first{_complaint(one)}"
    if one.failures:
        return f"; fencing failed{_complaint(one)}"
    return ""


def advice(one: Fencing) -> Iterator[str]:
    if any(failure.get("missing") for failure in one.failures):
        listing = sh("stonith_admin --list {}", one.target)
        yield f"make sure that a working fence device covers {one.target}: {listing}"
    elif one.failures:
        yield "check the fence device, and add a second fencing level"
    if one.failures and not one.success:
        confirm = sh("stonith_admin --confirm {}", one.target)
        yield f"if recovery is still blocked, switch {one.target} off, and only then run: {confirm}"


def _device(seen: Seen) -> str:
    return f" with '{seen.get('device')}'" if seen.get("device") else ""


def _complaint(one: Fencing) -> str:
    if said := one.detail("fence-agent"):
        return f' ("{said.get("text")}")'
    return (
        " (no device can fence it)"
        if any(failure.get("missing") for failure in one.failures)
        else ""
    )


# An absence that is to be explained, and the form of an explanation.


class Fate(NamedTuple):
    trigger: Trigger
    text: str
    """A clause about `Case.it`."""
    start: float
    steps: tuple[Step, ...] = ()
    unknown: tuple[str, ...] = ()
    advice: tuple[str, ...] = ()
    wanted: tuple[str, ...] = ()
    down: float | None = None
    """From when the node surely did nothing."""
    blamed: str | None = ""
    """The node at fault, if it is not the victim; None if it is unknown."""
    link: str = "because"
    """What joins the clause to "node1 was fenced"."""
    reason: str = ""
    """The probable reason of a scheduler whose log is missing."""
    suspect: suspects.Suspect | None = None


class Case(NamedTuple):
    logs: Index
    absence: Absence
    fencing: Fencing
    it: str
    """What the clause calls the node: its name, or "it" after the name."""

    @property
    def node(self) -> str:
        return self.absence.node

    @property
    def there(self) -> str:
        return f"on {self.node}" if self.it == self.node else "there"

    @property
    def split(self) -> Split | None:
        return next(iter(self.absence.splits), None)

    @property
    def noticed(self) -> float:
        """What the node logs after this time is an effect."""
        return self.split.time + ROUNDED if self.split else self.absence.end

    @property
    def onset(self) -> float:
        first = self.absence.marks[0]
        if self.split:
            return self.split.onset
        if first.kind in STARTS:
            resumed = self.logs.resumed(self.node, first.time)
            return self.logs.last_before(self.node, resumed, None) or first.time
        return first.time

    @property
    def restart(self) -> Seen | None:
        until = min(self.absence.limit, self.absence.end + TOGETHER if self.absence.back else NEVER)
        since = min(self.onset, self.absence.marks[0].time)
        return self.logs.first(*STARTS, on=self.node, since=since, until=until)

    @property
    def last(self) -> float:
        """The end of what the node logged about it."""
        return self.restart.time if self.restart else self.absence.end + ROUNDED

    @property
    def by_watchdog(self) -> bool:
        """Returns whether the node reset itself after it had lost the others."""
        if self.absence.first("sbd") or not (self.split and self.split.view(self.node)):
            return False
        signs = ("ha-lockless", "watchdog-warning")
        warned = self.logs.first(*signs, on=self.node, since=self.onset, until=self.last)
        awaited = self.absence.first("ha-fenced") or self.fencing.detail("self-fence-awaited")
        reset = warned and self.absence.first(*STARTS) and not self.fencing.success
        return bool(self.absence.first("watchdog-reset") or awaited or reset)

    @property
    def wanted(self) -> tuple[str, ...]:
        """The node, if its log is missing."""
        logs, node, time = self.logs, self.node, self.onset
        return () if logs.covers(node, time) and logs.would_show(node, time) else (node,)

    def early(self, *kinds: str) -> list[Seen]:
        return [one for one in self.absence.find(*kinds) if one.time <= self.noticed]


def last_line(case: Case, origins: set[str] | None = None) -> float | None:
    """The time of the last line before the restart, or of the last of all."""
    until = case.logs.resumed(case.node, case.restart.time) if case.restart else NEVER
    return case.logs.last_before(case.node, until, origins)


# Fencing that was not the answer to a lost node. The loss is then an effect.

_STOP_TO_RESET = 60.0
"""Seconds from a failed stop to the end of the log, if the node is fenced for it."""


def ordered(case: Case) -> Fate | None:
    fencing, node, split = case.fencing, case.node, case.split
    time = fencing.ordered
    if time is None:
        return None
    if resource := fencing.because("resource"):
        if not split or time < split.time - ROUNDED:
            return Fate(Trigger.FAILURE, f"'{resource}' failed {case.there}", time)
    elif fencing.because("unseen"):
        text = f"{case.it} was missing when the cluster started"
        advice = (f"start all nodes together, or find out why {node} did not join",)
        return Fate(Trigger.UNKNOWN, text, time, (), (f"why {node} was missing",), advice)
    elif fencing.because("attribute"):
        return _requested(case, time, "its node attribute 'terminate' was set")
    elif fencing.client and not fencing.detail("fence-confirmed"):
        # The result of fencing a running node is announced together with its loss.
        latest = split.onset + TOGETHER if split and fencing.request else case.noticed + ROUNDED
        if time <= latest and not (split and fencing.request and time >= split.time):
            where = fencing.asker and f" on {fencing.asker}"
            return _requested(case, time, f"{fencing.client}{where} requested it")
    return None


def _requested(case: Case, time: float, text: str) -> Fate:
    asker = case.fencing.asker if case.fencing.client else ""
    since = min(time, case.onset) - suspects.BEFORE
    if command := suspects.last_command(case.logs, suspects.fences, since, time + 1, asker):
        text = f"{command.user} ran '{command.text}' on {command.node}"
        return Fate(Trigger.COMMAND, text, command.time, (command.step(),))
    wanted = () if asker in ("", *case.logs.logs) else (asker,)
    unknown = ("which person or program was behind the request",)
    return Fate(Trigger.COMMAND, text, min(time, case.onset), (), unknown, (), wanted)


def lost_controller(case: Case) -> Fate | None:
    """For when the victim's log does not say more."""
    if not case.fencing.because("controller") or case.fencing.ordered is None:
        return None
    text = f"Pacemaker's controller {case.there} ended unexpectedly"
    wanted = () if case.node in case.logs.logs else (case.node,)
    return Fate(
        Trigger.DAEMON_DIED,
        text,
        case.fencing.ordered,
        (),
        ("why the controller ended",),
        (),
        wanted,
    )


def failed_stop(case: Case) -> Fate | None:
    """For when the log of the scheduler is missing: the victim's log ends after a failed stop."""
    if case.fencing.decided or not case.restart:
        return None
    end = min(last_line(case) or case.last, case.noticed)
    failures = case.logs.find("failed", since=end - _STOP_TO_RESET, until=end + ROUNDED)
    for failure in failures:
        if failure.get("task") == "stop" and failure.get("where") == case.node:
            resource = failure.get("resource")
            text = f"'{resource}' could not be stopped {case.there}"
            if not case.fencing.success:
                text = f"{case.node} was probably fenced because '{resource}' could not be stopped"
            step = failure.step(f"could not stop '{resource}'", case.node, decisive=True)
            fate = Fate(Trigger.FAILURE, text, failure.time, (step,), link="probably because")
            return fate._replace(reason=f"{resource} failed there")
    return None
