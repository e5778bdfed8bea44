"""Gives a verdict on each Pacemaker configuration of a run, or says why it cannot be simulated."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.collect.inputs.notations import NOTATIONS
from hadoctor.diagnosis.simulation_fact import simulation_fact, with_simulation
from hadoctor.diagnosis.stop.loss import objections_to_loss
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.pairing import pair_configurations
from hadoctor.facts.simulation import Simulation
from hadoctor.facts.subject import PACEMAKER, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.model.cib.releases import SHIPPED_SCHEMAS, newest_schema
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.completeness import has_properties, leaves_fencing_open
from hadoctor.model.pacemaker.node_attributes import attribute_readers, ping_resources
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import Configuration, simulate_losses
from hadoctor.syntax.xml_output import render


def verdicts(subjects: Iterable[Subject]) -> tuple[Verdict, ...]:
    """Returns one verdict for each Pacemaker configuration."""
    return _simulate(subjects)[1]


def with_verdicts(
    items: Sequence[Subject | Input],
) -> tuple[tuple[Subject | Input, ...], tuple[Verdict, ...]]:
    """Returns the inputs with the result of the simulation as a fact, and the verdicts."""
    facts, results = _simulate(item for item in with_parts(items) if isinstance(item, Subject))
    updated = (
        with_simulation(item, facts) if isinstance(item, Subject) else item for item in items
    )
    return tuple(updated), results


def _simulate(
    subjects: Iterable[Subject],
) -> tuple[dict[int, Simulation | Unknown], tuple[Verdict, ...]]:
    """Returns the fact for the rules by the `id()` of each Pacemaker configuration, and the verdicts.

    The nodes of a cluster have copies of the same configuration, so duplicates are simulated only once."""
    whole = [subject for subject in subjects if subject.is_whole_configuration]
    facts: dict[int, Simulation | Unknown] = {}
    results: list[Verdict] = []
    by_text: dict[str, Verdict] = {}
    for corosync, subject in pair_configurations(whole):
        if subject is None or subject.scope != PACEMAKER:
            continue
        configuration = _prepare_configuration(subject, corosync)
        if isinstance(configuration, Verdict):
            results.append(configuration)
            facts[id(subject)] = Unknown(configuration.unchecked)
            continue
        text = render(configuration.pacemaker.configuration)
        if text not in by_text:
            by_text[text] = simulate_losses(configuration, objections_to_loss)
            results.append(by_text[text])
        facts[id(subject)] = simulation_fact(by_text[text], subject, configuration.pacemaker)
    return facts, tuple(results)


def _prepare_configuration(
    subject: Subject, corosync_subject: Subject | None
) -> Configuration | Verdict:
    """Returns the configuration to simulate, or a verdict that says why it cannot be simulated."""
    path = subject.input.path
    file, pacemaker = subject.facts.get(PacemakerFile), subject.facts.get(Pacemaker)
    if isinstance(file, Unknown):
        return Verdict(path, unchecked=file.why)
    if isinstance(pacemaker, Unknown):
        return Verdict(path, unchecked=pacemaker.why)
    if file.pasted_session_at is not None:
        return Verdict(path, unchecked="these are commands, not a whole configuration")
    if not file.accepted:
        return Verdict(path, unchecked=f"{NOTATIONS[file.notation].rejection_phrase} it")
    if not pacemaker.is_complete or leaves_fencing_open(pacemaker):
        reason = _why_partial(file, pacemaker)
        return Verdict(path, unchecked=f"this is only a part of a configuration: {reason}")
    if command := _missing_output_command(pacemaker):
        return Verdict(
            path, unchecked=f"placement depends on the nodes; add the output of {command}"
        )
    corosync = corosync_subject.facts.get(Corosync) if corosync_subject is not None else None
    return Configuration(
        path=path,
        pacemaker=pacemaker,
        corosync=corosync if isinstance(corosync, Corosync) else None,
        cib=file.cib,
        schemas=_candidate_schemas(file),
        running=tuple(_current_locations(subject, pacemaker)),
    )


def _why_partial(file: PacemakerFile, pacemaker: Pacemaker) -> str:
    if not pacemaker.is_fully_parsed:
        return "some statements were not read"
    if not pacemaker.resources:
        return "it has no resources"
    if pacemaker.is_complete:
        return "it neither creates a fence device nor turns fencing off"
    if file.notation == "pcs" and not file.written_confs:
        return "it has no 'pcs cluster setup'"
    if file.notation != "pcs" and not has_properties(pacemaker.configuration):
        return "it sets no cluster properties"
    return "other files or steps may add to it"


def _missing_output_command(pacemaker: Pacemaker) -> str:
    """Returns the command that shows what the scheduler needs and `pcs config` leaves out; empty if nothing
    is missing."""
    if HiddenParts.CAPACITIES in pacemaker.hidden_parts and pacemaker.property(
        "placement-strategy"
    ):
        return "pcs node utilization"
    if HiddenParts.NODE_ATTRIBUTES not in pacemaker.hidden_parts:
        return ""
    names = [
        *attribute_readers(pacemaker),
        *(element.get("target-attribute") for element in pacemaker.elements),
    ]
    pings_by_attribute = ping_resources(pacemaker)
    uses_attributes = any(
        name and name not in pings_by_attribute and not name.startswith("#") for name in names
    )
    return "pcs node attribute" if uses_attributes else ""


def _current_locations(subject: Subject, pacemaker: Pacemaker) -> Iterator[tuple[str, str]]:
    """Yields each resource other than clones with the node where it runs now.

    Stickiness keeps resources where they are, which may not be where they would first start."""
    state = subject.facts.get(ClusterState)
    if not isinstance(state, ClusterState):
        return
    for resource in state.resources:
        if (
            len(resource.nodes) == 1
            and not resource.is_clone_instance
            and resource.id in pacemaker.resources
        ):
            yield resource.id, resource.nodes[0]


def _candidate_schemas(file: PacemakerFile) -> tuple[str, ...]:
    declared_schema = file.cib.get("validate-with") if file.cib is not None else None
    if declared_schema is not None:
        return (declared_schema,)
    # A configuration for one release may be simulated by another.
    return tuple(dict.fromkeys([newest_schema(file.targets.pacemaker), *SHIPPED_SCHEMAS]))
