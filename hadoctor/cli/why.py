"""`hadoctor why NAME [INPUT...]`: why a resource or node is in its state, and what would change it."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Annotated, NamedTuple, NoReturn

import typer

from hadoctor.cli.cluster_input import NO_PACEMAKER, ClusterInput, read_cluster
from hadoctor.cli.completion import complete_nodes, complete_resources_and_nodes
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import (
    COLOR_CHOICES,
    DEFAULT_OPTIONS,
    AllNodes,
    Color,
    On,
    Target,
    format_option,
)
from hadoctor.cli.output import use_color
from hadoctor.cli.progress import showing_progress
from hadoctor.collect.inputs.file_content import read_stdin
from hadoctor.command import instruction, sh
from hadoctor.diagnosis.answer_from_findings import (
    explain_node_by_findings,
    explain_resource_by_findings,
    known_names,
    says_more,
)
from hadoctor.diagnosis.next_command import NextCommand
from hadoctor.diagnosis.recent_incidents import latest_incident
from hadoctor.diagnosis.related_incidents import is_still_relevant
from hadoctor.diagnosis.services import overview_of_status, service_overview
from hadoctor.engine.withholding import configurations_of, withheld_values, without_values
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.host_name import comparable_name
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.phrase import did_you_mean, listed
from hadoctor.report import why as report
from hadoctor.report.gaps import dropped_lines
from hadoctor.report.services import services_line
from hadoctor.report.terminal import write_terminal
from hadoctor.report.text import Lines
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.situation import has_status
from hadoctor.scheduler.why.answer import WhyAnswer
from hadoctor.scheduler.why.node import explain_node
from hadoctor.scheduler.why.resource import explain_resource
from hadoctor.scheduler.why.search import Search
from hadoctor.spelling import suggest

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.facts.logs.incidents import History

FORMATS = ("human", "json")


@opens_logins_with("all_", "on")
def why(
    name: Annotated[
        str,
        typer.Argument(
            metavar="NAME",
            autocompletion=complete_resources_and_nodes,
            help="A resource, group, clone, bundle or node.",
        ),
    ],
    inputs: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[FILE]...",
            show_default=False,
            help="Read these instead of the live cluster: a CIB, a scheduler input, a"
            " configuration, saved facts, bundles, logs or status output. Use - to paste them.",
        ),
    ] = None,
    not_on: Annotated[
        str,
        typer.Option(
            "--not-on",
            metavar="NODE",
            autocompletion=complete_nodes,
            help="Explain why the resource is not running, or is not promoted, on this node.",
        ),
    ] = "",
    all_: AllNodes = False,
    on: On = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    verbose: Annotated[
        bool, typer.Option("-v", "--verbose", help="Also show the timeline of the last incident.")
    ] = False,
    target: Target = None,
    color: Color = DEFAULT_OPTIONS.color,
) -> None:

    if format_ not in FORMATS:
        fail(f"--format takes {', '.join(FORMATS)}, not {format_!r}", Exit.USAGE)
    if color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {color!r}", Exit.USAGE)
    nodes = on or ([] if all_ else None)
    run_why(WhyArguments(name, not_on, inputs or (), nodes, target or ()), format_, color, verbose)


SCHEDULER_TIMEOUT = 60.0
_NO_STATUS = "the input does not have the CIB's status section"
_DAMAGED_LOGS = "some log lines were not understood; 'hadoctor history' has the details"
_PACEMAKER_DOWN = instruction(
    "Pacemaker is not responding, so the state of the cluster is unknown; run",
    sh("hadoctor diagnose"),
)


class WhyArguments(NamedTuple):
    """The arguments of `hadoctor why`."""

    name: str
    """The resource or node that the question is about."""
    not_on: str
    """The value of --not-on, or an empty string."""
    inputs: Sequence[str]
    on: Sequence[str] | None
    """The values of --on; empty for --all, and None for this node alone."""
    target: Sequence[str]


def run_why(query: WhyArguments, format_: str, color: str, verbose: bool = False) -> NoReturn:
    """Answers the question and exits. The services and the cause are printed before the logs are read, which
    can take a while."""
    if "-" in query.inputs:
        _buffer_stdin()
    cluster = read_cluster(query.inputs, query.on, query.target)
    answer = cluster if isinstance(cluster, Unknown) else _answer(cluster, query)
    explanation = answer if isinstance(answer, WhyAnswer) else None
    is_settled = explanation and (explanation.scheduler or explanation.well)
    diagnosis = _diagnose(query, cluster) if query.inputs and not is_settled else None
    by_findings = _answer_from_findings(diagnosis, query) if diagnosis else None
    explanation = _best_explanation(explanation, by_findings, diagnosis, cluster)
    configurations = configurations_of(diagnosis.report.subjects if diagnosis else ())
    if isinstance(cluster, ClusterInput):
        configurations.append(cluster.file.source)
    values = withheld_values((), configurations)
    explanation, by_findings = without_values((explanation, by_findings), values)
    if explanation and format_ == "human":
        _write_cause(explanation, cluster, diagnosis, color)
    is_only_file = isinstance(cluster, ClusterInput) and cluster.only_file
    history = None if is_only_file else _read_history(query)
    name = explanation.name if explanation else query.name
    past = without_values(_latest_incident(history, name, cluster), values) if history else None
    # If the input does not show the present state, an incident says more than the findings.
    if by_findings and not explanation and not (past and past.incident):
        explanation = by_findings
        if format_ == "human":
            _write_cause(explanation, cluster, diagnosis, color)
    # Without an answer about the present, the logs must at least mention the name.
    is_mentioned = past and (past.incident or past.is_mentioned)
    if isinstance(answer, Unknown) and not (explanation or is_mentioned):
        _give_up(answer, cluster, history, query, diagnosis)
    if isinstance(answer, Unknown) and not query.inputs:
        say(answer.why)
    if format_ == "json":
        report.write_json(query.name, explanation, past, sys.stdout)
    else:
        ending = _ending_lines(explanation, past, cluster, query, verbose)
        write_terminal(ending, sys.stdout, color=use_color(color))
    _exit(explanation, past, query)


def _best_explanation(
    by_state: WhyAnswer | None,
    by_findings: WhyAnswer | None,
    diagnosis: Diagnosis | None,
    cluster: ClusterInput | Unknown,
) -> WhyAnswer | None:
    """Returns the answer that says more about the present, with the notes on its input."""
    if diagnosis and by_findings and says_more(diagnosis, by_findings, by_state):
        return (
            _with_dead_services(by_findings, cluster)
            if isinstance(cluster, ClusterInput)
            else by_findings
        )
    if by_state is None or isinstance(cluster, Unknown):
        return by_state
    if not (cluster.live or cluster.only_file):
        by_state = by_state._replace(notes=(*by_state.notes, _origin_note(cluster)))
    return _with_dead_services(by_state, cluster)


def _exit(
    explanation: WhyAnswer | None, past: report.PastIncident | None, query: WhyArguments
) -> NoReturn:
    """Exits with the code for the present state, or else with that for the logs."""
    if explanation:
        sys.exit(Exit.CLEAN if explanation.well else Exit.FINDINGS)
    if not query.inputs:
        sys.exit(Exit.INPUT)
    if past and past.incident:
        sys.exit(Exit.FINDINGS)
    if past and not past.history.complete:
        fail(f"cannot explain {query.name!r}: {_DAMAGED_LOGS}", Exit.INPUT)
    sys.exit(Exit.CLEAN)


def _diagnose(query: WhyArguments, cluster: ClusterInput | Unknown) -> Diagnosis | None:
    """Returns what `hadoctor diagnose` finds in the input; None if it is a whole configuration, or cannot be
    read."""
    from hadoctor.cli.collector import Collector
    from hadoctor.diagnosis.input_files import read_inputs

    if isinstance(cluster, ClusterInput) and (cluster.only_file or has_status(cluster.file)):
        return None
    stdin = b""
    if "-" in query.inputs:
        sys.stdin.seek(0)
        stdin = read_stdin()
    inputs = read_inputs(list(dict.fromkeys(query.inputs)), stdin, with_history=True)
    if not (inputs.captures or inputs.parts):
        return None
    options = DEFAULT_OPTIONS._replace(paths=(), target=tuple(query.target))
    return Collector(options, None, query.inputs).diagnose_inputs(inputs)


def _answer_from_findings(diagnosis: Diagnosis, query: WhyArguments) -> WhyAnswer | None:
    """Returns the answer that the findings give; None if neither they nor the status mention the name."""
    nodes, resources = known_names(diagnosis)
    name = _resolve_name(query.name, resources if query.not_on else [*nodes, *resources])
    if not name:
        return None
    if name in nodes and not query.not_on:
        return explain_node_by_findings(diagnosis, name)
    not_on = query.not_on and (
        _resolve_name(query.not_on, nodes) or _fail_unknown_name(query.not_on, nodes, "node")
    )
    return explain_resource_by_findings(diagnosis, name, not_on)


def _write_cause(
    answer: WhyAnswer, cluster: ClusterInput | Unknown, diagnosis: Diagnosis | None, color: str
) -> None:
    lines = [*_services_lines(cluster, diagnosis), *report.cause_lines(answer)]
    if diagnosis:
        lines += dropped_lines(diagnosis.report, verbose=False)
    write_terminal(lines, sys.stdout, color=use_color(color))
    sys.stdout.flush()


def _services_lines(cluster: ClusterInput | Unknown, diagnosis: Diagnosis | None) -> Lines:
    """Yields the services and an empty line, unless the input has no status."""
    if diagnosis:
        if (overview := service_overview(diagnosis.snapshots)).services:
            yield from (services_line(overview), [])
    elif isinstance(cluster, ClusterInput) and (state := cluster.state()):
        dead = [(node, service.resource) for node, service in cluster.dead_services]
        yield from (services_line(overview_of_status(state, cluster.facts, dead)), [])


def _ending_lines(
    answer: WhyAnswer | None,
    past: report.PastIncident | None,
    cluster: ClusterInput | Unknown,
    query: WhyArguments,
    verbose: bool,
) -> Lines:
    """Yields what follows the cause: the incident behind it, and what to do."""
    if past and (verbose or not answer):
        yield from report.past_lines(past, in_full=not answer)
    elif past and past.incident and answer:
        failed = () if answer.well else _resource_names(answer.name, cluster)
        if is_still_relevant(past.incident, answer.name, failed):
            yield from report.incident_lines(past)
    if answer:
        nodes = () if query.on is None else ("--on", ",".join(query.on)) if query.on else ("--all",)
        command = (
            sh("hadoctor diagnose -- {}", query.inputs)
            if query.inputs
            else sh("hadoctor diagnose {}", nodes)
        )
        yield from report.remedy_lines(answer, NextCommand(command))


def _with_dead_services(answer: WhyAnswer, cluster: ClusterInput) -> WhyAnswer:
    """Returns the answer about a resource, corrected if one of its services was found to be down on a node.
    The scheduler cannot know that, as it only has the result of the last monitor."""
    resource = cluster.pacemaker.resources.get(answer.name)
    members = {member.id for member in resource.walk()} if resource else set()
    for node, service in cluster.dead_services:
        if service.resource in members:
            dead = f"'{service.resource}' is down on {node}: {service.problem}"
            if not service.problem:
                dead = f"'{service.resource}' refuses clients on {node}: {service.why_refusing}"
            return answer._replace(
                text=f"{answer.text} according to Pacemaker, but {dead}", well=False
            )
    return answer


def _origin_note(cluster: ClusterInput) -> str:
    """Returns a note that says which time or file the state is from. The user needs it because the input
    may have several CIBs, none of them current."""
    if cluster.collected_at:
        moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(cluster.collected_at))
        return f"this was the state at {moment}"
    return f"this is the state in {cluster.file.source.name}"


def _buffer_stdin() -> None:
    """Copies standard input to a file, as it is read twice: for the configuration, and for the logs."""
    from shutil import copyfileobj
    from tempfile import TemporaryFile

    if sys.stdin.isatty():
        say("paste, then Ctrl-D")
    copy = TemporaryFile("w+")  # noqa: SIM115 - open to the end
    copyfileobj(sys.stdin.buffer, copy.buffer)
    copy.seek(0)
    sys.stdin = copy


def _node_and_resource_names(cluster: ClusterInput) -> tuple[list[str], list[str]]:
    """Returns the names of the nodes and of the resources."""
    nodes = NodeNames(cluster.pacemaker)
    return [*nodes.members.values(), *nodes.remote_and_guests.values()], [
        *cluster.pacemaker.resources
    ]


def _resolve_name(name: str, known: Sequence[str]) -> str:
    """Returns the known name that `name` means, or an empty string. `name` may have the number of a clone
    instance, another case, or an added or missing domain."""
    # The names are compared as they are, then without an instance number, then without case and domain.
    # The first form with exactly one match decides.
    forms: tuple[Callable[[str], str], ...] = (
        str,
        without_instance_number,
        comparable_name,
    )
    matches = (
        {candidate for candidate in known if form(candidate) == form(name)} for form in forms
    )
    return next((group.pop() for group in matches if len(group) == 1), "")


def _fail_unknown_name(name: str, known: Sequence[str], kind: str) -> NoReturn:
    near = suggest(name, list(known)) or next(
        (candidate for candidate in known if name in candidate), None
    )
    others = f"; the input has {listed(dict.fromkeys(known), 12)}" if known else ""
    fail(f"unknown {kind} {name!r}{did_you_mean(near) or others}", Exit.USAGE)


def _answer(cluster: ClusterInput, query: WhyArguments) -> WhyAnswer | Unknown:
    """Returns the explanation from the scheduler, or from the status alone if the scheduler cannot be used.
    If the name is not in the cluster, it returns an `Unknown` with an empty reason, which `_give_up` turns
    into a suggestion."""
    nodes, resources = _node_and_resource_names(cluster)
    name = _resolve_name(query.name, resources if query.not_on else [*nodes, *resources])
    if not name:
        return Unknown("")
    not_on = query.not_on and (
        _resolve_name(query.not_on, nodes) or _fail_unknown_name(query.not_on, nodes, "node")
    )
    is_node = name in nodes and not not_on
    try:
        if not has_status(cluster.file) and cluster.live:
            return Unknown(_PACEMAKER_DOWN)
        if not has_status(cluster.file) and cluster.state():
            # The scheduler needs the status section. The handler below answers from crm_mon's output
            # instead.
            raise SchedulerError(_NO_STATUS)
        with (
            showing_progress("asking the scheduler"),
            cluster.scheduler(SCHEDULER_TIMEOUT) as scheduler,
        ):
            search = Search(scheduler, cluster.situation(scheduler), cluster.shell)
            return explain_node(search, name) if is_node else explain_resource(search, name, not_on)
    except SchedulerError as error:
        from hadoctor.scheduler.why.without_scheduler import (
            explain_node_without_scheduler,
            explain_resource_without_scheduler,
        )

        if (state := cluster.state()) is None:
            return Unknown(str(error))
        if is_node:
            return explain_node_without_scheduler(state, name, str(error))
        return explain_resource_without_scheduler(
            cluster.pacemaker, state, name, not_on, str(error)
        )


def _give_up(
    answer: Unknown,
    cluster: ClusterInput | Unknown,
    history: History | None,
    query: WhyArguments,
    diagnosis: Diagnosis | None,
) -> NoReturn:
    """Ends the program with the reason why there is no answer. For an unknown name, it suggests similar
    ones."""
    if not query.inputs and os.path.exists(query.name):
        say(
            instruction(
                "to read this path instead of the live cluster, give a resource or node first",
                sh("hadoctor why NAME -- {}", query.name),
            )
        )
    if diagnosis and service_overview(diagnosis.snapshots).services:
        nodes, resources = known_names(diagnosis)
        _fail_unknown_name(query.name, [*nodes, *resources], "resource or node")
    if isinstance(cluster, ClusterInput) and not answer.why:
        nodes, resources = _node_and_resource_names(cluster)
        if query.not_on:
            _fail_unknown_name(query.name, resources, "resource")
        _fail_unknown_name(query.name, [*nodes, *resources], "resource or node")
    if history and query.inputs and isinstance(cluster, Unknown) and cluster != NO_PACEMAKER:
        if not history.complete:
            fail(f"cannot explain {query.name!r}: {_DAMAGED_LOGS}", Exit.INPUT)
        named = (name for incident in history.incidents for name in incident.resources)
        _fail_unknown_name(query.name, [*history.nodes, *named], "resource or node")
    fail(f"cannot explain {query.name!r}: {answer.why}", Exit.INPUT)


def _read_history(query: WhyArguments) -> History | None:
    from hadoctor.cli.log_input import parse_period, read_logs
    from hadoctor.diagnosis.history.period import PeriodNotCoveredError, history_of_period

    if "-" in query.inputs:
        sys.stdin.seek(0)
    period = parse_period(None, None, live=not query.inputs)
    logs = read_logs(query.inputs, query.on, period)
    try:
        with showing_progress("looking for incidents"):
            return history_of_period(logs, period, time.time()) if logs.nodes else None
    except PeriodNotCoveredError:
        return None


def _resource_names(name: str, cluster: ClusterInput | Unknown) -> set[str]:
    """Returns the name of a resource with those of its members."""
    resource = cluster.pacemaker.resources.get(name) if isinstance(cluster, ClusterInput) else None
    return (
        {member.id for member in resource.walk()} if resource else {without_instance_number(name)}
    )


def _latest_incident(
    history: History, name: str, cluster: ClusterInput | Unknown
) -> report.PastIncident:
    """Returns the latest incident that concerns a resource or node."""
    incident = latest_incident(history, [name], _resource_names(name, cluster))
    return report.PastIncident(
        history, incident, bool(incident or _resolve_name(name, history.nodes))
    )
