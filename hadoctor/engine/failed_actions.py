"""Finds the failed actions in the status section of a CIB. `check` judges the configuration, and only
mentions them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.facts.subject import Subject

if TYPE_CHECKING:
    from hadoctor.facts.node.cluster import Failure


def failed_actions(subjects: Sequence[Subject]) -> Iterator[tuple[str, Failure]]:
    """Yields each failed action with the path of its CIB. A CIB in the saved facts of a node is skipped, as
    rules report its failures."""
    for subject in subjects:
        # This quick test saves parsing the CIB again: Pacemaker records each failure in an operation whose
        # ID contains `_last_failure_`.
        if (
            not subject.saved_facts_path
            and subject.source
            and b"_last_failure_" in subject.source.data
        ):
            yield from (
                (subject.input.path, failure)
                for failure in _failures_in_cib(subject, subject.source.data)
            )


def _failures_in_cib(subject: Subject, text: bytes) -> tuple[Failure, ...]:
    """Returns the failed actions in the status section of a CIB; none if it cannot be parsed."""
    from hadoctor.collect.bundle.cib_status import CibStatus
    from hadoctor.collect.probe.xml_output import parse_xml_output
    from hadoctor.model.pacemaker.pacemaker import Pacemaker
    from hadoctor.source import TooLargeError

    model = subject.facts.get(Pacemaker)
    try:
        # The model of the configuration leaves out the results of operations.
        cib = parse_xml_output(subject.input.path, text.decode("utf-8", "replace"))
    except TooLargeError:
        return ()
    if cib is None or not isinstance(model, Pacemaker):
        return ()
    # The argument is the time at which the CIB was collected, which is unknown for a file.
    state = CibStatus(cib, model).cluster(0)
    # Failed probes, as for a missing agent, are harmless if the resource runs on another node.
    running = {resource.id for resource in state.resources if resource.active}
    return (
        *state.failures,
        *(failure for failure in state.failed_probes if failure.resource not in running),
    )
