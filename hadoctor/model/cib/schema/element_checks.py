"""Checks one element against the schema: its unknown, missing, invalid and conflicting attributes and
children."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.finding import Note
from hadoctor.model.cib.schema.attribute_types import (
    ID,
    TEXT,
    AttributeType,
    RejectedValue,
    check_attribute_value,
)
from hadoctor.model.cib.schema.choice_checks import check_choices
from hadoctor.model.cib.schema.forms import ElementForm
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.phrase import must_be
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element
from hadoctor.target import Release


def check_element(
    element: Element, form: ElementForm, schema: Release, suggester: NameSuggester
) -> Iterator[ConfigRefusal]:
    """Yields the errors of `element` itself. Of its children, it checks only whether they are allowed
    here."""
    check = _ElementChecker(element, form, schema, suggester)
    yield from check.attributes()
    if element.children or form.required_children:
        yield from check.children()
    if form.choices:
        present = check.suggested_names.union(element.attributes)
        present.update(f"<{child.tag}>" for child in element.children)
        yield from check_choices(element, present, form.choices, lenient=check.uses_other_schema)
    if form.check is not None:
        yield from form.check(element, schema)


class _ElementChecker:
    """Checks the attributes and children of one element, and keeps state so that no error is reported
    twice."""

    def __init__(
        self, element: Element, form: ElementForm, schema: Release, suggester: NameSuggester
    ) -> None:
        self.element = element
        self.form = form
        self.schema = schema
        self.suggester = suggester
        """Suggests the known name that a misspelt one resembles."""
        self.suggested_names: set[str] = set()
        """The names (children as `<tag>`) that were suggested for a misspelt one. They are not reported as
        missing too."""
        self.uses_other_schema = False
        """Whether the element has an attribute or child that only another version of the schema allows."""

    def attributes(self) -> Iterator[ConfigRefusal]:
        """Yields the errors about invalid, unknown and missing attributes."""
        element, form = self.element, self.form
        for name, value in element.attributes.items():
            spec = form.attributes.get(name)
            if spec is not None:
                if spec.type is not TEXT:
                    invalid = check_attribute_value(spec.type, value.text)
                    if invalid is not None:
                        yield _invalid_value_refusal(element, name, invalid, spec.type)
            # XML namespace declarations do not count as attributes, except for `xmlns` with a value.
            elif not name.startswith("xmlns:") and (name != "xmlns" or value.text):
                yield self.unknown(name)
        for name in form.required:
            if name not in element.attributes and name not in self.suggested_names:
                message = f"<{element.tag}> without '{name}'"
                yield _refusal(message, element.span)

    def unknown(self, name: str) -> ConfigRefusal:
        """Returns the error for an attribute that this version of the schema does not allow here."""
        element, form = self.element, self.form
        at = attribute_name_span(element, name)
        spec = form.other_attributes.get(name)
        if spec is not None:
            self.uses_other_schema = True
            when = _format_versions(spec.since, spec.until, self.schema)
            return _refusal(f"'{name}' is not allowed in <{element.tag}> {when}", at)
        message = f"unknown attribute '{name}' in <{element.tag}>"
        unused = tuple(
            attribute for attribute in form.attributes if attribute not in element.attributes
        )
        # If only the case is wrong, the lower-case name is suggested even if the element already has that
        # attribute: the crm shell may have added that one itself.
        lower = name.lower()
        suggestion = lower if lower in form.attributes else self.suggester(name, unused)
        if suggestion is None:
            return _refusal(message, at)
        self.suggested_names.add(suggestion)
        return _refusal(message, at, suggestion=suggestion)

    def children(self) -> Iterator[ConfigRefusal]:
        """Yields the errors about unknown, repeated, misordered and missing children."""
        element, form = self.element, self.form
        first_by_tag: dict[str, Element] = {}
        rank, previous_tag = 0, ""
        for child in element.children:
            tag = child.tag
            spec = form.children.get(tag)
            if spec is None:
                yield self.unknown_child(child)
                continue
            if tag not in first_by_tag:
                first_by_tag[tag] = child
            elif spec.most == 1:
                note = Note(first_by_tag[tag].span, "the first one")
                yield _refusal(f"second <{tag}> in <{element.tag}>", child.span, note)
            if not form.ranks:
                continue
            if form.ranks[tag] < rank:
                message = f"<{tag}> must come before <{previous_tag}>"
                yield _refusal(message, child.span, Note(first_by_tag[previous_tag].span, "here"))
            else:
                rank, previous_tag = form.ranks[tag], tag
        for required in form.required_children:
            if required.tag not in first_by_tag and f"<{required.tag}>" not in self.suggested_names:
                yield _refusal(f"<{element.tag}> without <{required.tag}>", element.span)

    def unknown_child(self, child: Element) -> ConfigRefusal:
        """Returns the error for a child that this version of the schema does not allow here."""
        element, form, tag = self.element, self.form, child.tag
        spec = form.other_children.get(tag)
        if spec is not None:
            self.uses_other_schema = True
            when = _format_versions(spec.since, spec.until, self.schema)
            message = f"<{tag}> is not allowed in <{element.tag}> {when}"
            return _refusal(message, child.span)
        suggestion = self.suggester(tag, tuple(form.children))
        message = f"<{tag}> is not allowed in <{element.tag}>"
        if suggestion is None:
            return _refusal(message, child.span)
        self.suggested_names.add(f"<{suggestion}>")
        return _refusal(message, child.span, suggestion=f"<{suggestion}>")


def _refusal(message: str, at: Span, *notes: Note, suggestion: str = "") -> ConfigRefusal:
    return ConfigRefusal(RefusalStage.SCHEMA, message, at, "", notes, suggestion=suggestion)


def _invalid_value_refusal(
    element: Element, name: str, invalid: RejectedValue, value_type: AttributeType
) -> ConfigRefusal:
    text = element.attributes[name].text
    message = (
        f"{name} '{text}' {invalid.reason}"
        if invalid.reason
        else must_be(name, invalid.expected, text)
    )
    about = RefusalTopic.ID if value_type is ID else None
    return ConfigRefusal(RefusalStage.SCHEMA, message, element.place(name), about=about)


def attribute_name_span(element: Element, name: str) -> Span:
    """Returns the span of an attribute's name, or else of its value, or else of the element."""
    value = element.attributes[name]
    # A negative offset means that the name is not in the text, as for a score in crm text.
    if value.name_start < 0:
        return element.place(name)
    length = len(name.encode("utf-8", "replace"))
    return Span(element.source, value.name_start, value.name_start + length)


def _format_versions(since: Release, until: Release, schema: Release) -> str:
    """Returns the end of a message that says which schemas lack an attribute or child: `since schema
    4.0`."""
    if schema < since:
        return f"before schema {_format_version(since)} (this one is {_format_version(schema)})"
    return f"since schema {_format_version(until)}"


def _format_version(schema: Release) -> str:
    return ".".join(map(str, schema))


MAX_SUGGESTED_WORDS = 200
"""How many different words get a suggestion in one run. A file with more unknown words is probably
hostile."""


class NameSuggester:
    """Suggests the candidate that a misspelt word resembles, and caches the result. After `budget`
    different words it makes no new suggestions."""

    def __init__(self, budget: int = MAX_SUGGESTED_WORDS) -> None:
        self._budget = budget
        self._found: dict[tuple[str, tuple[str, ...]], str | None] = {}

    def __call__(self, word: str, candidates: tuple[str, ...]) -> str | None:
        key = (word, candidates)
        if key not in self._found:
            if len(self._found) >= self._budget:
                return None
            self._found[key] = suggest(word, candidates)
        return self._found[key]
