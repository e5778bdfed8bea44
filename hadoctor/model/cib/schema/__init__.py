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

from collections.abc import Iterator
from itertools import islice

from hadoctor.model.cib.schema.element_checks import NameSuggester, check_element
from hadoctor.model.cib.schema.forms import forms_of
from hadoctor.model.cib.schema.id_checks import Reference, check_duplicate_ids, check_references
from hadoctor.model.cib.schema.ncname import XML_WHITESPACE
from hadoctor.model.cib.schema.valid_elements import ValidElementCache, element_signature
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal, RefusalStage
from hadoctor.syntax.element import Element
from hadoctor.target import release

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
