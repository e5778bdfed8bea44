"""# OPS006 stop-failure-hidden

The cluster ignores the failure of an operation, or cannot react to it as configured.
"""

from collections.abc import Iterator

from hadoctor.finding import Edit
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.edits import remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.source import Span

IGNORE_VALUES = ("ignore", "nothing")


def operations_with_on_fail(
    pacemaker: Pacemaker,
) -> Iterator[tuple[Resource, ConfiguredOperation, str]]:
    """Yields each operation that sets `on-fail` itself, with its resource and that value. An operation that
    several resources share is yielded once."""
    seen: set[int] = set()
    for resource in pacemaker.services:
        for operation in resource.operations:
            text = operation.get("on-fail")
            if (
                id(operation.element) in seen
                or operation.meta.depends_on_rule("on-fail")
                or text is None
            ):
                continue
            seen.add(id(operation.element))
            yield resource, operation, text


def remove_on_fail(operation: ConfiguredOperation) -> Edit | None:
    """Returns the edit that removes `on-fail` from an operation, or None if that is not possible."""
    setting = operation.meta.get("on-fail")
    value = operation.element.attributes.get("on-fail")
    if value is None:
        return None if setting is None else remove_pair(setting)
    source = operation.element.source
    if value.name_start < 0 or not value.is_in_text:
        return None
    # The edit removes the name and value, with the closing quote and the blank before them, if any.
    start, end = value.name_start, value.end
    has_quotes = source.text[value.start - 1 : value.start] in ("'", '"')
    start -= source.text[start - 1 : start] == " "
    return Edit(Span(source, start, end + has_quotes), "")
