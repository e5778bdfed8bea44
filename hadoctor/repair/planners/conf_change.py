"""Builds a change of corosync.conf for all nodes, with the commands that test the new file."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.remote_shell import fail_fast, on_all, on_each, scp_host
from hadoctor.repair.planners.restarts import activate
from hadoctor.repair.planners.script import diff_lines, script
from hadoctor.repair.planners.sed import sed
from hadoctor.repair.planners.shell_writer import SET_PATH, ShellWriter
from hadoctor.repair.procedure import ProcedurePart, Script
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
from hadoctor.source import Source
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
    fallback: tuple[Action, ...] = ()
    """The preparations that create a key instead, if the nodes turn out not to have the same one."""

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


def change_online(cluster: ClusterContext, change: ConfChange) -> Iterator[ProcedurePart]:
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
    yield _online_script(cluster, change)
    yield from fallback_parts(change, partial(_online_script, cluster))


def _online_script(cluster: ClusterContext, change: ConfChange) -> Script:
    applied = activate(cluster, change.required_action, change.as_install(cluster))
    return script(cluster, Require(Need.MEMBERS, cluster.nodes), *change.preparations, *applied)


def fallback_parts(
    change: ConfChange, script_of: Callable[[ConfChange], Script]
) -> Iterator[ProcedurePart]:
    """Yields the rollout with a new key, for nodes that do not share one. A human only gets a hint."""
    if change.fallback:
        yield "This stops if another node lacks the key of this one. Then copy the key there first."
        yield Script((), script_of(change._replace(preparations=change.fallback)).rollout)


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


def reads_conf(stack: Stack | Unknown) -> bool:
    """Returns whether the running corosync uses the default file, as far as is known."""
    process = None if isinstance(stack, Unknown) else stack.corosync
    return process is None or process.config_path in ("", CONF)


def parse_conf(text: bytes, targets: Targets) -> Corosync | None:
    model = corosync_subject(Source(CONF, text), targets.corosync).facts.get(Corosync)
    return model if isinstance(model, Corosync) else None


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
