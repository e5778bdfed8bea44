"""Makes the request of a client to each service that has one: the site's command, or a GET."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.local_cluster import LocalCluster, local_cluster
from hadoctor.collect.probe.outage.instance_addresses import InstanceAddresses
from hadoctor.collect.probe.tasks.web_ports import WebPort, web_ports
from hadoctor.collect.probe.world import Mounts, Reply, World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.headline import is_general
from hadoctor.facts.logs.quoting import best_line, quote_line
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.node.request_targets import RequestTarget, request_targets
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests, what_is_worse
from hadoctor.model.pacemaker.services import requests_without_resource, service_of
from hadoctor.util.masks import Masks

GETS_MAX = 4
"""The maximum number of GETs for one instance."""
_SERVER_ERRORS = frozenset(range(500, 600)) - {501, 505}
"""The statuses that are never normal. The two others only say that the server wants another request."""
_READ_ONLY = (
    r"""(?i)(?<![\w'"])read.?only(?![\w'"]| file)|during recovery|recovery is in progress"""
    r"|in hot standby|not (?:the )?(?:primary|master)\b"
)
"""Matches how a replica declines to write, but not a user of that name or a read-only file system."""
_NO_CONNECTION = re.compile(
    r"(?i)connection refused|(?:n't|failed to) connect|not accepting connections|is starting up"
)
_UNNAMED_PASSWORD = re.compile(
    r""" (?:-p|-a |-u ?[^\s:]+:|--user [^\s:]+:|Bearer )["']?([^\s"']{4,})"""
)
"""Matches the passwords among the arguments of mariadb, redis-cli and curl."""
_CURL_ERROR = re.compile(r"curl: \(\d+\) ")


class _Question(NamedTuple):
    """A request that is ready to be made."""

    target: RequestTarget
    result: RequestResult
    """The result without its outcome."""
    command: tuple[str, ...] = ()
    port: WebPort | None = None


def probe_requests(world: World) -> Requests | Unknown:
    """Returns the results of the requests. A node that is examined alone asks every service, and one of
    several only its share, so that the number of requests does not grow with the square of the nodes."""
    local = local_cluster(world, rb"<primitive ")
    if not isinstance(local, LocalCluster):
        return local or Requests()
    return send_requests(world, local, only_own_share=world.route is not None)


def send_requests(world: World, local: LocalCluster, *, only_own_share: bool = False) -> Requests:
    """Asks the services now, from the node of `world`, wherever they run. It takes at most about
    REQUEST_TIMEOUT. A request that cannot be made has a result that says why."""
    targets = [
        target
        for target in request_targets(local.pacemaker, local.cluster)
        if not only_own_share or _is_own_share(target, local)
    ]
    why = "the cluster has no such resource"
    unmatched = tuple(
        RequestResult(name, Outcome.NOT_TRIED, why, is_site_request=True, sender=local.node)
        for name in requests_without_resource(local.pacemaker)
    )
    if not targets:
        return Requests(unmatched)
    world = ignoring_failures(world)
    addresses = InstanceAddresses(world, local)
    ports = _read_ports(world, [target for target in targets if not target.site_entry])
    planned = [
        item
        for target in targets
        for item in _plan(target, local, addresses, ports.get(target.resource.id, ()))
    ]
    questions = [item for item in planned if isinstance(item, _Question)]
    untried = (item for item in planned if isinstance(item, RequestResult))
    return Requests((*_ask(world, questions), *untried, *unmatched))


def _is_own_share(target: RequestTarget, local: LocalCluster) -> bool:
    """Returns whether this node asks a target if all nodes are examined. Each asks its own instances. The
    site's request also comes from the next node, so that it crosses the network as that of a client does."""
    if target.node in (local.node, ""):
        return True
    if target.is_standby or not target.site_entry:
        return False
    online = local.cluster.online_names
    members = sorted(n.name for n in local.cluster.nodes if n.type == "member" and n.name in online)
    return [*(name for name in members if name > target.node), *members][:1] == [local.node]


def _read_ports(
    world: World, targets: Sequence[RequestTarget]
) -> dict[str, tuple[WebPort, ...] | Unknown]:
    """Returns the ports of each web server. For one on another node, they come from this node's copy of its
    configuration."""
    entries = {target.resource.id: service_of(target.resource) for target in targets}
    if not entries:
        return {}
    mounts = world.measure(Mounts)
    hidden = [] if isinstance(mounts, Unknown) else mounts.shared_mount_points
    servers = [(entry.web_server, entry.config) for entry in entries.values()]
    ports = world.on_node(web_ports, servers, hidden)
    if isinstance(ports, Unknown):
        return dict.fromkeys(entries, ports)
    return dict(zip(entries, ports, strict=False))


def _plan(
    target: RequestTarget,
    local: LocalCluster,
    addresses: InstanceAddresses,
    ports: tuple[WebPort, ...] | Unknown,
) -> Iterator[_Question | RequestResult]:
    """Yields the requests for a target, or the result that says why there is none."""
    if not (target.site_entry or ports):
        # No port speaks HTTP, as with HAProxy in TCP mode.
        return
    untried = RequestResult(
        target.resource.id,
        Outcome.NOT_TRIED,
        node=target.node,
        is_site_request=target.site_entry is not None,
        is_standby=target.is_standby,
        sender=local.node,
    )
    address = Unknown(target.why_not) if target.why_not else addresses.of(target)
    if isinstance(address, Unknown):
        yield untried._replace(text=address.why)
    elif target.site_entry:
        command = target.site_entry.request_command(address)
        yield _Question(target, untried._replace(address=str(address)), command)
    elif target.resource.is_left_inactive or local.cluster.maintenance:
        yield untried._replace(text="the cluster does not manage it now")
    elif isinstance(ports, Unknown):
        yield untried._replace(text=ports.why)
    else:
        # On the server's own node, a closed port shows that it runs with another configuration.
        usable = [port for port in ports if port.is_open or target.node != local.node]
        reached = list(addresses.of_ports(target, address, usable).items())[:GETS_MAX]
        for (host, number), port in reached:
            result = untried._replace(
                address=host, port=number, is_tls=port.is_tls, server_name=port.name
            )
            yield _Question(target, result, port=port)
        if not reached:
            yield untried._replace(text=f"it has no known port for HTTP at {address}")


def _ask(world: World, questions: Sequence[_Question]) -> Iterator[RequestResult]:
    commands = [question for question in questions if question.command]
    gets = [question for question in questions if question.port]
    # A standby must answer as the instance with the clients does.
    references = {
        question: question._replace(result=question.result._replace(address=str(floating)))
        for question in gets
        if question.target.is_standby and (floating := question.target.floating)
    }
    pages = list(dict.fromkeys(map(_page, (*gets, *references.values()))))
    replies = world.request([item.command for item in commands], pages) if questions else ((), ())
    if isinstance(replies, Unknown):
        yield from (question.result._replace(text=replies.why) for question in questions)
        return
    yield from map(_judge_command, commands, replies[0])
    reply_by_page = dict(zip(pages, replies[1], strict=True))
    for question in gets:
        result = _judge_get(question, reply_by_page[_page(question)])
        if (other := references.get(question)) and result.outcome is Outcome.ANSWERED:
            result = _compared(result, _judge_get(other, reply_by_page[_page(other)]))
        yield result


def _page(question: _Question) -> tuple[str, int, bool, str]:
    result = question.result
    return result.address, result.port, result.is_tls, result.server_name


def _compared(standby: RequestResult, serving: RequestResult) -> RequestResult:
    """Returns a standby's answer as a refusal if it is worse than the one that clients get now."""
    # A certificate may rightly be for the floating address, and not for that of the standby.
    defects = tuple(item for item in standby.certificate_defects if item != "is for another name")
    if worse := what_is_worse(serving, standby._replace(certificate_defects=defects)):
        text = f"{standby.text}, but {worse} at {serving.address}"
        return standby._replace(outcome=Outcome.REFUSED, text=text)
    return standby


def _judge_get(question: _Question, reply: Reply) -> RequestResult:
    result = question.result._replace(
        text=reply.text, status=reply.status, certificate_defects=reply.certificate_defects
    )
    if not reply.is_conclusive:
        return result
    is_unrouted = reply.status == 503 and question.port and not question.port.has_default
    is_refused = reply.is_refused or (reply.status in _SERVER_ERRORS and not is_unrouted)
    return result._replace(outcome=Outcome.REFUSED if is_refused else Outcome.ANSWERED)


def _reason(lines: Sequence[str]) -> str:
    """Returns the first specific error of a client. Later lines only explain it, or follow from it."""
    for line in lines:
        if _CURL_ERROR.match(line) or (first_errors([line]) and not is_general(line)):
            return line
    return best_line(lines) or "".join(lines[:1])


def _judge_command(question: _Question, reply: Reply) -> RequestResult:
    result = question.result
    # A client may repeat a password from its command line.
    command = " ".join(question.command)
    masks = Masks([_UNNAMED_PASSWORD.sub(r" password=\1 ", command).encode()])
    lines = [shorten_and_mask(masks.line(line)) for line in reply.lines]
    text = quote_line(_reason(lines)) or masks.passwords(reply.text)
    if not reply.is_conclusive:
        return result._replace(text=f"on {result.sender}, {text}")
    if not reply.is_refused:
        return result._replace(outcome=Outcome.ANSWERED)
    if not question.target.is_standby:
        return result._replace(outcome=Outcome.REFUSED, text=text)
    entry = question.target.site_entry
    patterns = (_READ_ONLY, *(entry.replica_answers if entry else ()))
    if any(re.search(pattern, line) for pattern in patterns for line in reply.lines):
        # That is right for a replica, but it may stay read-only after its promotion.
        return result._replace(text=f"a replica cannot write before its promotion ({text})")
    # Only an error from the service itself shows a fault: a replica need not listen, and a silent failure
    # may just mean that it does not write.
    if not lines or any(map(_NO_CONNECTION.search, lines)):
        return result._replace(text=f"a standby need not accept it ({text})")
    return result._replace(outcome=Outcome.REFUSED, text=text)
