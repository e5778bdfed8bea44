"""Finds the right text of corosync.conf, tests it, and builds the change for all nodes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import subject as conf_subject
from hadoctor.collect.probe.world import Ran, World
from hadoctor.command import Command, sh
from hadoctor.defect import Drift
from hadoctor.edit import apply, set_value
from hadoctor.engine import Report
from hadoctor.engine.fix import checker, new_errors, usable
from hadoctor.engine.registry import chosen
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import CONF as SHARED
from hadoctor.facts.node.running import RunningMap, differences
from hadoctor.facts.node.services import Stack
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Needs
from hadoctor.repair.planners.script import (
    THE_FILE,
    Writer,
    all_or_nothing,
    in_effect,
    on_all,
    on_each,
    scp_host,
    script,
    sed,
    shown,
)
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Context, Part, Script
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Copied,
    Edited,
    Install,
    Need,
    Require,
    Start,
)
from hadoctor.repair.step import FILE, Argv, for_file
from hadoctor.source import Source, Span
from hadoctor.target import Target, Targets

NEW = f"{CONF}.new"


class Change(NamedTuple):
    """A change of corosync.conf on this node. If both texts are equal, the file is already changed."""

    before: bytes
    after: bytes
    needs: Needs
    corosync: Target
    first: tuple[Action, ...] = ()
    """What the nodes need before they can use the new file."""

    def on(self, site: Site) -> Install:
        content = Edited(self.before, self.after)
        return Install(site.nodes, CONF, content, tested(FILE, self.corosync))


def accepted(path: str, corosync: Target) -> Command:
    """`tested`, as a command to print."""
    return for_file(tested(FILE, corosync), path)


def tested(path: str, corosync: Target) -> Argv:
    """The command that succeeds if corosync accepts a file. Corosync 2 has no option for the path."""
    if corosync.since("3.0"):
        return "corosync", "-t", "-c", path
    return "env", f"COROSYNC_MAIN_CONFIG_FILE={path}", "corosync", "-t"


def changed(site: Site, change: Change) -> Iterator[Part]:
    """For a cluster whose nodes are all members."""
    if site.proxmox:
        yield from script(site, *change.first).lines if change.first else ()
        yield from shown(SHARED, Edited(change.before, change.after))
        yield from _on_proxmox(site, change) if change.before != change.after else ()
        if change.needs >= Needs.ROLLING_RESTART:
            yield "For the change to take effect, restart corosync on all nodes."
        return
    applied = in_effect(site, change.needs, change.on(site))
    yield script(site, Require(Need.MEMBERS, site.nodes), *change.first, *applied)


def everywhere(site: Site, change: Change) -> Script:
    """For a cluster in which this file prevents corosync from running on any node."""
    down, start = Require(Need.DOWN, site.nodes), Start(site.nodes, site.units)
    return script(site, down, *change.first, change.on(site), start)


def copied(site: Site, corosync: Target) -> Install:
    return Install((site.own,), CONF, Copied(site.peers), tested(FILE, corosync))


def spread(site: Site, corosync: Target) -> str:
    """Copies the file of this node to all nodes and starts them, for a cluster that is down. It is
    shown after a condition, and so without `$`."""
    copy = [on_each(site.peers, sh("scp $f {}:$f", scp_host(site.peers)))] if site.peers else []
    return "  " + all_or_nothing(
        THE_FILE,
        Writer(site).required(Require(Need.DOWN, site.nodes)),
        accepted(sh("$f"), corosync),
        *copy,
        on_all(site.own, site.every, site.start),
    )


def _on_proxmox(site: Site, change: Change) -> Iterator[str]:
    new, writer = f"{SHARED}.new", Writer(site)
    members = writer.required(Require(Need.MEMBERS, site.nodes))
    if site.quorum and not site.quorum.quorate:
        yield "Without quorum, /etc/pve is read-only. Expect only the votes that all nodes have:"
        yield sh("$ {} && corosync-quorumtool -e {} && sleep 2", members, site.quorum.total)
    yield f"Edit {SHARED}. Proxmox VE copies it to all nodes:"
    yield "$ " + all_or_nothing(
        THE_FILE,
        members,
        *writer.unchanged(change.on(site)),
        sh("cmp {} $f", SHARED),
        sh("{} > {}", sed(change.before, change.after, SHARED), new),
        accepted(new, change.corosync),
        sh("mv {} {}", new, SHARED),
    )


# Finds the right text of corosync.conf, as far as this node can know it.
#
# If corosync runs and all nodes are members, they all use the same configuration. A file that differs
# by mistake is corrected to match it.

FAMILIES = ("COR", "TOT", "NET", "QUO", "SEC")
DRIFT = "RUN003"
TRIED = frozenset(Applicability)
"""Any fix may be tried: the running configuration shows whether it is right."""
_PLAIN = re.compile(r"[\w.:/-]+", re.ASCII)
Different = Callable[[bytes], frozenset[str] | None]
"""The differences between a text and the running configuration, one line each; None if unknown."""


class Corrected(NamedTuple):
    old: bytes
    data: bytes
    before: Report
    after: Report
    runs: bool = False
    """Whether the new text matches the running configuration."""

    def cures(self, found: tuple[Reported, ...]) -> tuple[Reported, ...]:
        """The findings that are fixed, including drift if the file now matches."""
        was = {reported.identity for reported in self.before.findings}
        gone = was - {reported.identity for reported in self.after.findings}
        return tuple(one for one in found if one.identity in gone or (self.runs and is_drift(one)))


def as_it_runs(context: Context, data: bytes, running: RunningMap) -> Corrected | None:
    """The text changed to match the running configuration, if it differs by mistake."""
    different = _different(context.targets, running)
    if different(data) == frozenset() and not any(one.finding.blocks for one in context.every):
        return None
    check = checker(CONF, chosen((), ()), context.targets)
    before = check(data)
    wrong = frozenset(
        _line(one.finding.at) for one in context.every if one.severity is Severity.ERROR
    )
    tries = (partial(_running_values, wrong, context.targets, running), lambda _: iter(()))
    for each in tries:
        near = _nearer(data, before, check, different, each)
        if near != data and different(near) == frozenset():
            return Corrected(data, near, before, check(near), runs=True)
    return None


def reads_it(stack: Stack | Unknown) -> bool:
    """Returns whether the running corosync uses the default file, as far as is known."""
    process = None if isinstance(stack, Unknown) else stack.corosync
    return process is None or process.configuration in ("", CONF)


def is_drift(one: Reported) -> bool:
    return isinstance(one.finding.data, Drift)


def model_of(text: bytes, targets: Targets) -> Corosync | None:
    found = conf_subject(Source(CONF, text), targets.corosync).facts.get(Corosync)
    return found if isinstance(found, Corosync) else None


def _different(targets: Targets, runs: RunningMap) -> Different:
    def different(text: bytes) -> frozenset[str] | None:
        model = model_of(text, targets) if runs.keys else None
        return None if model is None else frozenset(map(str, differences(model, runs)))

    return different


def _line(at: Span) -> bytes:
    """The text of the line: unlike its number, it survives changes in other lines."""
    return at.source.line_bytes(at.line).strip()


def _running_values(
    wrong: frozenset[bytes], targets: Targets, runs: RunningMap, data: bytes
) -> Iterator[bytes]:
    """The file with the running value of a key, for each differing key on a `wrong` line."""
    model = model_of(data, targets)
    for one in differences(model, runs) if model else ():
        pair = one.entry.pair if one.entry else None
        if pair is None or not one.running or not _PLAIN.fullmatch(one.running):
            continue
        if _line(pair.span) in wrong:
            yield apply(data, [set_value(pair, one.running)])


def _nearer(
    data: bytes,
    report: Report,
    check: Callable[[bytes], Report],
    different: Different,
    as_it_runs: Callable[[bytes], Iterator[bytes]],
) -> bytes:
    """Applies fixes that only reduce the differences from the running configuration, the best one
    first. Ends because each fix leaves fewer differences."""
    while True:
        was = different(data)
        steps = []
        for one in usable(report, TRIED):
            if one.severity < Severity.WARNING:
                continue  # this may be intentional
            after = apply(data, list(one.finding.fix.edits if one.finding.fix else ()))
            left = different(after)
            if left is not None and _better(was, left, one) and after != data:
                steps.append((len(left), after))
        for after in as_it_runs(data) if was else ():
            left = different(after)
            if was and left is not None and left < was:
                steps.append((len(left), after))
        for _, after in sorted(steps):
            result = check(after)
            if not new_errors(report, result):
                data, report = after, result
                break
        else:
            return data


def _better(was: frozenset[str] | None, left: frozenset[str], one: Reported) -> bool:
    guided = one.finding.fix is not None and one.finding.fix.applicability is Applicability.GUIDED
    if was is not None and left < was and not guided:
        return True
    # A line that corosync cannot read has no value that could differ.
    return not left and (was is None or one.finding.blocks is not None)


_OFF = "to_logfile: no\nto_syslog: no\n"
QUIET = f"\nlogging {{\n{_OFF}logger_subsys {{\nsubsys: MAIN\n{_OFF}}}\n}}\n"
"""`corosync -t` logs "exiting normally", which reads like a stop of the daemon. Of two values for
a key, the later one counts."""
_APPEND = 'text=$1; shift; { cat "$0"; printf %s "$text"; } | "$@"'
_NOT_STARTED = (126, 127)
"""Exit codes of the shell."""


def quiet_check_command(corosync: Target, path: str = CONF) -> tuple[str, ...]:
    return "sh", "-c", _APPEND, path, QUIET, *tested("/dev/stdin", corosync)


def check_conf_quietly(world: World, corosync: Target) -> Ran | Unknown:
    ran = world.run(*quiet_check_command(corosync), limit=15.0)
    if isinstance(ran, Ran) and ran.code in _NOT_STARTED:
        why = world.run("corosync", "-v")
        return why if isinstance(why, Unknown) else ran
    return ran
