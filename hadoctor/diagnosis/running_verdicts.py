"""Corrects the verdict on a configuration by what the input shows of the running cluster.

A verdict starts with all nodes online and healthy. `survival`, which also gives the gauges, starts from the
present state and has the facts of the nodes. What it finds is added to the verdict."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis import pasted
from hadoctor.diagnosis.cluster_members import absent_nodes
from hadoctor.diagnosis.input_files import split_into_parts
from hadoctor.diagnosis.pasted_parts import parse_parts
from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.diagnosis.saved_nodes import saved_clusters
from hadoctor.diagnosis.survival import Survival, explain_survival
from hadoctor.engine import Report
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.pairing import pair_configurations
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.situation import has_status
from hadoctor.scheduler.verdict import Loss, Placement, Verdict

STATUS_IGNORED = "all nodes are online and healthy, whatever the CIB's status says"
FROM_PRESENT_STATE = "this follows from the present state, not from the configuration alone"


def with_present_state(
    verdicts: Iterable[Verdict], report: Report, diagnosis: Diagnosis | None = None
) -> tuple[Verdict, ...]:
    """Returns the verdicts on configurations of the report, with what speaks against them in the running
    clusters. `diagnosis` is the one that the report belongs to, if any."""
    files = (subject for subject in report.subjects if subject.is_whole_configuration)
    pairs = {cib.input.path: (cib, conf) for conf, cib in pair_configurations(files) if cib}
    results = []
    for verdict in verdicts:
        if verdict.unchecked or verdict.path not in pairs:
            results.append(verdict)
            continue
        cib, conf = pairs[verdict.path]
        running = diagnosis or _diagnose(report, cib, conf)
        answers = explain_survival(running) if running else {}
        pacemaker = cib.facts.get(Pacemaker)
        if answers and isinstance(pacemaker, Pacemaker):
            results.append(verdict._replace(losses=tuple(_losses(verdict, answers, pacemaker))))
        elif _has_status(cib):
            results.append(verdict._replace(assumed=(*verdict.assumed, STATUS_IGNORED)))
        else:
            results.append(verdict)
    return tuple(results)


def with_lasting_faults(
    verdict: Verdict,
    current: Callable[[], Verdict],
    pacemaker: Pacemaker,
    answers: dict[str, Survival],
) -> Verdict:
    """Returns the verdict on a planned configuration, with the faults of the running cluster that a new
    configuration does not end, such as a disconnected replica.

    `current` returns the verdict on the current configuration. If that explains an outage, the present
    state says nothing about the takeover that the plan makes possible."""
    if verdict.unchecked or not answers:
        return verdict
    lasting = dict(answers)
    for node, result in answers.items():
        if result.answer is not False:
            continue
        if any(loss.node == node and loss.has_outage for loss in current().losses):
            lasting[node] = Survival(unverified=("whether the other nodes are ready to take over",))
        else:
            down = (entry for entry in result.down if entry.resource in pacemaker.resources)
            lasting[node] = result._replace(down=tuple(down))
    return verdict._replace(losses=tuple(_losses(verdict, lasting, pacemaker)))


def _has_status(cib: Subject) -> bool:
    file = cib.facts.get(PacemakerFile)
    return isinstance(file, PacemakerFile) and has_status(file)


def _diagnose(report: Report, cib: Subject, conf: Subject | None) -> Diagnosis | None:
    """Returns what `diagnose` says about the cluster of a CIB; None for a plain configuration.

    All rules run, as a fault that the settings hide would still take a service down."""
    if cib.saved_facts_path:
        for members in saved_clusters(report):
            if any(member.subject.saved_facts_path == cib.saved_facts_path for member in members):
                snapshots = Snapshots(members, absent=absent_nodes(members))
                return diagnose(snapshots, select_rules(), Settings())
    return diagnose_cib(cib, conf)


def diagnose_cib(cib: Subject, conf: Subject | None) -> Diagnosis | None:
    """Returns what `diagnose` says about a CIB and its corosync.conf; None if the CIB has no status."""
    if not _has_status(cib):
        return None
    sources = (file.source for file in (cib, conf) if file and file.source)
    located = [
        part
        for source in sources
        for part in split_into_parts(source.name, source.data.decode(errors="replace").splitlines())
    ]
    if parts := parse_parts(located):
        return pasted.diagnose(parts, (), lambda shown: shown, select_rules(), Settings())
    return None


def _losses(verdict: Verdict, answers: dict[str, Survival], pacemaker: Pacemaker) -> Iterator[Loss]:
    losses = verdict.losses
    # Unmanaged resources never start in the simulation, but they may be running now.
    if not losses and any(result.answer is False for result in answers.values()):
        losses = tuple(Loss(node, placement=verdict.placement) for node in verdict.nodes)
    not_online = Survival(unverified=("the present state, in which this node is not online",))
    for loss in losses:
        result = answers.get(loss.node, not_online)
        if loss.has_outage:
            yield loss
        elif result.answer is False:
            yield _with_outage(loss, result, pacemaker)
        else:
            yield loss._replace(unverified=result.unverified)


def _with_outage(loss: Loss, result: Survival, pacemaker: Pacemaker) -> Loss:
    def parts(name: str) -> set[str]:
        """Returns the ids under which a resource has a placement."""
        resource = pacemaker.resources.get(name)
        return ({member.id for member in resource.primitives()} if resource else set()) or {name}

    down = {id_ for entry in result.down for id_ in (entry.resource, *parts(entry.resource))}
    placement = tuple(
        Placement(placed.resource, placed.nodes if placed.promoted else ())
        if placed.resource in down
        else placed
        for placed in loss.placement
    )
    services = (
        placed for placed in placement if not pacemaker.resources[placed.resource].is_fencing
    )
    moves = (move for move in loss.moves if down.isdisjoint(parts(move.resource)))
    return loss._replace(
        moves=() if result.cluster_faults else tuple(moves),
        down=result.down,
        running=sum(bool(placed.nodes) for placed in services),
        notes=(*loss.notes, *result.cluster_faults, FROM_PRESENT_STATE),
        unchecked="",
        placement=placement,
        has_cluster_fault=bool(result.cluster_faults),
    )
