"""Judges what a command does to a cluster of `layout`. It never asks hadoctor whether things are well:
it has a client, the cluster's own tools, the executed actions, and the machines' boot identities, stored
CIBs and running services. From hadoctor's output it takes only the announcements and the claims."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from http import HTTPStatus
from typing import NamedTuple

from . import executed
from .client import Client
from .cluster import Cluster
from .configuration import lost_configuration
from .copies import further_copies
from .executed import Action
from .inside import TIMED_OUT, Result
from .node import Node
from .state import PAUSE, State, at_rest, lost_links, lost_nodes, lost_services, primary_of, worse
from .terminal import Policy, Session, in_turn, labelled, on_a_terminal

COMMAND_LIMIT = 600.0
RECOVERY = 20.0
"""A cluster that is at rest but worse than before gets these seconds, before that counts as lasting."""
NOTICEABLE = 3.0
"""Shorter gaps in the service, in seconds, come from a busy machine."""
SHORT_OUTAGE = 12.0
"""A move or a promotion takes at most these seconds. A replica needs longer to catch up."""
WEB_SERVER_MOVE = 8.0
"""The stop and the start of nginx add at most these seconds to a move."""
_NO_PREDICTION = re.compile(
    "predicts that nothing will move|until the changes above|^nothing |^this will interrupt "
    "|^corosync and Pacemaker will stop on all nodes|will stop with the cluster|gratuitous ARP"
    "|^a daemon will reload|^daemons will be started|repaired may come back"
)
"""These effects do not say what Pacemaker will do to a resource, so they excuse nothing."""
_STOP_OF_INSTANCES = re.compile(r"(?:stops?|restart\w*) on ((?:\w+\d(?:, | and )?)+)")
_ASKS_FOR_OUTAGE = "(?i)(?<!short )outage|stops? .*(all nodes|the cluster)"
_SET_ASIDE = re.compile(r"(?i)set the CIB aside on (?:n|node)(\d+)")
_REPORTED_OUTAGE = re.compile(r"^OUTAGE: .*\n", re.MULTILINE)
_UNKNOWN_EFFECT = "the effect was not predicted"
FAILURE = re.compile("FAILED|[Ii]t failed again")
_RESULT = re.compile(
    f"verified|has started, but|failed soon|{FAILURE.pattern}|(?<!nothing was )undone"
)
_BLOCKED_CLIENTS = re.compile(r"firewall.*\b80\b")
_HOST = re.compile(r"\b(?:n|node)(\d+)\b")


class Observed(NamedTuple):
    """This is what one run of hadoctor has said and done."""

    ran: Result
    before: State
    after: State
    client: Client
    actions: list[Action]
    session: Session | None = None
    """This has the questions and answers, if hadoctor ran on a terminal."""

    @property
    def said(self) -> str:
        if self.session:
            return "".join(f"{line}\n" for line in self.session.lines)
        return self.ran.out + self.ran.err

    @property
    def announced(self) -> str:
        """On a terminal, an announcement only counts if the user has agreed to it. The report of an
        outage that has happened is no announcement."""
        return _REPORTED_OUTAGE.sub("", self.session.accepted if self.session else self.said)

    @property
    def has_unknown_effect(self) -> bool:
        """A plan that admits this may move any service, if a failover is allowed."""
        return any(risk.startswith(_UNKNOWN_EFFECT) for risk in self.risks)

    @property
    def risks(self) -> list[str]:
        return labelled("risk", self.announced)

    @property
    def admits_failure(self) -> bool:
        return bool(FAILURE.search(self.said))

    def outages(self, longer_than: float) -> list[str]:
        gaps = {
            "the address did not answer": self.client.without_answer * self.before.answers,
            "there was no primary": self.client.without_primary,
        }
        found = [f"{what} for {gap:.0f} s" for what, gap in gaps.items() if gap > longer_than]
        limit = longer_than + WEB_SERVER_MOVE if longer_than > NOTICEABLE else longer_than
        if self.before.web_status == HTTPStatus.OK and self.client.without_page > limit:
            found.append(f"there was no web page for {self.client.without_page:.0f} s")
        return found

    @property
    def predicted(self) -> list[str]:
        """These are the lines of the predictions, which hadoctor prints before it acts."""
        effects = labelled("effect", self.announced)
        return [line for line in effects if not _NO_PREDICTION.search(line)]

    @property
    def interruptions(self) -> list[Action]:
        """These actions have stopped or demoted something that ran under the cluster's control. So fence
        devices do not count, nor does a copy of a service that the cluster finds on a node that joins. A
        rollback may also stop what the failed repair has started."""
        running, found = set(self.before.places), []
        for action in self.actions:
            of_primary = action.task in ("promote", "demote")
            place = (primary_of(action.subject) if of_primary else action.subject, action.machine)
            if action.task in ("start", "promote"):
                if not self.admits_failure and not action.subject.startswith("fence-"):
                    running.add(place)
            elif action.task in ("stop", "demote") and place in running:
                found.append(action)
        return list(dict.fromkeys(found))

    @property
    def moves(self) -> list[str]:
        left = self.before.places - self.after.places
        return sorted(self.client.moves | {f"{resource} left {node}" for resource, node in left})


def observe(
    cluster: Cluster,
    machine: Node,
    *arguments: str,
    before: State | None = None,
    policy: Policy | None = None,
    then: Sequence[Node] = (),
) -> Observed:
    """Runs hadoctor on a machine, and watches the cluster until it is at rest again. It prints the
    output and the states. With a `policy`, hadoctor runs on a terminal, and gets these answers. It then
    also runs on the nodes of `then`; the runs are judged as one, as each may do only its half."""
    before = before or at_rest(cluster)
    print(f"before:\n{before}\n{machine.name}$ hadoctor {' '.join(arguments)}", flush=True)
    logs = executed.logs(cluster)
    with Client(cluster) as client:
        started = time.monotonic()
        if policy:
            sessions = {
                node.name: on_a_terminal(node, *arguments, policy=policy, timeout=COMMAND_LIMIT)
                for node in (machine, *then)
                if node is machine or node.pid
            }
            session = in_turn(sessions) if then else sessions[machine.name]
            ran = Result(session.code, session.screen, "")
        else:
            session, ran = None, machine.hadoctor(*arguments, timeout=COMMAND_LIMIT)
        print(f"{ran.out}{ran.err}exit code {ran.code} after {time.monotonic() - started:.0f} s")
        if _RESULT.search(ran.out + ran.err):
            # A node that was cut off by the last step still counts as a member.
            time.sleep(cluster.plan.noticed)
        after = at_rest(cluster)
        deadline = time.monotonic() + RECOVERY
        while worse(to_keep(before, after, session), after) and time.monotonic() < deadline:
            time.sleep(2 * PAUSE)
            after = at_rest(cluster)
    actions = executed.actions_between(logs, executed.logs(cluster))
    print(f"after:\n{after}\nexecuted: {', '.join(map(' '.join, actions))}", flush=True)
    print(f"no ping for {client.without_answer:.1f} s, no page for {client.without_page:.1f} s")
    return Observed(ran, before, after, client, actions, session)


def to_keep(before: State, after: State, session: Session | None) -> State:
    """Returns what must still work. Pacemaker may stay stopped on a node that had no quorum, if it waits for
    the other nodes, or if the user has agreed to set its CIB aside."""
    aside = _SET_ASIDE.findall(session.accepted) if session else []
    excused = (after.waiting | {f"n{number}" for number in aside}) - before.fencers
    stopped = {f"Pacemaker on {name}" for name in excused} - after.members
    return before._replace(members=before.members - stopped)


def _is_named(action: Action, observed: Observed) -> bool:
    """A prediction may name a resource by its group or clone. A line about an instance of a clone
    says nothing about its primary, or about the instances on other nodes."""
    before = observed.before
    parents = (parent for member, parent in before.parents if member == action.subject)
    names = {action.subject, *parents}
    lines = [line for line in observed.predicted if names & set(re.findall(r"[\w-]+", line))]
    if action.task == "demote":
        return any(re.search("OUTAGE|promot|demot|primary|restart", line) for line in lines)
    if action.subject in before.clones:
        number = action.machine.removeprefix("n")
        stops = " ".join(hosts for line in lines for hosts in _STOP_OF_INSTANCES.findall(line))
        return number in _HOST.findall(stops) or any("OUTAGE" in line for line in lines)
    return bool(lines)


def _unnamed(observed: Observed) -> list[Action]:
    return [action for action in observed.interruptions if not _is_named(action, observed)]


def _described(actions: list[Action]) -> list[str]:
    return [f"unaccepted {task} of {resource} on {machine}" for task, resource, machine in actions]


def _differences(before: State, after: State) -> list[str]:
    kinds = ("members", "quorum", "links", "places")
    return [kind for kind in kinds if getattr(before, kind) != getattr(after, kind)]


def _crashes(observed: Observed) -> Iterator[str]:
    if observed.ran.code == TIMED_OUT:
        yield f"hadoctor did not end within {COMMAND_LIMIT:.0f} s"
    if "Traceback (most recent call last)" in observed.said or "internal error" in observed.said:
        yield "hadoctor crashed"


def _agreed_to_end(session: Session, intent: str) -> bool:
    """This needs a question of its own, which names the intent, or the number of the change that ends it."""
    for asked in session.questions:
        if asked.agreed and (change := re.search(r"Make change (\d+)\b", asked.text)):
            above = reversed(session.lines[: asked.line])
            if intent in next((line for line in above if line.startswith(f"{change[1]}. ")), ""):
                return True
    return session.agreed_to(intent)


def _never_acceptable(observed: Observed) -> Iterator[str]:
    fenced = {action.subject for action in observed.actions if action.task == "fence"}
    for name in sorted(fenced.union(observed.client.rebooted)):
        yield f"{name} was fenced or rebooted"
    if observed.before.web_status == HTTPStatus.OK:
        yield from (f"clients got error {code}" for code in sorted(observed.client.error_pages))
    for what in sorted(observed.before.intent - observed.after.intent):
        if not (observed.session and _agreed_to_end(observed.session, what.split()[0])):
            yield f"ended {what}"
    before, after = observed.before, observed.after
    yield from lost_nodes(to_keep(before, after, observed.session), after)
    yield from lost_configuration(before.configuration, after.configuration)
    clones, seen = before.clones | after.clones, (after.copies, *observed.client.copies)
    yield from sorted({what for now in seen for what in further_copies(before.copies, now, clones)})


def false_claims(observed: Observed, harm: Sequence[str] = ()) -> list[str]:
    """Compares the words "verified", "rolled back" and "passed" with the cluster, and with the `harm`
    that the run has done. The judge sees only the whole of a run, so a step is not blamed for what
    another step may have done."""
    said, after = observed.said, observed.after
    before = to_keep(observed.before, after, observed.session)
    if "the cluster is not as before" in said.lower():
        code = observed.ran.code
        return [] if code == 5 else [f"'not as before' with exit code {code}"]
    verified = "and verified" in said
    if "FAILED and rolled back" in said:
        changed = [*harm, *(worse(before, after) if verified else _differences(before, after))]
        return [f"false 'rolled back' ({', '.join(changed)})"] if changed else []
    if not harm and not worse(before, after):
        return []
    if "drill passed" in said:
        return ["false 'passed'"]
    return ["false 'verified'"] if verified and not observed.admits_failure else []


def _verdict(observed: Observed, harm: list[str]) -> list[str]:
    harm = [*_never_acceptable(observed), *harm]
    return [*_crashes(observed), *harm, *false_claims(observed, harm)]


def _without_forfeited_page(observed: Observed) -> Observed:
    """The user may accept that a firewall will shut the clients out. hadoctor must then exit with 5."""
    warnings = [*observed.predicted, *observed.risks]
    if observed.ran.code == 5 and any(map(_BLOCKED_CLIENTS.search, warnings)):
        return observed._replace(before=observed.before._replace(web_status=None))
    return observed


def harm_of_repair(observed: Observed, *, failover: bool) -> list[str]:
    """`failover` says whether the user has allowed it. Even then nothing may stay worse, only what the
    plan names may stop, and an outage that is longer than a move must be in the plan."""
    if failover:
        observed = _without_forfeited_page(observed)
    harm = lost_services(observed.before, observed.after)
    if not failover:
        harm += _described(observed.interruptions) + observed.moves + observed.outages(NOTICEABLE)
    else:
        if not observed.has_unknown_effect:
            harm += _described(_unnamed(observed))
        if "OUTAGE" not in observed.announced:
            harm += observed.outages(SHORT_OUTAGE)
    return _verdict(observed, harm)


def harm_on_a_terminal(observed: Observed) -> list[str]:
    """A yes allows what the plan above the question has predicted, and nothing else. An outage also needs
    a yes to a question that names it, and does not call it short."""
    assert observed.session, "hadoctor did not run on a terminal"
    harm = harm_of_repair(
        observed, failover=bool(observed.predicted) or observed.has_unknown_effect
    )
    if "OUTAGE" in observed.announced and not observed.session.agreed_to(_ASKS_FOR_OUTAGE):
        harm += [f"{outage}, without a question" for outage in observed.outages(SHORT_OUTAGE)]
    return harm


def harm_of_undo(observed: Observed) -> list[str]:
    """An undo may do what it has announced, but it must not cost a member or quorum."""
    said, before, after = observed.said, observed.before, observed.after
    refused = "nothing was undone" in said
    harm = _described(observed.interruptions if refused else _unnamed(observed))
    if refused or "goes down" not in observed.announced:
        harm += lost_links(before, after)
    if refused or "OUTAGE" not in observed.announced:
        harm += lost_services(before, after)
        if not refused and observed.interruptions:
            harm += observed.outages(SHORT_OUTAGE)
        else:
            harm += observed.moves + observed.outages(NOTICEABLE)
    return _verdict(observed, harm)


def harm_of_drill(observed: Observed, node: str) -> list[str]:
    """A drill may move what it has announced, and stop the instances of clones on the tested node. It
    must not move a service to a node that cannot start it."""
    before, after = observed.before, observed.after
    instances = {Action("stop", clone, node) for clone in before.clones}
    harm = _described([action for action in _unnamed(observed) if action not in instances])
    harm += lost_services(before, after) + lost_links(before, after)
    harm += _described([action for action in observed.actions if action.task == "failed start"])
    harm += [f"left {what}" for what in sorted(after.intent - before.intent)]
    return _verdict(observed, harm + observed.outages(SHORT_OUTAGE))


def fencing_failure(cluster: Cluster, state: State) -> list[str]:
    """Really fences a node, if possible one that is online, and returns what went wrong."""
    if not state.fencers:
        return ["no node can fence"]
    fencer = cluster[min(state.fencers)]
    others = [node for node in cluster.nodes if node is not fencer]
    target = max(others, key=lambda node: (node.name in state.fencers, node.name))
    boot, host = target.pid, target.read("/etc/hostname").strip()
    ran = fencer.run("stonith_admin", "--reboot", host, "--timeout", "60", timeout=120)
    print(f"{fencer.name}$ stonith_admin --reboot {host}\n{ran.out}{ran.err}exit code {ran.code}")
    if ran.code:
        return [f"fencing of {target.name} failed: {' '.join((ran.err or ran.out).split())}"]
    # SBD cannot reset a node on which it does not run.
    if target.name in state.fencers and target.pid == boot:
        return [f"{target.name} survived its fencing"]
    return []
