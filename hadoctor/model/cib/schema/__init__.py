"""Validates a configuration against the schema of the CIB.

The RELAX NG files that Pacemaker ships are written here as data, so that hadoctor can give its own
messages. A "shape" describes an element in all versions of the schema, and a "form" is that shape
reduced to one version.

* Building blocks: `shape`, `attribute_types` and `ncname`.
* The data: `sections`, `resources`, `nvsets`, `constraints` and `rules`. `forms` assembles one
  version.
* The checks: `element_checks`, `choice_checks` and `id_checks`. `valid_elements` saves repeated
  checks.

The data cover pacemaker-1.0.rng to pacemaker-4.0.rng (3.9 is the newest in 2.1.5). A configuration is
rejected exactly if libxml2 rejects it with the same schema."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.model.cib.schema import shape
from hadoctor.model.cib.schema.grammar import ElementForm, forms_of
from hadoctor.model.cib.schema.shape import XML_WHITESPACE, NameSuggester, check_choices, is_ncname
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.phrase import must_be
from hadoctor.source import Span, suggest
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

SCHEMAS = (
    "1.0",
    "1.2",
    "1.3",
    *(f"2.{minor}" for minor in range(11)),
    *(f"3.{minor}" for minor in range(11)),
    "4.0",
)
"""The known schemas, oldest first."""


def validate(configuration: Element, schema: str = "3.9") -> Iterator[ConfigRefusal]:
    """Yields the errors that `schema` finds in a `<configuration>` or a whole `<cib>`.

    They come in the order of the text, except that duplicate ids and dangling references come last. Raises
    ValueError for a schema that is not in `SCHEMAS`."""
    if schema not in SCHEMAS:
        raise ValueError(f"no schema {schema}")
    version = release(schema)
    forms = forms_of(version)
    if configuration.tag not in forms or configuration.tag not in ("cib", "configuration"):
        message = f"<{configuration.tag}> instead of <configuration>"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, configuration.span)
        return
    suggester = NameSuggester()
    cache = ValidElementCache()
    first_by_id: dict[str, Element] = {}
    repeated: list[Element] = []
    references: list[Reference] = []
    misplaced_ids: set[str] = set()
    todo: list[tuple[Element, str]] = [(configuration, configuration.tag)]
    while todo:
        element, shape_name = todo.pop()
        form, attributes = forms[shape_name], element.attributes
        signature = element_signature(element, shape_name)
        checks = cache.find(signature)
        # If a valid element had the same attribute names and child tags, only the values need a check.
        if checks is not None and cache.has_valid_values(checks, element):
            if form.check is not None:
                yield from form.check(element, version)
        else:
            refusals = list(islice(check_element(element, form, version, suggester), MAX_REFUSALS))
            if not refusals and form.attributes.keys() >= attributes.keys():
                cache.keep(signature, element, form)
            yield from refusals
        # Collect the ids and references. They are checked at the end, when all ids are known.
        element_id = attributes.get("id") if form.has_id else None
        if (
            element_id is not None
            and first_by_id.setdefault(element_id.text.strip(XML_WHITESPACE), element)
            is not element
        ):
            repeated.append(element)
        if not form.references.isdisjoint(attributes):
            for name, value in attributes.items():
                if name in form.references:
                    references.append(Reference(element, name, value.text.strip(XML_WHITESPACE)))
        for child in reversed(element.children):
            spec = form.children.get(child.tag)
            if spec is None:
                misplaced_ids.update(part.id for part in child.walk())
            elif not forms[spec.shape].accepts_anything:
                todo.append((child, spec.shape))
    yield from check_duplicate_ids(repeated, first_by_id)
    yield from check_references(references, first_by_id, misplaced_ids)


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
                if spec.type is not shape.TEXT:
                    invalid = shape.check_attribute_value(spec.type, value.text)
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
    element: Element, name: str, invalid: shape.RejectedValue, value_type: shape.AttributeType
) -> ConfigRefusal:
    text = element.attributes[name].text
    message = (
        f"{name} '{text}' {invalid.reason}"
        if invalid.reason
        else must_be(name, invalid.expected, text)
    )
    about = RefusalTopic.ID if value_type is shape.ID else None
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


MIN_LENGTH_FOR_SUGGESTION = 4
"""The shortest id that gets a suggestion. Shorter ids all resemble each other."""
MAX_COMPARED_IDS = 2_000
MAX_SUGGESTIONS = 10
"""Limits that keep suggestions fast: how many ids are compared with a misspelt id, and how many references
get a suggestion."""

_RESOURCE_TAGS = ("primitive", "group", "clone", "master", "bundle", "tag")
# The tags that a reference can point to. The key is the attribute that holds the reference, or `<tag>` if
# that attribute is `id`.
_TARGET_TAGS = {
    "template": ("template",),
    "rsc": _RESOURCE_TAGS,
    "with-rsc": _RESOURCE_TAGS,
    "first": _RESOURCE_TAGS,
    "then": _RESOURCE_TAGS,
    "<resource_ref>": _RESOURCE_TAGS,
    "<role>": ("acl_role",),
    "<role_ref>": ("acl_role",),
}


class Reference(NamedTuple):
    """An attribute that refers to an id; `text` is that id without surrounding blanks."""

    element: Element
    attribute: str
    text: str


def check_duplicate_ids(
    repeated: Iterable[Element], first_by_id: Mapping[str, Element]
) -> Iterator[ConfigRefusal]:
    """Yields an error for each element in `repeated`, whose id is already in use.

    `first_by_id` holds the first element with each id. If an element was copied with its content, only its
    own id is reported, not the ids of its descendants."""
    # The XML ids inside each original element, by Python's `id()` of that element.
    ids_inside: dict[int, frozenset[str]] = {}
    # Python's `id()` of each element that was copied along with an ancestor.
    copied: set[int] = set()
    for element in repeated:
        text = element.id.strip(XML_WHITESPACE)
        if not is_ncname(text):
            continue
        original = first_by_id[text]
        if element.children:
            if id(original) not in ids_inside:
                ids_inside[id(original)] = frozenset(part.id for part in original.walk())
            original_ids = ids_inside[id(original)]
            parts = (part for part in element.walk() if part is not element)
            copied.update(id(part) for part in parts if part.id in original_ids)
        if id(element) not in copied:
            note = Note(original.place("id"), f"<{original.tag}> with the same id")
            message = f"duplicate id '{text}'"
            yield ConfigRefusal(
                RefusalStage.SCHEMA, message, element.place("id"), "", (note,), RefusalTopic.ID
            )


def check_references(
    references: Iterable[Reference], ids: Mapping[str, Element], misplaced_ids: set[str]
) -> Iterator[ConfigRefusal]:
    """Yields an error for each reference to an unknown id.

    `misplaced_ids` are the ids of elements that are not allowed where they are. Those elements have been
    reported already, so references to them are accepted."""
    reported = 0
    for reference in references:
        text = reference.text
        if text in ids or text in misplaced_ids or not is_ncname(text):
            continue
        suggestion = _suggest_id(reference, ids) if reported < MAX_SUGGESTIONS else None
        reported += 1
        owner = f"<{reference.element.tag}>" if reference.attribute == "id" else reference.attribute
        message = f"{owner} refers to unknown id '{text}'"
        at = reference.element.place(reference.attribute)
        about = (
            RefusalTopic.CONSTRAINT
            if _target_tags(reference) is _RESOURCE_TAGS
            else RefusalTopic.REFERENCE
        )
        yield ConfigRefusal(
            RefusalStage.SCHEMA,
            message,
            at,
            about=about,
            suggestion=suggestion or "",
            is_undefined_name=True,
        )


def _target_tags(reference: Reference) -> tuple[str, ...] | None:
    """Returns the tags that the reference can point to; None means any tag."""
    if reference.attribute == "id-ref":
        return (reference.element.tag,)
    key = f"<{reference.element.tag}>" if reference.attribute == "id" else reference.attribute
    return _TARGET_TAGS.get(key)


def _suggest_id(reference: Reference, ids: Mapping[str, Element]) -> str | None:
    """Returns the id that was probably meant, among the elements that the reference can point to."""
    if len(reference.text) < MIN_LENGTH_FOR_SUGGESTION:
        return None
    tags = _target_tags(reference)
    candidates = (text for text, element in ids.items() if tags is None or element.tag in tags)
    return suggest(reference.text, list(islice(candidates, MAX_COMPARED_IDS)))


ElementSignature = tuple[str | None, ...]
"""The name of an element's shape, the names of its attributes and the tags of its children."""


ValueChecks = tuple[tuple[str, shape.AttributeType, set[str]], ...]
"""The checks that remain for an element with the signature of a valid one: for each attribute with
restricted values its name, its type, and the values already known to be valid."""


class ValidElementCache:
    """Remembers the signatures of valid elements and valid attribute values. It never stores rejections."""

    def __init__(self) -> None:
        self._checks_by_signature: dict[ElementSignature, ValueChecks] = {}
        self._valid_values: dict[shape.AttributeType, set[str]] = {}

    def find(self, signature: ElementSignature) -> ValueChecks | None:
        """Returns the remaining checks if a valid element with this signature is known; otherwise None."""
        return self._checks_by_signature.get(signature)

    def keep(self, signature: ElementSignature, element: Element, form: ElementForm) -> None:
        """Records that `element` is valid. Other elements with its signature can only have invalid
        values."""
        self._checks_by_signature[signature] = tuple(
            (name, value_type, self._valid_values.setdefault(value_type, set()))
            for name in element.attributes
            if (value_type := form.attributes[name].type) is not shape.TEXT
        )

    def has_valid_values(self, checks: ValueChecks, element: Element) -> bool:
        """Returns whether the schema accepts the attribute values of an element."""
        for name, value_type, valid_values in checks:
            text = element.attributes[name].text
            if text in valid_values:
                continue
            if value_type is shape.ID:
                # An id with surrounding spaces fails here but may be valid; the full check decides.
                if not is_ncname(text):
                    return False
                continue  # Ids are unique, so caching them is useless.
            if shape.check_attribute_value(value_type, text) is not None:
                return False
            valid_values.add(text)
        return True


def element_signature(element: Element, shape_name: str) -> ElementSignature:
    """Returns the signature of an element. In it, None separates the attribute names from the child
    tags."""
    if not element.children:
        return (shape_name, *element.attributes)
    return (shape_name, *element.attributes, None, *[child.tag for child in element.children])
