"""A cache of valid elements, as most elements of a configuration resemble an earlier one."""

from __future__ import annotations

from hadoctor.model.cib.schema.attribute_types import ID, TEXT, AttributeType, check_attribute_value
from hadoctor.model.cib.schema.forms import ElementForm
from hadoctor.model.cib.schema.ncname import is_ncname
from hadoctor.syntax.element import Element

ElementSignature = tuple[str | None, ...]
"""The name of an element's shape, the names of its attributes and the tags of its children."""


ValueChecks = tuple[tuple[str, AttributeType, set[str]], ...]
"""The checks that remain for an element with the signature of a valid one: for each attribute with
restricted values its name, its type, and the values already known to be valid."""


class ValidElementCache:
    """Remembers the signatures of valid elements and valid attribute values. It never stores rejections."""

    def __init__(self) -> None:
        self._checks_by_signature: dict[ElementSignature, ValueChecks] = {}
        self._valid_values: dict[AttributeType, set[str]] = {}

    def find(self, signature: ElementSignature) -> ValueChecks | None:
        """Returns the remaining checks if a valid element with this signature is known; otherwise None."""
        return self._checks_by_signature.get(signature)

    def keep(self, signature: ElementSignature, element: Element, form: ElementForm) -> None:
        """Records that `element` is valid. Other elements with its signature can only have invalid
        values."""
        self._checks_by_signature[signature] = tuple(
            (name, value_type, self._valid_values.setdefault(value_type, set()))
            for name in element.attributes
            if (value_type := form.attributes[name].type) is not TEXT
        )

    def has_valid_values(self, checks: ValueChecks, element: Element) -> bool:
        """Returns whether the schema accepts the attribute values of an element."""
        for name, value_type, valid_values in checks:
            text = element.attributes[name].text
            if text in valid_values:
                continue
            if value_type is ID:
                # An id with surrounding spaces fails here but may be valid; the full check decides.
                if not is_ncname(text):
                    return False
                continue  # Ids are unique, so caching them is useless.
            if check_attribute_value(value_type, text) is not None:
                return False
            valid_values.add(text)
        return True


def element_signature(element: Element, shape_name: str) -> ElementSignature:
    """Returns the signature of an element. In it, None separates the attribute names from the child
    tags."""
    if not element.children:
        return (shape_name, *element.attributes)
    return (shape_name, *element.attributes, None, *[child.tag for child in element.children])
