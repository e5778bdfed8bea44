"""Writes the requests to the services as shell commands that show no password."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.client import REDIS_CLIENT, REDIS_ERROR
from hadoctor.collect.probe.world import REQUEST_TIMEOUT
from hadoctor.command import Command, sh
from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.facts.node.request_targets import request_targets
from hadoctor.facts.node.requests import RequestResult
from hadoctor.model.pacemaker.services import ADDRESS, requests_without_resource
from hadoctor.phrase import stop_question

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


def request_commands(plan: StopPlan, cluster: ExaminedCluster) -> list[Command]:
    """Returns commands that fail if a request is refused. Only those to floating addresses are printed, as
    these stay the same after a move. hadoctor makes the site's other requests."""
    pacemaker = cluster.situation.pacemaker
    targets = list(request_targets(pacemaker, cluster.state))
    floating = {str(target.floating) for target in targets if target.floating}
    commands: list[Command] = []
    needs_hadoctor = bool(requests_without_resource(pacemaker))
    for target in targets:
        if not target.site_entry:
            continue
        if target.floating and may_be_printed(target.site_entry.request):
            commands += _site_request(target.site_entry.request_command(target.floating))
        else:
            needs_hadoctor = True
    commands += (
        _curl(result)
        for result in plan.requests.of_clients
        if result.url and result.has_served and result.address in floating
    )
    if needs_hadoctor:
        options = (*cluster.source_options, *cluster.config_options)
        commands.append(stop_question(plan.nodes, options))
    return list(dict.fromkeys(commands))


def _site_request(words: Sequence[str]) -> Iterator[Command]:
    request = sh("timeout {} {}", int(REQUEST_TIMEOUT), words)
    # The exit code of redis-cli does not show every refusal.
    if any(map(REDIS_CLIENT.search, words)):
        yield sh("{} 2>&1 | sed -nE {}", request, f"/^({REDIS_ERROR.pattern})/{{p;q1}}")
    yield request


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
