"""Transforms location, colocation, order and ticket constraints."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.crm.reading.resource_sets import TRUE_VALUES, ResourceSets
from hadoctor.model.crm.reading.scores import parse_numeric_score, score_attribute
from hadoctor.model.crm.reading.transformer import canonical_spelling
from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Element, Value

Attributes = dict[str, Value]
Resources = Attributes | list[Element]
"""The resources of a constraint: its attributes in the simple form, or its resource sets."""


class _ConstrainedResource(NamedTuple):
    id: Value
    qualifiers: Attributes
    """The role, action or instance, if one is written."""


class Constraints(ResourceSets):
    def location(self, constraint: Element, *parts: Attributes | Element) -> Element:
        for part in parts:
            if isinstance(part, Element):
                constraint.children.append(part)
            else:
                constraint.attributes.update(part)
        return constraint

    def location_head(
        self,
        keyword: Token,
        id: Token,
        target: Token,
        sets: list[Element] | None = None,
        closing_brace: Token | None = None,
    ) -> Element:
        constraint = self.new_object("rsc_location", keyword, id, closing_brace or target)
        if sets is not None:
            constraint.children.extend(sets)
        elif target.type == "RESOURCE_PATTERN":
            constraint.attributes["rsc-pattern"] = target.value("value")
        else:
            constraint.attributes["rsc"] = target.value()
        return constraint

    def location_option(self, token: Token) -> Attributes:
        name, value = token.match["name"], token.assigned_value()
        stored = value.with_text(self.dialect.role(value.text, name))
        return {self.attribute_name(name, token): stored}

    def node_preference(self, score: Token, node: Token, role: Token | None) -> Attributes:
        attributes = {**score_attribute(score), "node": node.value()}
        if role:
            attributes["role"] = self.role_value(role)
        return attributes

    def colocation(
        self, keyword: Token, id: Token, score: Token, resources: Resources, option: Token | None
    ) -> Element:
        constraint = self.new_object("rsc_colocation", keyword, id)
        constraint.attributes.update(score_attribute(score))
        if option:
            value = option.assigned_value()
            constraint.attributes["node-attribute"] = value.with_text(value.text.lower())
        return _add_resources(constraint, resources)

    def order(
        self,
        keyword: Token,
        id: Token,
        kind: Value | None,
        resources: Resources,
        option: Token | None,
    ) -> Element:
        constraint = self.new_object("rsc_order", keyword, id)
        if kind:
            constraint.attributes["kind"] = kind
        if option:
            value = option.assigned_value()
            stored = "true" if value.text.lower() in TRUE_VALUES else "false"
            constraint.attributes["symmetrical"] = value.with_text(stored)
        return _add_resources(constraint, resources)

    def order_kind(self, token: Token) -> Value:
        """Returns the kind as the CIB stores it. The score 0 means Optional, and any other Mandatory."""
        value, kinds = token.value("value"), self.dialect.schema_values.kinds
        if score := parse_numeric_score(value.text):
            return value.with_text("Optional" if score == "0" else "Mandatory")
        kind = canonical_spelling(value.text, kinds)
        if kind is None:
            self.fail_unknown(f"unknown order kind '{value.text}'", value.text, kinds, token)
        return value.with_text(kind)

    def rsc_ticket(
        self, keyword: Token, id: Token, ticket: Token, resources: Resources, option: Token | None
    ) -> Element:
        constraint = self.new_object("rsc_ticket", keyword, id)
        constraint.attributes["ticket"] = ticket.value("value")
        if option:
            constraint.attributes["loss-policy"] = option.assigned_value()
        return _add_resources(constraint, resources)

    def simple_form(self, *resources: _ConstrainedResource) -> Attributes:
        names = ("first", "then") if self.keyword == "order" else ("rsc", "with-rsc")
        attributes: Attributes = {}
        for name, resource in zip(names, resources, strict=False):
            attributes[name] = resource.id
            for qualifier, value in resource.qualifiers.items():
                attributes[f"{name}-{qualifier}"] = value
        return attributes

    def constrained_resource(self, token: Token) -> _ConstrainedResource:
        id, written = token.split_at_colon()
        if written is None or not written.text:
            return _ConstrainedResource(id, {})
        # The shell takes a number as an instance of a clone, which the schema then rejects.
        if written.text.isdigit():
            return _ConstrainedResource(id, {"instance": written})
        return _ConstrainedResource(id, {self.qualifier: self.stored_qualifier(written, token)})


def _add_resources(constraint: Element, resources: Resources) -> Element:
    if isinstance(resources, list):
        constraint.children.extend(resources)
    else:
        constraint.attributes.update(resources)
    return constraint
