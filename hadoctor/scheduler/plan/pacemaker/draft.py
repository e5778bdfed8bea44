"""The uncommitted configuration of a prediction, and the errors of the commands that change it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from hadoctor.finding import Finding
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.redaction import redact_finding
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.parts import ObjectPart, config_objects, with_unique_ids
from hadoctor.phrase import did_you_mean
from hadoctor.scheduler.plan.pacemaker import PredictionNote
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import SimulatedCluster
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.target import Targets


class RejectedError(Exception):
    """The real program would refuse the command. The text is for the user."""


class ExistsError(RejectedError):
    """A command creates an object whose id is already in use."""

    def __init__(self, name: str) -> None:
        super().__init__(f"'{name}' already exists")


class UnpredictableError(Exception):
    """The effect of the command cannot be predicted. The text is for the user."""


def refusal_note(refusal: ConfigRefusal) -> PredictionNote:
    """Returns the note for a refusal, with secrets redacted."""
    return PredictionNote(
        redact_finding(Finding(refusal.text, refusal.at)).message, original_span(refusal.at)
    )


class ConfigurationDraft:
    """A configuration that commands change until it is committed to the simulated cluster."""

    cib: Cib

    def __init__(self, simulation: SimulatedCluster, targets: Targets) -> None:
        self.simulation, self.targets = simulation, targets
        self.reload()
        self.edit_spans: dict[ObjectPart, Span] = {}
        """The command that changed each part since the last commit."""

    @contextmanager
    def command(self, at: Span) -> Iterator[Cib]:
        """Yields the CIB for one command to edit. If the command raises an error, nothing is changed."""
        before = deep_copy(self.cib.configuration)
        self.cib.source = at.source
        try:
            yield self.cib
        except Exception:
            self.cib = Cib.of(before, self.targets)
            raise
        self.edit_spans |= dict.fromkeys(
            changed_parts(config_objects(before), config_objects(self.cib.configuration)), at
        )

    def commit(self, at: Span) -> None:
        """Commits the changes, if there are any. A configuration that Pacemaker would not accept is
        dropped."""
        old, new = self.simulation.pacemaker.configuration, with_unique_ids(self.cib.configuration)
        spans, self.edit_spans = self.edit_spans, {}
        before, after = config_objects(old), config_objects(new)
        # The order of the resources affects their placement, so a new order alone is a change too.
        orders = {
            tuple(key for key in version if key.section == "resources")
            for version in (before, after)
        }
        if len(orders) == 1 and not any(changed_parts(before, after)):
            return
        schema = schema_version_text(newest_schema(self.targets.pacemaker))
        refusal = next(
            (problem for problem in validate(new, schema) if problem.rejects_configuration), None
        )
        # If the old configuration is not valid either, the problem is not blamed on the change.
        if refusal and not any(validate(old, schema)):
            self.reload()
            self.simulation.rejected.append(PredictionNote(refusal.text, original_span(at)))
        else:
            self.simulation.commit(new, spans)

    def reload(self) -> None:
        """Replaces the draft with the last committed configuration."""
        self.cib = Cib.of(deep_copy(self.simulation.pacemaker.configuration), self.targets)

    def resource(self, name: str) -> Element:
        element = self.cib.find(name, *RESOURCES)
        if element is None:
            raise unknown_name_error("resource", name, self.cib.section("resources"))
        return element

    def node(self, name: str) -> Element | None:
        """Returns the element of a node, or None for a remote node that has no attributes yet.

        Raises RejectedError for an unknown node."""
        nodes = self.cib.section("nodes")
        element = next((child for child in nodes.children if child.get("uname") == name), None)
        if element is None and all(node.name != name for node in self.simulation.state().nodes):
            raise unknown_name_error("node", name, nodes)
        return element


def unknown_name_error(kind: str, name: str, section: Element) -> RejectedError:
    """Returns the error for an unknown name, with a suggestion from the resources and nodes in
    `section`."""
    names = [
        element.get("uname") or element.id
        for element in section.walk()
        if element.tag in (*RESOURCES, "node")
    ]
    return RejectedError(f"unknown {kind} '{name}'{did_you_mean(suggest(name, names))}")
