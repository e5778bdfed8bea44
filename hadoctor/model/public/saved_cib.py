"""Withholds the values of a CIB that is saved, so that rules and the scheduler still give the same answers.

A withheld value gets a stand-in such as `***3f`. Its two digits tell most values apart, and are too few to
find the value. The digests in the status are changed to fit, or the scheduler would plan a restart."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from hashlib import sha256
from html import escape, unescape
from itertools import product
from xml.etree.ElementTree import Element, ParseError, fromstring

from hadoctor.model.pacemaker.digests import parameter_digest
from hadoctor.model.pacemaker.values import milliseconds
from hadoctor.model.public import parts_of
from hadoctor.model.public.parameters import value_parts
from hadoctor.model.public.parts import Part, with_stars

_PAIR = re.compile(rb"<nvpair\b(?=[^<>]*\sname=\"([^\"]*)\")[^<>]*?\svalue=\"([^\"]*)\"")
_COMPARED = re.compile(rb"<expression\b[^<>]*?\svalue=(\"[^\"]*|'[^']*)")
_STARRED_ATTRIBUTE = re.compile(rb"\s[\w-]+=\"([^\"<*]*\*[^\"<]*)\"")
_STARS = re.compile(rb"\*(?:[*\s]*\*)?")
_STAND_IN = re.compile(rb"\*{3}[\da-f]{2}")
_INTERPRETED = (
    rb"(?<![^\s,])(?:--)?(?:(?:port|config_file)=[\w/.-]+(?![^\s,])|(?:listen|bind)(?:[_-]address(?:es)?)?\b)|ldaps?://"
    rb"|(?P<address>(?<![\w.])(?:\d{1,3}\.){3}\d{1,3}(?![\w.]))"
)
"""Matches what rules look for in a list of options. An address only counts if a resource has it."""
_DEFAULT_TIMEOUT_MS = 20000


def withheld_cib(cib: bytes) -> bytes:
    """Returns a CIB with stand-ins for the values that are withheld, and with stars for its comments."""
    # The scheduler needs the values with which rules compare an attribute.
    compared = {at for value in _COMPARED.finditer(cib) for at in range(*value.span(1))}
    hidden = [part for part in parts_of(cib) if not (part.is_public or part.start in compared)]
    starred, addresses = with_stars(cib, hidden), _addresses(cib)
    stand_ins = {
        pair.span(2): pair[2]
        if _STAND_IN.search(pair[2])
        else _stand_in(pair[1].decode("latin-1"), _text(pair[2]), addresses)
        for pair in _PAIR.finditer(cib)
        if starred[slice(*pair.span(2))] != pair[2]
    }
    for attribute in _STARRED_ATTRIBUTE.finditer(starred):
        value = cib[slice(*attribute.span(1))]
        if attribute[1] != value and attribute.span(1) not in stand_ins:
            mark = _mark(_text(value).encode(errors="replace"))
            is_saved = _STAND_IN.search(value)
            stand_ins[attribute.span(1)] = value if is_saved else _STARS.sub(mark, attribute[1])
    return _with_values(cib, starred, stand_ins) if hidden else cib


def restored_cib(cib: bytes, values: Mapping[tuple[int, int], str]) -> bytes:
    """Returns a saved CIB with these values in the place of the stand-ins at their ranges."""
    return _with_values(cib, cib, {at: escape(value).encode() for at, value in values.items()})


def _text(attribute: bytes) -> str:
    return unescape(attribute.decode("utf-8", "replace"))


def _addresses(cib: bytes) -> set[bytes]:
    return {pair[2] for pair in _PAIR.finditer(cib) if pair[1] == b"ip"}


def _mark(value: bytes) -> bytes:
    return b"***" + sha256(value).hexdigest()[:2].encode()


def _stand_in(name: str, value: str, addresses: set[bytes]) -> bytes:
    """Returns the XML for a value without its withheld parts."""
    data = value.encode(errors="replace")
    hidden: list[Part] = []
    for part in value_parts(data, name, 0, len(data)):
        if not part.is_public:
            start = part.start
            for kept in re.compile(_INTERPRETED).finditer(data, part.start, part.end):
                if not kept["address"] or kept["address"] in addresses:
                    hidden.append(Part(start, kept.start()))
                    start = kept.end()
            hidden.append(Part(start, part.end))
    result, mark = data, _mark(data)
    for start, end, *_ in reversed(hidden):
        text = data[start:end]
        if text.strip(b" ,="):
            start, end = end - len(text.lstrip(b" ,=")), start + len(text.rstrip(b" ,="))
            result = result[:start] + mark + result[end:]
    return escape(result.decode("utf-8", "replace")).encode()


def _with_values(old: bytes, text: bytes, values: Mapping[tuple[int, int], bytes]) -> bytes:
    """Returns `text` with new values at some ranges. The digests that matched in `old` still match."""
    chunks: list[bytes] = []
    position = 0
    for (start, end), value in sorted(values.items()):
        chunks += (text[position:start], value)
        position = end
    new = b"".join((*chunks, text[position:]))
    digests: dict[bytes, bytes] = {}
    if values and b"-digest=" in old and b"<!DOCTYPE" not in old:
        with suppress(ParseError):
            digests.update(_changed_digests(fromstring(old), fromstring(new)))
    return re.sub(rb"\b[\da-f]{32}\b", lambda digest: digests.get(digest[0], digest[0]), new)


def _changed_digests(old: Element, new: Element) -> Iterator[tuple[bytes, bytes]]:
    """Yields each digest that the status may have for a changed resource, with its replacement."""
    timeouts = {None, _DEFAULT_TIMEOUT_MS, *_timeouts(old.iterfind("configuration/op_defaults//*"))}
    histories: dict[str, list[Element]] = {}
    for history in old.iterfind("status//lrm_resource"):
        histories.setdefault(history.get("id", "").partition(":")[0], []).extend(history)
    for (primitive, before), (changed, after) in zip(
        _parameters(old), _parameters(new), strict=True
    ):
        operations = [
            (_own_parameters(first), _own_parameters(second))
            for first, second in zip(primitive.iter("op"), changed.iter("op"), strict=True)
        ]
        if before == after and all(first == second for first, second in operations):
            continue
        names = {*before, *(name for first, _ in operations for name in first)}
        for subset, timeout, extras in product(
            _digested_names(names, histories.get(primitive.get("id", ""), [])),
            {*timeouts, *_timeouts(primitive.iterfind("operations//*"))},
            [({}, {}), *operations],
        ):
            first, second = (
                _digest({**values, **extra}, subset, timeout)
                for values, extra in zip((before, after), extras, strict=True)
            )
            yield first, second


def _digested_names(names: set[str], history: Iterable[Element]) -> set[frozenset[str]]:
    """Returns the sets of parameters that get a digest: all, those that need a restart, and those that are
    not private. The last one lacks the fencer's own parameters."""
    subsets = {frozenset(names)}
    for entry in history:
        subsets.add(frozenset(entry.get("op-force-restart", "").split()))
        private = entry.get("op-secure-params", "passwd password user").split()
        subsets.add(public := frozenset(names).difference(private))
        subsets.add(
            frozenset(name for name in public if not name.startswith(("pcmk_", "provides")))
        )
    return subsets


def _digest(values: Mapping[str, str], names: frozenset[str], timeout: int | None) -> bytes:
    attributes = {name: value for name, value in values.items() if name in names}
    attributes["CRM_meta_timeout"] = str(timeout)
    return parameter_digest(attributes, is_recurring=timeout is not None).encode()


def _timeouts(elements: Iterable[Element]) -> Iterator[int]:
    for element in elements:
        text = element.get("value" if element.get("name") == "timeout" else "timeout")
        if text and (duration := milliseconds(text)) is not None:
            yield duration


def _parameters(cib: Element) -> Iterator[tuple[Element, dict[str, str]]]:
    """Yields each primitive with its parameters, including those of its template, group and clone."""
    templates = {template.get("id"): _own_parameters(template) for template in cib.iter("template")}
    waiting = [(element, dict[str, str]()) for element in cib.iterfind("configuration/resources/*")]
    while waiting:
        element, inherited = waiting.pop()
        template = templates.get(element.get("template", ""), {})
        values = {**inherited, **template, **_own_parameters(element)}
        if element.tag == "primitive":
            yield element, values
        else:
            waiting += ((child, values) for child in element)


def _own_parameters(element: Element) -> dict[str, str]:
    pairs = reversed(element.findall("instance_attributes/nvpair"))
    return {pair.get("name", ""): pair.get("value", "") for pair in pairs}
