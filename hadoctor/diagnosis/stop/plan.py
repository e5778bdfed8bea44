"""Answers `plan --stop`: whether nodes may be stopped now, and with which commands."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.collect.probe.world import REQUEST_TIMEOUT
from hadoctor.command import Command, joined, sh
from hadoctor.diagnosis.stop import ExaminedCluster, StopAnswer, StopCommand, StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.standby import services_down
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.request_targets import request_targets
from hadoctor.facts.node.requests import RequestResult
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.services import ADDRESS
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import predict_handover, with_stopped_offline
from hadoctor.scheduler.simulate import Scheduler

WAIT_SECONDS = 600
"""The limit of the waits among the printed commands."""
_WAIT_UNTIL_IDLE = sh("crm_resource --wait --timeout={}", f"{WAIT_SECONDS}s")
_HARMLESS_OPTIONS = {
    "psql": r"-[AXqtw]*[hpUdcv]?",
    "mariadb": r"-[BNs]*[hPuDe]?|--(?:defaults-[\w-]+|connect-timeout|login-path)=.*",
    "redis-cli": r"-[ehpn]|--(?:user|tls)",
    "curl": (
        r"-[fsSkLnI46]*(?:m[\d.]*|o|o/dev/null)?|--(?:fail|silent|show-error|insecure|location|head"
        r"|output|max-time|connect-timeout|netrc|netrc-file|cacert|capath|resolve|connect-to|noproxy)"
    ),
}
_HARMLESS_OPTIONS |= {
    "mysql": _HARMLESS_OPTIONS["mariadb"],
    "valkey-cli": _HARMLESS_OPTIONS["redis-cli"],
}
"""The options of the usual clients that take no password."""
_CLIENT_WITH_PASSWORD_FILE = re.compile(r"\w+=\$\(cat [\w./-]+\) (\w[\w $./-]*)")
_MAY_BE_SECRET = re.compile(r"(?i)pass|pwd|auth|secret|token|identified|://.*[@?]")


def plan_stop(scheduler: Scheduler, cluster: ExaminedCluster, nodes: Sequence[str]) -> StopPlan:
    """Returns whether these members may be stopped together. Raises SchedulerError without a prediction."""
    cluster = cluster._replace(state=with_stopped_offline(cluster.state, cluster.situation.cib))
    predict = partial(predict_handover, scheduler, cluster.situation, cluster.state, tuple(nodes))
    plan = judge_stop(cluster, nodes, StopKind.SHUTDOWN, predict)
    plan = plan._replace(
        unknown=(*cluster.unloaded_requests, *plan.unknown),
        down_now=tuple(service.name for service in services_down(cluster)),
    )
    wait = sh("hadoctor diagnose {} --wait {}", cluster.source_options, WAIT_SECONDS)
    if plan.answer > StopAnswer.MOVES:
        command = sh("hadoctor diagnose {}", cluster.source_options) if plan.handover else wait
        helps = not plan.handover or plan.down_now or _has_more_to_diagnose(cluster)
        return plan._replace(next_command=command if cluster.live and helps else "")
    plan = _with_commands(plan, cluster)
    return plan._replace(return_commands=(*plan.return_commands, StopCommand(wait)))


def _has_more_to_diagnose(cluster: ExaminedCluster) -> bool:
    """Returns whether a node has a warning or an error, or was not examined."""
    return any(
        node.fact(Readiness) is None or any(item.severity > Severity.INFO for item in node.findings)
        for node in cluster.nodes.values()
    )


def _with_commands(plan: StopPlan, cluster: ExaminedCluster) -> StopPlan:
    """Returns the plan with the commands that stop the nodes, and those that bring them back."""
    shell, state = cluster.shell, cluster.state
    members = (node.name for node in state.nodes if node.type == "member" and node.online)
    peer = next(name for name in members if name not in plan.nodes)
    online = [node for node in state.nodes if node.name in plan.nodes and node.online]
    # A standby can be ended at once if a move fails.
    emptied = [node.name for node in online if plan.answer is StopAnswer.MOVES and not node.standby]
    # The idlest node comes first, so that no resource moves twice.
    emptied.sort(key=lambda name: sum(name in resource.nodes for resource in state.resources))
    if emptied:
        standby = (*map(shell.standby, emptied), _WAIT_UNTIL_IDLE)
        plan = plan._replace(
            standby_commands=tuple(map(StopCommand, standby)),
            request_commands=tuple(map(StopCommand, _requests(plan, cluster))),
            retreat_commands=tuple(map(StopCommand, _retreat(plan, cluster, emptied))),
        )
    # The question is asked again after the standby, and that answer must end it too.
    idle = [
        *emptied,
        *(node.name for node in state.nodes if node.name in plan.nodes and node.standby),
    ]
    starts = [StopCommand(shell.start_here, name) for name in plan.nodes]
    # A node that has only just started may not have the current CIB yet, so a peer ends its standby.
    ends = [StopCommand(shell.online_after_start(name), peer) for name in idle]
    return plan._replace(
        shutdown_commands=tuple(StopCommand(shell.stop_here, name) for name in plan.nodes),
        return_commands=(*starts, *ends),
    )


def _requests(plan: StopPlan, cluster: ExaminedCluster) -> list[Command]:
    """Returns the commands that try the services after the standby. The last one has hadoctor make all
    requests, also those that cannot be printed as they may have a password or no fixed address."""
    targets = list(request_targets(cluster.situation.pacemaker, cluster.state))
    floating = {str(target.floating) for target in targets if target.floating}
    commands = [
        sh(
            "timeout {} {}",
            int(REQUEST_TIMEOUT),
            target.site_entry.request_command(target.floating),
        )
        for target in targets
        if target.site_entry and target.floating and may_be_printed(target.site_entry.request)
    ]
    commands += (
        _curl(result)
        for result in plan.requests.of_clients
        if result.url and result.has_served and result.address in floating
    )
    if plan.requests.results or any(target.site_entry for target in targets):
        commands.append(sh("{}    # makes all requests", _ask_again(plan.nodes, cluster)))
    return list(dict.fromkeys(commands))


def may_be_printed(request: Sequence[str]) -> bool:
    """Returns whether the site's request plainly has no password. Any argument of an unknown program may be
    one."""
    program, *arguments = request
    if program == "sh" and arguments[:1] == ["-c"] and arguments[2:] == [ADDRESS]:
        script = _CLIENT_WITH_PASSWORD_FILE.fullmatch(arguments[1])
        return bool(script and may_be_printed(script[1].split()))
    harmless = _HARMLESS_OPTIONS.get(posixpath.basename(program))
    if harmless is None:
        return arguments == [ADDRESS]
    options = (word for word in arguments if word.startswith("-"))
    has_unknown_option = not all(re.fullmatch(harmless, option) for option in options)
    return not (has_unknown_option or any(map(_MAY_BE_SECRET.search, arguments)))


def _curl(get: RequestResult) -> Command:
    """Returns a GET as a command that fails for any status from 400 on. It does not check the certificate,
    which hadoctor does."""
    options = ["-fsS", *(["-k"] if get.is_tls else []), "-m10", "-o/dev/null"]
    host = ["-H", f"Host: {get.server_name}"] if get.server_name else []
    return sh("curl {} {}", [*options, *host], get.url)


def _ask_again(nodes: Sequence[str], cluster: ExaminedCluster) -> Command:
    stops = [f"--stop={name}" for name in nodes]
    return sh("hadoctor plan {} {} --fail-on unsafe", stops, cluster.source_options)


def _retreat(plan: StopPlan, cluster: ExaminedCluster, emptied: list[str]) -> Iterator[Command]:
    """Yields the commands that bring the services back if they do not work after the standby."""
    shell = cluster.shell
    yield from map(shell.online, emptied)
    yield _WAIT_UNTIL_IDLE
    moved = (change for change in plan.changes if change.action in ("move", "promote"))
    members = {node.name for node in cluster.state.nodes if node.type == "member"}
    targets = sorted(members.intersection(name for change in moved for name in change.nodes))
    if targets:
        # The question keeps a replica that has not caught up yet from being promoted.
        yield joined(" && ", (_ask_again(targets, cluster), *map(shell.standby, targets)))
        yield joined("; ", (_WAIT_UNTIL_IDLE, *map(shell.online, targets)))
