"""Finds the public and the withheld parts of any of the user's files.

In a script, playbook or guide, they are those of its commands and configurations, traced back to the file.
So the value of a variable is withheld if a command uses it as free text."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from hadoctor.collect.inputs import embedded
from hadoctor.model.public import parts_of
from hadoctor.model.public.parts import Part, comment, stars, withheld
from hadoctor.source import Evidence, Source, Span, TooLargeError, VariablesFile

if TYPE_CHECKING:
    from hadoctor.collect.inputs.embedded.shell_flow import ShellFlow

_FILE_WITH_COMMENTS = r"(?:^|[/:])(?:hosts|sbd|corosync|pacemaker)\Z"
"""Matches the names of the other files that reports quote."""
_KEY_OR_WORD = (
    rb"(?m)^[ -]*[\w.-]+:(?=\s)|(?<=[{,]) ?[\w-]+:(?= )|\{\{ *[\w.]+ *\}\}"
    rb"|(?P<word>#.*|(?!- )[^\s,\[\]{}]+)"
)
"""In YAML, matches a key or the tag of a variable, or else any other text as the group `word`."""


def file_parts(source: Source) -> tuple[Part, ...]:
    return source.cached(_find_parts)


def withhold(source: Source, start: int, text: bytes) -> bytes:
    """Returns `text` with stars for what is withheld. It is the part of a file that begins at `start`, and
    may already have stars for its secrets."""
    shown = source.cached(_shown_text)[start : start + len(text)]
    if shown == source.data[start : start + len(text)]:
        return text
    return bytes(new if new == ord("*") else old for old, new in zip(text, shown, strict=True))


def is_withheld(at: Span) -> bool:
    """Returns whether a report withholds any part of a span."""
    shown = at.source.cached(_shown_text)
    return shown[at.start : at.end] != at.source.data[at.start : at.end]


def _shown_text(source: Source) -> bytes:
    shown, parts = bytearray(source.data), file_parts(source)
    for start, end, *_ in (part for part in parts if not part.is_public):
        shown[start:end] = stars(source.data[start:end])
    _mask_repeats(source, parts, shown)
    return bytes(shown)


def _mask_repeats(source: Source, parts: Iterable[Part], shown: bytearray) -> None:
    """Masks the withheld values in the rest of their file, such as its status or a pasted log."""
    if values := [part for part in parts if not part.is_prose]:
        from hadoctor.model.public.messages import WithheldValues

        if repeats := WithheldValues([(source.data, values)]):
            shown[:] = repeats.mask_bytes(bytes(shown))


def _find_parts(source: Source) -> tuple[Part, ...]:
    if isinstance(source, VariablesFile):
        return tuple(_parts_of_variables(source))
    if isinstance(source, Evidence) or source.file is not source:
        return parts_of(source.data)
    if embedded.container_kind(source):
        return tuple(_embedded_parts(source))
    if re.search(_FILE_WITH_COMMENTS, source.name) and b"totem" not in source.data:
        lines = re.finditer(rb"#(.*)", source.data)
        return tuple(part for line in lines for part in comment(source.data, *line.span(1)))
    return parts_of(source.data, source.name)


def _embedded_parts(source: Source) -> Iterator[Part]:
    from hadoctor.collect.inputs.passages import FilePassages
    from hadoctor.syntax.derived import copied_spans

    located: list[tuple[Span, Part]] = []
    try:
        located += _argument_parts(FilePassages(source).flow())
        configurations = [embedded_part.source for embedded_part in embedded.parts(source)]
    except TooLargeError:
        configurations = []
    # A text that only mentions a command may be a plain configuration.
    for text in configurations or ([] if located or embedded.is_script(source) else [source]):
        located += ((text.span(*part[:2]), part) for part in parts_of(text.data, source.name))
    for span, part in located:
        for at in (at for at in copied_spans(span) if at.source.data == source.data):
            if part.is_public or part.is_prose:
                yield part._replace(start=at.start, end=at.end)
            else:
                yield from withheld(source.data, at.start, at.end)
    yield from value_parts(source).get(source.data, ())


def value_parts(source: Source) -> dict[bytes, list[Part]]:
    """Returns the parts of the variables' values that a file fills in, by the content of their files."""
    return source.cached(_find_value_parts)


def _filled_texts(source: Source) -> list[Source]:
    return source.cached(_find_filled_texts)


def _find_filled_texts(source: Source) -> list[Source]:
    """Returns the configurations of a playbook or template that have values of variables in them."""
    from hadoctor.syntax.derived import DerivedSource

    if b"{{" not in source.data or source.file is not source:
        return []
    from hadoctor.collect.inputs.templates.jinja_files import filled_template

    try:
        texts = [filled_template(part.source) for part in embedded.parts_or_whole(source, "")]
    except TooLargeError:
        return []
    return [text for text in texts if isinstance(text, DerivedSource) and text.has_values]


def _find_value_parts(source: Source) -> dict[bytes, list[Part]]:
    by_file: dict[bytes, list[Part]] = {}
    if not (texts := _filled_texts(source)):
        return by_file
    from hadoctor.collect.inputs.embedded.playbook import flow_with_runs
    from hadoctor.syntax.derived import value_spans

    is_playbook = embedded.container_kind(source) == "playbook"
    located = list(_argument_parts(flow_with_runs(source)[0])) if is_playbook else []
    for text in texts:
        located += ((text.span(*part[:2]), part) for part in parts_of(text.data, source.name))
    for span, part in located:
        for file, start, end in value_spans(span):
            is_plain = part.is_public or part.is_prose
            by_file.setdefault(file.data, []).extend(
                [part._replace(start=start, end=end)]
                if is_plain
                else withheld(file.data, start, end)
            )
    return by_file


def _parts_of_variables(file: VariablesFile) -> Iterator[Part]:
    """Yields the parts of the values that are filled in. Of the rest of the file, only keys are shown."""
    from hadoctor.syntax.derived import value_spans

    yield from value_parts(file.user).get(file.data, ())
    rest = bytearray(file.data)
    for text in _filled_texts(file.user):
        for used, start, end in value_spans(text.whole):
            if used.data == file.data:
                rest[start:end] = b" " * (end - start)
    for word in re.finditer(_KEY_OR_WORD, rest):
        if word["word"]:
            yield Part(*word.span(), is_prose=True)


def _argument_parts(flow: ShellFlow) -> Iterator[tuple[Span, Part]]:
    """Yields the parts of the arguments of pcs and crm, each with its place in the text of the flow."""
    from hadoctor.collect.inputs.embedded.shell_flow import Call
    from hadoctor.model.public.commands import argument_parts

    # The arguments are joined to one text, in which the variables have their values.
    text, offsets, places, commands = bytearray(), [], [], []
    for call in flow.finish():
        if isinstance(call, Call) and call.program[0] in ("pcs", "crm"):
            command_start = len(text)
            for argument in call.program[1]:
                for piece_text, start, end in argument.written:
                    offsets.append(len(text))
                    places.append((start, end, len(piece_text)))
                    text += piece_text.encode("latin-1", "replace")
                text += b" "
            commands.append((command_start, len(text)))
    for part in argument_parts(bytes(text), commands):
        for index in range(
            bisect_right(offsets, part.start) - 1, bisect_right(offsets, part.end - 1)
        ):
            (start, end, length), offset = places[index], offsets[index]
            first, last = max(part.start - offset, 0), min(part.end - offset, length)
            if first < last:
                is_copy = length == end - start
                yield (
                    flow.source.span(*((start + first, start + last) if is_copy else (start, end))),
                    part,
                )
