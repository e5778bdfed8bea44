"""The fencing of one node: who requested it and why, and how it went."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.history.evidence import ROUNDED, Seen
from hadoctor.history.incident import Step
from hadoctor.history.nodes.absences import ATTEMPTS, DECISIONS, SUCCESSES, Absence
from hadoctor.history.nodes.index import NEVER, Index
from hadoctor.history.nodes.splits import FENCING
from hadoctor.history.nodes.words import duration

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
        return next((one for one in self.details if one.kind == kind), None)


def fencing(index: Index, absence: Absence) -> Fencing:
    node, since = absence.node, absence.marks[0].time - ROUNDED
    done = absence.first("fenced") or absence.first(*SUCCESSES)
    until = done.time + ROUNDED if done else min(absence.limit, absence.end + FENCING)
    attempts = [one for one in absence.find(*ATTEMPTS) if one.time <= until]
    results = [one for one in attempts if one.kind == "fence-device-result"]
    off = next((one for one in reversed(results) if one.get("status") == "0"), None)
    failures = [one for one in attempts if one.kind in ("not fenced", "fence-device-result")]
    failures = [one for one in failures if one.get("status") != "0"]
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
    reason = next((s for s in details if s.kind == "fence-reason" and abs(s.time - at) < 1), None)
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
        results = sum(s.kind == "fence-device-result" for s in one.failures)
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
    return " (no device can fence it)" if any(s.get("missing") for s in one.failures) else ""
