"""Words the finding about a resource in trouble: its failures, their cause, and what to do."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.command import Command, in_order, prefixed, sh
from hadoctor.facts.logs.agent_output import informative_reason
from hadoctor.facts.logs.failed_actions import CRASHED, STOPPED
from hadoctor.facts.logs.headline import Headline
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.action_failures import (
    FailedOn,
    advice_for,
    advice_without_cause,
    correction_of,
    effective_exit_code,
    explain_exit_code,
    headline_of,
    is_corrected,
    lacks_agent,
    leading_failure,
    merge_failures,
    observations,
    summarize_failure,
    timed_out,
    unless_outdated,
)
from hadoctor.facts.node.cluster import Failure
from hadoctor.facts.node.instances import Instances
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Fix, Note, Severity, cure_and_cleanup, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition
from hadoctor.thing import resources

from ._status_evidence import crm_mon_evidence
from ._trouble import NO_PERMISSION, ResourceTrouble

NOT_INSTALLED = 5
_CORRECT_DEVICE = "correct the device or its settings"
PACKAGES = {
    "ocf:heartbeat": "resource-agents",
    "ocf:linbit": "drbd-pacemaker or drbd-utils",
    "ocf:suse": "SAPHanaSR",
}
"""The package that contains an agent, by its class and provider."""


_CAUSE_BY_SERVICE_ENDING = {
    STOPPED: "it was stopped outside the cluster, and did not crash",
    CRASHED: "the service has crashed",
}
"""Why a monitor did not find a service, by how the service ended according to the logs (`Failure.ending`)."""


def describe_failure(failure: Failure, mentioned_nodes: str = "") -> str:
    """Returns a failure as a clause about its resource: `its start failed on n1 (result: exit reason)`.

    `mentioned_nodes` is the text with which the sentence has named nodes already. If that is just the node of
    the failure, the clause says "there" instead of "on n1"."""
    place = "there" if failure.node == mentioned_nodes else f"on {failure.node}"
    action = failure.task if failure.task not in ("promote", "demote") else f"{failure.task} action"
    # The summary ends with the result in Pacemaker's words, such as "not installed".
    outcome = summarize_failure(failure._replace(reason="")).rpartition(": ")[2]
    # The exit reason of the agent; empty if it explains nothing.
    reason = informative_reason(failure.reason)
    if outcome == "timed out":
        text, outcome = f"its {action} timed out {place}", ""
    elif (failure.task, outcome) == ("monitor", "not running"):
        text, outcome = f"its monitor found it not running {place}", ""
    else:
        text = f"its {action} failed {place}"
    is_general = outcome in ("error", "unknown error", "error occurred")
    details = ": ".join(filter(None, ("" if is_general else outcome, reason)))
    return f"{text} ({details})" if details else text


def trouble_finding(
    trouble: ResourceTrouble,
    message: str,
    why: str = "",
    severity: Severity | None = None,
    describe: Callable[[Failure], str] = summarize_failure,
) -> Finding:
    """Returns a finding with the message, the failures, and the command that cleans them up.

    `why` defaults to the meaning of the first failure."""
    failures = merge_failures(trouble.failures)
    nodes = dict.fromkeys(
        record.node
        for records in (trouble.failures, trouble.instances.fail_counts)
        for record in records
    )
    cleanup, corrected = sh("crm_resource --cleanup --resource={}", trouble.instances.first.id), ""
    examined = (failure for failure in trouble.failures if failure.logged or failure.observed)
    seen_on = next((failure.node for failure in examined), "")
    if is_corrected(trouble.failures):
        # The cause may still be there on the other nodes.
        corrected = f"on {seen_on}, {listed(seen.text for seen in observations(trouble.failures))}"
        fix = guided(sh("{} --node={}", cleanup, seen_on))
    else:
        if len(nodes) == 1:
            cleanup = sh("{} --node={}", cleanup, next(iter(nodes)))
        correction = unless_outdated(_correction(trouble), observations(trouble.failures))
        fix = cure_and_cleanup(correction, cleanup)
    lead = leading_failure(trouble.failures)
    headline = _headline(trouble)
    explanation = headline.meaning if headline else None
    cause = explain_exit_code(failures[0]) if failures else ""
    if explanation:
        cause = explanation.sentence
    elif lead and headline and _outranks_exit_code(headline, lead):
        cause = _CAUSE_BY_SERVICE_ENDING.get(lead.ending, "")
    explains_stop = not trouble.instances.nodes and (explanation or any(map(lacks_agent, failures)))
    shown_failures = failures if trouble.pasted else failures[:1]
    clauses = "; ".join(map(describe, shown_failures))
    finding = Finding(
        f"{message}: {clauses}" if shown_failures else message,
        at=crm_mon_evidence(f'id="{trouble.instances.id}"'),
        notes=tuple(
            Note(crm_mon_evidence("failures"), summarize_failure(failure))
            for failure in failures[len(shown_failures) :]
        ),
        why=why or cause,
        severity=severity,
        fix=fix if nodes else None,
        about=resources(trouble.instances.id),
        data=FailedOn(
            tuple(nodes),
            trouble.failures if trouble.pasted else (),
            seen_on,
            corrected,
            has_old_error=any(seen.is_outdated for seen in observations(trouble.failures)),
        ),
        causes=Condition.RESOURCE_STOPPED if explains_stop else Condition.NONE,
    )
    for failure in (failure for failure in trouble.failures if failure.logged_before):
        logged = quote_line(failure.logged_before[0])
        note = Note(
            evidence(failure.log or "the logs", " | ".join(failure.logged_before)),
            f"logged when its monitor failed on {failure.node}",
        )
        return finding._replace(
            message=f"{message}: first its monitor failed on {failure.node} ({logged}); then {clauses}",
            # Only the node itself has the logs, and `common` is what all nodes report.
            common=finding.message,
            notes=(note, *finding.notes),
        )
    return finding


def failure_fix(failure: Failure, instances: Instances, cleanup: Command) -> Fix:
    """Returns the correction of one failure, followed by the command that clears it."""
    correction = correction_of(failure, instances, instances.first.agent)
    return cure_and_cleanup(correction, cleanup) if correction else guided(cleanup)


def _headline(trouble: ResourceTrouble) -> Headline | None:
    lead = leading_failure(trouble.failures)
    return lead and headline_of(_quoted(trouble, lead))


def _quoted(trouble: ResourceTrouble, lead: Failure) -> Failure:
    """Returns the failure that has the headline. An exit reason applies to all nodes that gave it."""
    return lead if lead.logged else merge_failures(trouble.failures)[0]


def _outranks_exit_code(headline: Headline, failure: Failure) -> bool:
    """Returns whether a headline makes the usual meaning of the exit code pointless. Agents return "not
    installed" for many other reasons."""
    is_vague = failure.code == NOT_INSTALLED and not lacks_agent(failure)
    return failure.by_service or (headline.is_specific and is_vague)


def _correction(trouble: ResourceTrouble) -> str:
    """Returns what to do before the cleanup. It follows from the headline, and from the exit code only if no
    line says more."""
    name = trouble.instances.first.agent or trouble.agent
    agent = name.split(":")
    lead = leading_failure(trouble.failures)
    headline = _headline(trouble)
    seen = next((item.advice for item in observations(trouble.failures) if item.advice), "")
    if lead and (advice := seen or advice_for(_quoted(trouble, lead), trouble.instances, name)):
        # This node cannot read the logs of the others, so their cause may differ.
        nodes_failing_alike = dict.fromkeys(
            other.node
            for other in trouble.failures
            if other.node != lead.node and other.task == lead.task != "monitor"
        )
        if nodes_failing_alike and (lead.logged or seen):
            return in_order(advice, f"and check the same on {listed(nodes_failing_alike)}")
        return advice
    if lead is None:
        history = in_order(
            "the cause is not known; to see the failures in the logs", sh("hadoctor history")
        )
        return _CORRECT_DEVICE if trouble.instances.is_fencing else history
    unknown = advice_without_cause(lead, name)
    if (
        headline
        and headline.is_specific
        and headline.is_logged
        and not trouble.instances.is_fencing
    ):
        by_agent = headline_of(lead._replace(logged=(), by_service=False, ending=""))
        return (
            in_order(unknown, prefixed("or else ", by_agent.advice))
            if by_agent and by_agent.advice
            else unknown
        )
    if nodes_without_agent := [
        failure.node for failure in trouble.failures if lacks_agent(failure)
    ]:
        noun = "the unit" if agent[0] == "systemd" else "the agent"
        package = PACKAGES.get(name.rpartition(":")[0])
        return (
            f"install {f'{noun} {name}' if name else 'its agent'}"
            + (f" (package {package})" if package else "")
            + f" on {listed([*dict.fromkeys(nodes_without_agent)])}"
        )
    if trouble.instances.is_fencing:
        return _CORRECT_DEVICE
    if (
        trouble.failures
        and effective_exit_code(trouble.failures[0]) == NO_PERMISSION
        and agent[0] == "ocf"
    ):
        path = "/".join(("/usr/lib/ocf/resource.d", *agent[1:]))
        return f"on {trouble.failures[0].node}, correct the mode and owner of {path} or its files"
    if timed_out(lead) and agent[0] != "systemd":
        return in_order(unknown, f"if it only needs more time, raise its {lead.task} timeout")
    return unknown
