"""Finds the configurations in a file, and converts the first one that supports the requested format."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.notations import CONF, PCS, is_template, may_have_placeholders
from hadoctor.generate.conversion.corosync import corosync_configuration
from hadoctor.generate.conversion.pacemaker import pacemaker_configurations
from hadoctor.generate.conversion.result import Converted, Convertible, Messages
from hadoctor.source import Source
from hadoctor.target import Targets


def configurations(source: Source, kind: str, targets: Targets) -> Iterator[Convertible]:
    """Yields the configurations in a file, in any notation. Raises TooLargeError."""
    # A file such as a playbook may have several configurations embedded in it. Otherwise the file is the one
    # part.
    for part in embedded.parts_or_whole(source, kind):
        warnings = _placeholder_warnings(part)
        for config in _part_configurations(part, targets):
            yield config._replace(warnings=warnings)


def _part_configurations(part: embedded.EmbeddedPart, targets: Targets) -> Iterator[Convertible]:
    if part.kind == CONF:
        yield corosync_configuration(part.source, targets)
    else:
        yield from pacemaker_configurations(part.source, part.kind, targets)


def _placeholder_warnings(part: embedded.EmbeddedPart) -> Messages:
    """Returns a warning at the first placeholder of a template or script in the part, if it has any. There is
    no warning for a corosync.conf, crm file or CIB that is a whole file and not named like a template: the
    real program would also treat such placeholders as text."""
    source, kind = part.source, part.kind
    is_extracted = source.file is not source
    is_ordinary_file = kind != PCS and not is_extracted and not is_template(source.name)
    if is_ordinary_file or not may_have_placeholders(source.data, kind):
        return ()
    from hadoctor.collect.inputs.templates.placeholders import cover_control_tags, find_placeholders
    from hadoctor.collect.inputs.templates.tags import find_tags

    template_tags = list(find_tags(source.text))
    text = cover_control_tags(source.text, template_tags)
    # Each place is a pair of start and end offsets.
    places = find_placeholders(text, kind, template_tags)
    places += [(tag.start, tag.end) for tag in template_tags]
    why = "this and any other placeholders were converted as plain text"
    return ((source.span(*min(places)), why),) if places else ()


def convert(configs: list[Convertible], format_name: str) -> Converted | None:
    """Converts the first configuration that supports the format `format_name`; returns None if none does."""
    convertible = [config for config in configs if format_name in config.formats]
    if not convertible:
        return None
    first, *others = convertible
    converted = first.convert(format_name)
    skipped = ((config.at, "not converted: another configuration begins here") for config in others)
    return converted._replace(refusals=(*first.warnings, *converted.refusals, *skipped))
