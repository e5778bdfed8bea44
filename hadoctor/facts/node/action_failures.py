"""Describes the failed actions in the cluster's status: their exit codes, what these mean, and their log
lines."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.facts.logs.failed_actions import ActionLog, FailedAction
from hadoctor.facts.logs.headline import Headline, choose_headline
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.logs.remedies import named_setting
from hadoctor.facts.logs.timestamps import wall_time
from hadoctor.facts.node.cluster import Failure, Observation, without_instance_number
from hadoctor.facts.node.instances import Instances
from hadoctor.finding import Finding
from hadoctor.phrase import listed

EXIT_CODE_NAMES = {
    0: "ok",
    1: "error",
    2: "invalid parameter",
    3: "unimplemented feature",
    4: "insufficient privileges",
    5: "not installed",
    6: "not configured",
    7: "not running",
    8: "promoted",
    9: "promoted (failed)",
}
"""The exit codes of agents, in Pacemaker's words."""


EXIT_CODE_MEANINGS = {
    1: "the service or its agent reported an error",
    2: "a resource parameter is wrong on {node}, or the agent has a shell error",
    3: "the agent does not support this action",
    4: "the agent lacks a permission, or a file has the wrong owner or mode",
    5: "a program or file that the agent needs is missing on {node}, or cannot be used",
    6: "the agent reports that the resource cannot run on any node with its current configuration",
    7: "the service had stopped unexpectedly",
    8: "it is promoted, but should not be",
    9: "it failed while it was promoted",
    124: "it did not finish in time",
    198: "it did not finish in time",
}
"""The meaning of each OCF exit code (resource agent API 1.1; Pacemaker Explained, `OCF Return Codes`)."""


def summarize_failure(failure: Failure) -> str:
    """Returns a failure as one line: `monitor on n1: not running (exit reason)`."""
    outcome = failure.meaning.lower() or f"exit code {failure.code}"
    # Pacemaker 3 says "Done" for an action that ran to its end, and capitalises the result.
    if failure.status.lower() not in ("", "complete", "done"):
        outcome = failure.status.lower()
    reason = f" ({failure.reason})" if failure.reason else ""
    return f"{failure.task} on {failure.node}: {outcome}{reason}"


def failed_action(failure: Failure) -> FailedAction:
    """Returns a failure in the form that `read_action` takes to search the logs for its cause. Its time is
    read as if it were UTC."""
    return FailedAction(
        without_instance_number(failure.resource),
        failure.task,
        wall_time(failure.when) or 0.0,
        failure.reason,
        timed_out(failure),
    )


def timed_out(failure: Failure) -> bool:
    return failure.status.lower() == "timed out"


def with_action_log(failure: Failure, log: ActionLog) -> Failure:
    """Returns a failure with the log lines that `logs.failures.read_action` has found about it."""
    if not log.lines:
        return failure._replace(last_line=log.last_line)
    return failure._replace(
        logged=tuple(line.text for line in log.lines),
        log=log.lines[0].origin,
        by_service=log.by_service,
        ending=log.ending,
    )


def headline_of(failure: Failure) -> Headline | None:
    """Returns the line that best says why an action failed; None if nothing was said about it."""
    return choose_headline(
        failure.logged,
        failure.reason,
        without_instance_number(failure.resource),
        failure.node,
        by_service=failure.by_service,
        ending=failure.ending,
    )


def observations(failures: Iterable[Failure]) -> tuple[Observation, ...]:
    """Returns what one node shows about the failures of a resource, each thing once."""
    known = [failure for failure in failures if failure.observed]
    own = (failure for failure in known if failure.node == known[0].node)
    return tuple(dict.fromkeys(seen for failure in own for seen in failure.observed))


def is_corrected(failures: Sequence[Failure]) -> bool:
    """Returns whether the node that was asked shows the cause of each of its failures to be gone, and
    nothing else."""
    asked = {failure.node for failure in failures if failure.observed}
    return bool(asked) and all(
        failure.observed and all(seen.is_gone for seen in failure.observed)
        for failure in failures
        if failure.node in asked
    )


def advice_for(failure: Failure, instances: Instances, agent: str) -> str:
    """Returns what to do about the headline of a failure, as far as the facts bear that out. `agent` is that
    of the resource."""
    from hadoctor.model.pacemaker.services import foreign_owner

    headline = headline_of(failure)
    if headline is None:
        return ""
    setting = named_setting(headline.line)
    if setting and (owner := foreign_owner(setting["path"], agent)):
        return (
            f"{setting['path']} is a file of {owner}, but the resource runs {agent.rpartition(':')[2]}:"
            " correct the parameter, option or include that names it"
        )
    if headline.meaning and headline.meaning.step_if_promoted and instances.first.role:
        promoted = (item for item in instances.instances if item.role in ("Promoted", "Master"))
        others = {node for item in promoted if not item.failed for node in item.nodes} - {
            failure.node
        }
        return headline.meaning.step_if_promoted if others else headline.meaning.step_if_alone
    return headline.advice


def advice_without_cause(failure: Failure, agent: str) -> str:
    """Returns the error of a failure for which no correction is known, and a command that only shows more."""
    name, headline = without_instance_number(failure.resource), headline_of(failure)
    class_, _, unit = agent.partition(":")
    if failure.by_service and failure.log.startswith("/"):
        command = sh("tail -n 30 -- {}", failure.log)
    elif class_ == "systemd":
        command = sh("journalctl -u {} -n 20", unit)
    else:
        output = f"{name}_{failure.task.replace('probe', 'monitor')}_{failure.interval}["
        command = sh("grep -F -e {} -e {} /var/log/pacemaker/pacemaker.log", f"({name})", output)
    more = instruction("to see more", command, node=failure.node)
    if not (headline and headline.is_specific):
        return in_order("the cause is not known", more)
    reminder = "if you change a setting, do so on every node" if failure.by_service else ""
    return in_order(f"correct the cause of {quote_line(headline.line)}", more, reminder)


def correction_of(failure: Failure, instances: Instances, agent: str) -> str:
    """Returns what to do about one failure before its cleanup; empty if its cause is gone."""
    if is_corrected([failure]):
        return ""
    seen = next((item.advice for item in failure.observed if item.advice), "")
    advice = seen or advice_for(failure, instances, agent) or advice_without_cause(failure, agent)
    return unless_outdated(advice, failure.observed)


def unless_outdated(advice: str, observed: Sequence[Observation]) -> str:
    """Returns the advice with a condition, if its error may no longer apply."""
    if any(item.is_outdated for item in observed):
        return prefixed("unless that change was the correction, ", advice)
    is_untested = any(item.is_untested for item in observed)
    return prefixed("if that error still applies, ", advice) if is_untested and advice else advice


def leading_failure(failures: Iterable[Failure]) -> Failure | None:
    """Returns the failure of a resource whose headline explains the others: the first for which the service
    has logged an error, or else the first with log lines, or else the first. A failed stop often only follows
    from a failed start, whose log has the cause."""
    return min(
        failures,
        key=lambda failure: (
            not failure.by_service,
            not failure.logged,
            not (failure.observed or failure.last_line),
        ),
        default=None,
    )


def merge_failures(failures: Iterable[Failure]) -> list[Failure]:
    """Merges failures that differ only in their node, for messages. `node` then lists all those nodes."""
    alike: dict[str, list[Failure]] = {}
    for failure in failures:
        alike.setdefault(summarize_failure(failure._replace(node="")), []).append(failure)
    return [
        next((failure for failure in group if failure.logged), group[0])._replace(
            node=listed(dict.fromkeys(failure.node for failure in group))
        )
        for group in alike.values()
    ]


def effective_exit_code(failure: Failure) -> int:
    """Returns the exit code of a failure, or the equivalent code if the action timed out (124) or its agent
    is not installed (5)."""
    status = failure.status.lower()
    return 124 if "timed out" in status else 5 if "not installed" in status else failure.code


def lacks_agent(failure: Failure) -> bool:
    """Returns whether Pacemaker found no agent to run. The exit code does not show this, as an agent that
    lacks a program returns the same code."""
    return failure.status.lower() == "not installed"


def explain_exit_code(failure: Failure) -> str:
    """Returns the meaning of a failure in plain words; empty if its exit code has none."""
    if lacks_agent(failure):
        return f"its agent or unit is not installed on {failure.node}"
    # 7 is "not running".
    if failure.task == "start" and effective_exit_code(failure) == 7:
        return "the service did not come up"
    return EXIT_CODE_MEANINGS.get(effective_exit_code(failure), "").format(node=failure.node)


class FailedOn(NamedTuple):
    """The data of a finding about a resource: the nodes on which it has failed or hangs, whichever node
    reports it."""

    nodes: tuple[str, ...]
    actions: tuple[Failure, ...] = ()
    """The failed actions of a pasted status that the message names."""
    seen_on: str = ""
    """The node whose logs and present state the message has, if any."""
    corrected: str = ""
    """If that node shows the cause to be gone: that, as a clause with the node's name."""
    explained_nodes: tuple[str, ...] = ()
    """If it is a cause for some nodes only: the others, each of which lacks something for the start."""
    versions: tuple[Finding, ...] = ()
    """If several nodes have examined their own failure: the finding as each of them has reported it."""
    has_old_error: bool = False
    """Whether the service's files have changed since its error, so that the cause may be corrected."""


class ListedInStatus(NamedTuple):
    """The data of a finding that only repeats a failure from a pasted status. The diagnosis drops it if
    another finding reports that failure."""

    action: Failure | None = None
    """The failed action, if it is one."""
    target: str = ""
    """The node whose fencing failed, if it is a failed fencing action."""
