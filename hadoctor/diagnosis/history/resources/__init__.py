"""What became of the resources, and why.

* `operations`, `plans` and `changes` read what was done, what the scheduler wanted, and its reasons.
* `chains` joins them with the losses of nodes; each chain is one incident.
* `account` tells a chain, with `steps`, `outages` and `advice`. `witnesses` finds what others said
  about a failure, and `wording` has the phrases.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from hadoctor.command import Command, sh
from hadoctor.diagnosis.history.incident import Incident, Outage, Trigger
from hadoctor.diagnosis.history.nodes import Loss
from hadoctor.diagnosis.history.resources import steps as wording
from hadoctor.diagnosis.history.resources.chains import Chain
from hadoctor.diagnosis.history.resources.changes import SLOW, Change, Changes, Sort, constrained
from hadoctor.diagnosis.history.resources.evidence import Services, Witnesses, may_have_hung
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, Operation
from hadoctor.diagnosis.history.resources.steps import steps_of_chain, threshold
from hadoctor.facts.logs.catalogue import explained
from hadoctor.facts.logs.events import quotable
from hadoctor.phrase import listed, quoted

# Turns a chain into an incident.

_PERSONAL = (Sort.CONFIGURATION, Sort.COMMAND, Sort.CLEANUP)
_NO_EFFECT = "resources were to be stopped"


@dataclass
class Teller:
    """Tells a chain as an incident."""

    services: Services
    witnesses: Witnesses
    adviser: Adviser
    groups: dict[str, str]
    """The group or clone of a resource, where the logs name it."""
    read: frozenset[str]
    """The nodes whose logs were read."""

    def incident(self, chain: Chain) -> Incident | None:
        """None if the plans came to nothing."""
        root, effect = chain.root, wording.effect(chain, self.services)
        if not (chain.losses or chain.failures or effect):
            return None
        told = steps_of_chain(chain, self.services, self.witnesses)
        if isinstance(root, Loss):
            moved = f"; {effect}" if effect and (chain.changes or not root.incident.fenced) else ""
            first = root.incident._replace(cause=root.incident.cause + _setback(chain) + moved)
        elif isinstance(root, Operation):
            first = self._of_failure(root, chain, effect)
        elif root:
            first = _of_change(root, chain, effect)
        else:
            first = _unexplained(chain, effect)
        if not isinstance(root, Loss | Operation):
            first = _gone_wrong(first, chain)
        outages, hidden = self.services.outages(chain)
        losses = [loss.incident for loss in chain.losses]
        unknown = [*first.unknown, *self.adviser.unknown(chain)]
        if hidden:
            unknown.append(f"the outage of {quoted(hidden)}: the log of the DC is missing")
        unfinished = any(plan.seen and not plan.finished for plan in chain.plans[-1:])
        if unfinished and any(outage.end is None for outage in outages):
            unknown.append("how it ended: the logs stop during the recovery")
        advice = [*self.adviser.advice(chain)]
        own = [text for loss in losses for text in loss.advice]
        return first._replace(
            end=max(first.end, *(one.time for one in told), *(loss.end for loss in losses)),
            steps=tuple(told),
            outages=(*first.outages, *sorted(outages, key=lambda one: one.earliest)),
            unknown=tuple(dict.fromkeys(unknown)),
            advice=tuple(dict.fromkeys(own + advice if isinstance(root, Loss) else advice + own)),
            fenced=tuple(dict.fromkeys(node for loss in losses for node in loss.fenced)),
            resources=tuple(dict.fromkeys((*first.resources, *self._resources(chain, outages)))),
        )

    def _of_failure(self, first: Operation, chain: Chain, effect: str) -> Incident:
        alike = [
            failure
            for failure in chain.failures
            if (failure.resource, failure.task) == (first.resource, first.task)
        ]
        times = sum(one.node == first.node for one in alike)
        others = dict.fromkeys(one.node for one in alike if one.node != first.node)
        nodes = {action.source for action in chain.actions} | {loss.node for loss in chain.losses}
        node, cause = first.node, _failure(first)
        # The connection to a remote node is a resource with the name of that node.
        if first.resource in nodes:
            node, cause = (
                first.resource,
                f"the connection to the remote node {first.resource} failed",
            )
        cause += f" ({times} times)" if times > 1 else ""
        cause += f", and then on {listed(others)}" if others else ""
        testimonies = [one for one in self.witnesses.of_host(first) if one.because]
        if testimonies:
            cause += f", probably because {testimonies[0].because}"
        cause += _setback(chain)
        banned = threshold(chain)
        if banned and not any(failure.task == "start" for failure in chain.failures):
            cause += f"; '{banned.get('resource')}' reached its migration-threshold"
            cause += f", so {effect}" if effect else ""
        elif effect and not chain.losses:
            cause += f"; {effect}"
        wanted = () if node in self.read else (node,)
        return Incident(Trigger.FAILURE, cause, node, first.done, first.done, (), wanted=wanted)

    def _resources(self, chain: Chain, outages: list[Outage]) -> Iterator[str]:
        root = chain.root
        touched = [one.resource for one in (*chain.failures, *chain.operations)]
        touched += [outage.resource for outage in outages]
        named = root.names if isinstance(root, Change) else frozenset()
        yield from (failure.resource for failure in chain.failures)
        services = (name for name in touched if name not in self.services.devices)
        yield from sorted(services, key=lambda name: name not in named)
        yield from (self.groups[name] for name in touched if name in self.groups)
        if isinstance(root, Change):
            yield from filter(None, (one.get("resource") for one in root.seen))


def _failure(one: Operation) -> str:
    return wording.failure(one) + (f': "{quotable(one.reason, 120)}"' if one.reason else "")


def _setback(chain: Chain) -> str:
    """The end of the sentence, if something else went wrong afterwards."""
    root = chain.root
    task = root.task if isinstance(root, Operation) else ""
    # A primary that has died cannot be demoted, which does no further harm.
    later = [
        failure for failure in chain.failures if failure.task not in ("monitor", "demote", task)
    ]
    worst = next((one for one in later if one.task == "stop"), later[0] if later else None)
    text = f"; then {_failure(worst)}" if worst else ""
    fenced = [n for loss in chain.losses if loss is not root for n in loss.incident.fenced]
    if isinstance(root, Loss):
        fenced = [node for node in fenced if node not in root.incident.fenced]
    if fenced:
        return f"{text}, so {listed(dict.fromkeys(fenced))} was fenced"
    ordered = [loss.node for loss in chain.losses if loss.ordered and not isinstance(root, Loss)]
    return text + (f", so the fencing of {ordered[0]} was ordered" if ordered else "")


def _gone_wrong(incident: Incident, chain: Chain) -> Incident:
    """If a planned stop fails, that matters more than why it was planned."""
    stop = next((failure for failure in chain.failures if failure.task == "stop"), None)
    if not stop:
        return incident._replace(cause=incident.cause + _setback(chain))
    cause = _failure(stop)
    if any(stop.node in loss.incident.fenced for loss in chain.losses):
        cause = f"{stop.node} was fenced because {cause}"
    if isinstance(chain.root, Change):
        cause += f"; it was being stopped{_because(chain.root)}"
    return incident._replace(trigger=Trigger.FAILURE, cause=cause, node=stop.node)


def _because(change: Change) -> str:
    return f"{'' if change.sure else ', probably'} because {wording.change(change)}"


def _of_change(change: Change, chain: Chain, effect: str) -> Incident:
    standby = emptied(change, chain)
    if standby and change.sort is Sort.CONFIGURATION:
        change = change._replace(text=f"put {standby} on standby")
    cause = (effect or _NO_EFFECT) + _because(change)
    personal = change.command or change.sort in _PERSONAL or "standby" in change.names
    if personal and not chain.failures:
        cause += "; nothing failed"
    start = change.command.time if change.command else change.time
    node = standby or (change.command.node if change.command else change.node)
    trigger = Trigger.COMMAND if personal else Trigger.POLICY
    return Incident(trigger, cause, node or None, start, start, ())


def _unexplained(chain: Chain, effect: str) -> Incident:
    """The scheduler's own words are all that is left."""
    plan = chain.plans[0]
    effect = effect or _NO_EFFECT
    found = Incident(Trigger.UNKNOWN, effect, None, plan.time, plan.time, ())
    disturbed = {action.resource: action for action in plan.actions if action.disturbs}
    notes = (note for later in chain.plans for note in later.notes)
    for note in (note for note in notes if note.get("resource") in disturbed):
        resource, node = note.get("resource"), note.get("where")
        if note.kind == "too-active":
            cause = f"{effect} because '{resource}' was found running on {note.get('count')} nodes"
            advice = (
                f"make sure that only the cluster starts '{resource}', and not systemd at boot",
            )
            return found._replace(trigger=Trigger.FAILURE, cause=cause, advice=advice)
        if note.kind == "recalled" and disturbed[resource].verb == "Recover":
            cause = f"'{resource}' failed on {node} ({note.get('task')}: {note.get('result')}); {effect}"
            return found._replace(trigger=Trigger.FAILURE, cause=cause, node=node, wanted=(node,))
    for one in disturbed.values():
        if one.due_to == "resource definition change":
            cause = f"{effect} because someone changed the definition of '{one.resource}'"
            unknown = ("who changed what; pacemaker.log has the changes to the CIB",)
            return found._replace(trigger=Trigger.COMMAND, cause=cause, unknown=unknown)
        if one.due_to == "no quorum":
            return found._replace(cause=f"{effect} because the cluster had no quorum")
    if plan.seen:
        where = f"pacemaker.log on {plan.seen.node} shows whether someone changed the configuration"
        return found._replace(
            cause=f"{effect}; nothing failed, and these logs do not show who or what requested it",
            unknown=(f"why Pacemaker did this: {where}",),
        )
    return found._replace(
        cause=f"{effect}; these logs do not show why",
        unknown=("why Pacemaker did this: the reason is in the log of the DC",),
    )


# What to do after a failure or a change, and what their logs cannot show.

_STICKY = "to keep resources where they are, set resource-stickiness above their location scores"
_BY_SORT = {
    Sort.JOIN: _STICKY,
    Sort.EXPIRED: _STICKY,
    Sort.CLEANUP: _STICKY,
    Sort.TIMER: "look for rules with dates, moves with a lifetime, and failure-timeout",
    Sort.TICKET: "read the log of booth, or find out who ran crm_ticket",
}


def emptied(change: Change, chain: Chain) -> str:
    """The node that the change put on standby, if any."""
    return next(
        (action.source for action in chain.actions if action.source and change.begins_standby), ""
    )


@dataclass
class Adviser:
    """Says what to change after an incident."""

    changes: Changes
    witnesses: Witnesses
    shell: str
    """`pcs` or `crm`, if the logs show which one people use."""

    def advice(self, chain: Chain) -> Iterator[str]:
        last = {
            (failure.resource, failure.node, failure.task): failure for failure in chain.failures
        }
        for one in list(last.values())[:3]:
            yield from self._for_failure(one)
        yield from self._fail_counts(chain)
        for change in (chain.root, *chain.changes):
            if isinstance(change, Change):
                yield from self._for_change(change, chain)

    def unknown(self, chain: Chain) -> Iterator[str]:
        root = chain.root
        if isinstance(root, Operation):
            said = root.reason or self.witnesses.of_agent(root)
            if any(one.because for one in self.witnesses.of_host(root)):
                yield "only the timing links the failure to what happened just before it"
            elif root.failure == TIMED_OUT:
                yield f"why '{root.resource}' did not answer"
            elif root.failure == NOT_RUNNING:
                yield f"why '{root.resource}' was gone: it may have crashed, or someone stopped or removed it"
            elif not said:
                yield f"why '{root.resource}' failed: these logs have no message from its agent"
            if root.task == "monitor" and (not root.interval or may_have_hung(root)):
                what = "timeout" if root.interval else "interval"
                yield f"the {what} of the monitor; the outage assumes at most {SLOW:g} s"
        elif isinstance(root, Change) and root.sort is Sort.COMMAND:
            yield "what the command changed; only pacemaker.log has the changes to the CIB"
        elif isinstance(root, Change) and root.sort is Sort.CONFIGURATION and not root.command:
            hidden = "; pcs and crm also appear as cibadmin" if root.tool == "cibadmin" else ""
            yield f"who made the change: no sudo line matches it{hidden}"

    def _for_failure(self, one: Operation) -> Iterator[str]:
        said = self.witnesses.of_agent(one)
        texts = filter(None, (one.reason, said and said.get("text")))
        known = next(
            filter(None, (explained(text, one.resource, one.node) for text in texts)), None
        )
        if known and known.do:
            yield known.do
        elif any(seen.step.kind == "oom-kill" for seen in self.witnesses.of_host(one)):
            yield f"find out what used the memory of {one.node}: journalctl -k | grep -A 40 oom-killer"
        elif any(seen.because for seen in self.witnesses.of_host(one)):
            yield f"put '{one.resource}' into maintenance before you stop or change it by hand"
        elif one.failure == TIMED_OUT and one.task != "monitor":
            limit = f" (now {one.timeout:g} s)" if one.timeout else ""
            fences = "; a failed stop gets the node fenced" if one.task == "stop" else ""
            yield f"if '{one.resource}' was only slow, raise its {one.task} timeout{limit}{fences}"
        elif one.failure == TIMED_OUT:
            yield f"find out why '{one.resource}' hung: check its log, and load and storage on {one.node}"
        else:
            yield f"find out why '{one.resource}' failed: read its own log and the system log of {one.node}"

    def _fail_counts(self, chain: Chain) -> Iterator[str]:
        banned = threshold(chain)
        # A node that leaves loses its fail counts.
        reset = {loss.node for loss in chain.losses}
        last = {
            (failure.resource, failure.node): failure
            for failure in chain.failures
            if failure.node not in reset
        }
        for (resource, node), one in list(last.items())[:3]:
            if self.changes.undone(resource, node, after=one.done):
                continue
            cleanup = self._cleanup(resource, node)
            if one.task == "stop":
                yield f"without fencing, '{resource}' is blocked: stop it by hand, then run: {cleanup}"
            elif (banned and banned.get("where") == node) or one.count == "INFINITY":
                yield f"'{resource}' stays banned from {node} unless it has a failure-timeout; run: {cleanup}"
            else:
                yield f"then reset the fail count: {cleanup}"

    def _for_change(self, change: Change, chain: Chain) -> Iterator[str]:
        words = change.words
        moved = [after for word, after in pairwise(words) if word in ("move", "ban", "migrate")]
        if change.constraints:
            for name in change.constraints:
                if not self.changes.undone(name, after=change.time):
                    clear = self._clear(constrained(name))
                    yield f"the constraint '{name}' is still in place; to remove it: {clear}"
        elif moved:
            yield f"a move or ban can leave a constraint behind; to remove it: {self._clear(moved[0])}"
        elif any(action.due_to == "resource definition change" for action in chain.actions):
            yield "preview changes of parameters with hadoctor plan, and make them in a maintenance window"
        elif node := emptied(change, chain):
            yield f"if {node} is still on standby, bring it back with: {self._online(node)}"
        elif "standby" in change.names or {"unstandby", "online"} & set(words):
            yield _STICKY
        elif "target-role" in change.names or {"disable", "stop"} & set(words):
            if not any(operation.task == "start" for operation in chain.operations):
                yield "if it should run again, remove its target-role=Stopped"
        elif change.sort is Sort.ATTRIBUTE:
            yield f"find out why {min(change.names)} changed on {change.node}: read the log of its agent"
        elif change.sort in _BY_SORT:
            yield _BY_SORT[change.sort]

    def _cleanup(self, resource: str, node: str) -> Command:
        if self.shell == "pcs":
            return sh("pcs resource cleanup {} node={}", resource, node)
        if self.shell == "crm":
            return sh("crm resource cleanup {} {}", resource, node)
        return sh("crm_resource --cleanup --resource={} --node={}", resource, node)

    def _clear(self, resource: str) -> Command:
        if self.shell:
            return sh("{} resource clear {}", self.shell, resource)
        return sh("crm_resource --clear --resource={}", resource)

    def _online(self, node: str) -> Command:
        if self.shell == "pcs":
            return sh("pcs node unstandby {}", node)
        if self.shell == "crm":
            return sh("crm node online {}", node)
        return sh("crm_standby --delete --node={}", node)
