"""Builds a change of corosync.conf for all nodes, with the commands that test the new file."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject as conf_subject
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.command import Command, sh
from hadoctor.defect import Drift
from hadoctor.edit import apply, set_value
from hadoctor.engine import Report
from hadoctor.engine.fix import fixable_findings, make_checker, new_errors
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import PROXMOX_CONF as PROXMOX_CONF
from hadoctor.facts.node.running import RunningMap, differences
from hadoctor.facts.node.services import Stack
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.planners.script import (
    SET_PATH,
    ShellWriter,
    activate,
    diff_lines,
    fail_fast,
    on_all,
    on_each,
    scp_host,
    script,
    sed,
)
from hadoctor.repair.planners.site import ClusterContext
from hadoctor.repair.procedure import Context, Part, Script
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Install,
    Need,
    PeerCopy,
    Require,
    Start,
    TextEdit,
)
from hadoctor.repair.step import FILE_ARG, Argv, check_command
from hadoctor.source import Source, Span
from hadoctor.target import Target, Targets

NEW_CONF = f"{CONF}.new"


class ConfChange(NamedTuple):
    """A change of corosync.conf. If both texts are equal, the file is right and only has to take effect."""

    before: bytes
    after: bytes
    required_action: Requires  # what makes it take effect: a reload, a restart or a full stop
    corosync: Target
    preparations: tuple[Action, ...] = ()
    """The actions that the nodes need before they can use the new file."""

    def as_install(self, cluster: ClusterContext) -> Install:
        content = TextEdit(self.before, self.after)
        return Install(cluster.nodes, CONF, content, conf_test(FILE_ARG, self.corosync))


def conf_test_line(path: str, corosync: Target) -> Command:
    return check_command(conf_test(FILE_ARG, corosync), path)


def conf_test(path: str, corosync: Target) -> Argv:
    """Returns the command that tests a corosync.conf. Corosync 2 has no option for the path."""
    if corosync.since("3.0"):
        return "corosync", "-t", "-c", path
    return "env", f"COROSYNC_MAIN_CONFIG_FILE={path}", "corosync", "-t"


def change_online(cluster: ClusterContext, change: ConfChange) -> Iterator[Part]:
    """Yields the parts of a procedure that changes the file while all nodes are members."""
    if cluster.proxmox:
        if change.preparations:
            yield from script(cluster, *change.preparations).lines
        yield from diff_lines(PROXMOX_CONF, TextEdit(change.before, change.after))
        if change.before != change.after:
            yield from _proxmox_lines(cluster, change)
        if change.required_action >= Requires.ROLLING_RESTART:
            yield "For the change to take effect, restart corosync on all nodes."
        return
    applied = activate(cluster, change.required_action, change.as_install(cluster))
    yield script(cluster, Require(Need.MEMBERS, cluster.nodes), *change.preparations, *applied)


def change_offline(cluster: ClusterContext, change: ConfChange) -> Script:
    """Returns the script that changes the file and starts the cluster, if corosync runs on no node."""
    down, start = Require(Need.DOWN, cluster.nodes), Start(cluster.nodes, cluster.units)
    return script(cluster, down, *change.preparations, change.as_install(cluster), start)


def peer_copy(cluster: ClusterContext, corosync: Target) -> Install:
    return Install((cluster.local,), CONF, PeerCopy(cluster.peers), conf_test(FILE_ARG, corosync))


def copy_to_all(cluster: ClusterContext, corosync: Target) -> str:
    """Returns a command that copies this file to all stopped nodes and starts them. It lacks the prompt `$ `,
    which marks a command as safe to paste, because the user must first edit the file."""
    copy = (
        [on_each(cluster.peers, sh("scp $f {}:$f", scp_host(cluster.peers)))]
        if cluster.peers
        else []
    )
    return "  " + fail_fast(
        SET_PATH,
        ShellWriter(cluster).requirement_check(Require(Need.DOWN, cluster.nodes)),
        conf_test_line(sh("$f"), corosync),
        *copy,
        on_all(cluster.local, cluster.all_nodes, cluster.start),
    )


def _proxmox_lines(cluster: ClusterContext, change: ConfChange) -> Iterator[str]:
    new, writer = f"{PROXMOX_CONF}.new", ShellWriter(cluster)
    members = writer.requirement_check(Require(Need.MEMBERS, cluster.nodes))
    if cluster.quorum and not cluster.quorum.quorate:
        yield "Without quorum, /etc/pve is read-only. Expect only the votes that all nodes have:"
        yield sh("$ {} && corosync-quorumtool -e {} && sleep 2", members, cluster.quorum.total)
    yield f"Edit {PROXMOX_CONF}. Proxmox VE copies it to all nodes:"
    yield "$ " + fail_fast(
        SET_PATH,
        members,
        *writer.unchanged_check(change.as_install(cluster)),
        sh("cmp {} $f", PROXMOX_CONF),
        sh("{} > {}", sed(change.before, change.after, PROXMOX_CONF), new),
        conf_test_line(new, change.corosync),
        sh("mv {} {}", new, PROXMOX_CONF),
    )


CONF_CODES = ("COR", "TOT", "NET", "QUO", "SEC")
DRIFT = "RUN003"  # the rule for a file that differs from the running configuration
ALL_FIXES = frozenset(Applicability)
"""Any fix may be tried: the running configuration shows whether it is right."""
_PLAIN_VALUE = re.compile(r"[\w.:/-]+", re.ASCII)
DriftCheck = Callable[[bytes], frozenset[str] | None]
"""Returns the differences between a text and the running configuration; None if they are unknown."""


class ConfFix(NamedTuple):
    """The old and the new text of corosync.conf, with the report on each."""

    old: bytes
    new: bytes
    before: Report
    after: Report
    matches_running: bool = False
    """Whether the new text matches the running configuration."""

    def cures(self, items: tuple[Reported, ...]) -> tuple[Reported, ...]:
        """Returns the findings that are fixed, including drift if the file now matches."""
        old = {reported.identity for reported in self.before.findings}
        gone = old - {reported.identity for reported in self.after.findings}
        return tuple(
            hit for hit in items if hit.identity in gone or (self.matches_running and is_drift(hit))
        )


def match_running(context: Context, data: bytes, running: RunningMap) -> ConfFix | None:
    """Returns the text corrected to match the running configuration, if it differs by mistake."""
    compare = _make_comparer(context.targets, running)
    if compare(data) == frozenset() and not any(item.finding.blocks for item in context.related):
        return None  # the file matches, and no finding makes corosync reject it
    check = make_checker(CONF, select_rules((), ()), context.targets)
    before = check(data)
    wrong_lines = frozenset(
        _line_text(item.finding.at) for item in context.related if item.severity is Severity.ERROR
    )
    # The first attempt uses the rules' fixes and the running values; the second uses only the fixes.
    strategies = (
        partial(_running_variants, wrong_lines, context.targets, running),
        lambda _: iter(()),
    )
    for strategy in strategies:
        closest = _reduce_differences(data, before, check, compare, strategy)
        if closest != data and compare(closest) == frozenset():
            return ConfFix(data, closest, before, check(closest), matches_running=True)
    return None


def reads_conf(stack: Stack | Unknown) -> bool:
    """Returns whether the running corosync uses the default file, as far as is known."""
    process = None if isinstance(stack, Unknown) else stack.corosync
    return process is None or process.config_path in ("", CONF)


def is_drift(reported: Reported) -> bool:
    return isinstance(reported.finding.data, Drift)


def parse_conf(text: bytes, targets: Targets) -> Corosync | None:
    model = conf_subject(Source(CONF, text), targets.corosync).facts.get(Corosync)
    return model if isinstance(model, Corosync) else None


def _make_comparer(targets: Targets, running: RunningMap) -> DriftCheck:
    def different(text: bytes) -> frozenset[str] | None:
        model = parse_conf(text, targets) if running.keys else None
        return None if model is None else frozenset(map(str, differences(model, running)))

    return different


def _line_text(at: Span) -> bytes:
    """Returns the text of the line: unlike its number, it survives changes in other lines."""
    return at.source.line_bytes(at.line).strip()


def _running_variants(
    wrong_lines: frozenset[bytes], targets: Targets, running: RunningMap, data: bytes
) -> Iterator[bytes]:
    """Yields the file with the running value of a key, for each differing key in `wrong_lines`."""
    model = parse_conf(data, targets)
    if not model:
        return
    for change in differences(model, running):
        pair = change.entry.pair if change.entry else None
        if pair is None or not change.running or not _PLAIN_VALUE.fullmatch(change.running):
            continue
        if _line_text(pair.span) in wrong_lines:
            yield apply(data, [set_value(pair, change.running)])


def _reduce_differences(
    data: bytes,
    report: Report,
    check: Callable[[bytes], Report],
    compare: DriftCheck,
    candidates: Callable[[bytes], Iterator[bytes]],
) -> bytes:
    """Applies fixes that only reduce the differences from the running configuration, the best one
    first. Ends because each fix leaves fewer differences."""
    while True:
        old = compare(data)
        steps = []
        for reported in fixable_findings(report, ALL_FIXES):
            if reported.severity < Severity.WARNING:
                continue  # this may be intentional
            after = apply(data, list(reported.finding.fix.edits if reported.finding.fix else ()))
            new = compare(after)
            if new is not None and _improves(old, new, reported) and after != data:
                steps.append((len(new), after))
        if old:
            for after in candidates(data):
                new = compare(after)
                if new is not None and new < old:
                    steps.append((len(new), after))
        for _, after in sorted(steps):
            result = check(after)
            if not new_errors(report, result):
                data, report = after, result
                break
        else:
            return data


def _improves(old: frozenset[str] | None, new: frozenset[str], item: Reported) -> bool:
    guided = item.finding.fix is not None and item.finding.fix.applicability is Applicability.GUIDED
    if old is not None and new < old and not guided:  # in a guided fix, a human fills in a value
        return True
    # A line that corosync cannot read has no value that could differ.
    return not new and (old is None or item.finding.blocks is not None)


_LOGGING_OFF = "to_logfile: no\nto_syslog: no\n"
NO_LOGGING = f"\nlogging {{\n{_LOGGING_OFF}logger_subsys {{\nsubsys: MAIN\n{_LOGGING_OFF}}}\n}}\n"
"""Appended to the tested text, where later values win, to turn logging off: `corosync -t` logs "exiting
normally", which reads like a stop of the daemon."""
_APPEND_AND_RUN = 'text=$1; shift; { cat "$0"; printf %s "$text"; } | "$@"'  # $0 is the file
_SHELL_EXEC_ERRORS = (126, 127)


def quiet_check_command(corosync: Target, path: str = CONF) -> tuple[str, ...]:
    return "sh", "-c", _APPEND_AND_RUN, path, NO_LOGGING, *conf_test("/dev/stdin", corosync)


def check_conf_quietly(world: World, corosync: Target) -> CommandResult | Unknown:
    result = world.run(*quiet_check_command(corosync), limit=15.0)
    if isinstance(result, CommandResult) and result.code in _SHELL_EXEC_ERRORS:
        why = world.run("corosync", "-v")  # tells why it cannot be run
        return why if isinstance(why, Unknown) else result
    return result
