"""The building blocks for writing the CIB's schema as data.

A shape says which attributes and children an element may have at one place, and in which versions. The
same tag may have several shapes: the pairs in a set of properties differ from those of a resource.
`since` is always the first schema with an item, and `until` the first schema without it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import cache, lru_cache
from typing import NamedTuple

from hadoctor import phrase
from hadoctor.finding import Note
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.phrase import either
from hadoctor.source import Span, suggest
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

INFINITY = ("INFINITY", "+INFINITY", "-INFINITY")

# libxml2 stores a number as three groups of eight digits and rejects longer ones.
_INTEGER = re.compile(r"[ \t\r\n]*([+-]?)0*([0-9]{0,24})[ \t\r\n]*")
_DEVICES = re.compile(r"[a-zA-Z0-9_.-]+(?:,[a-zA-Z0-9_.-]+)*")
_RANGE = re.compile(r"[0-9-]+")


class AttributeType(NamedTuple):
    """The data type of an attribute. `name` describes a valid value in messages; `words` are the values of
    an enumeration."""

    kind: str
    """Selects the check in `check_attribute_value`."""
    name: str = ""
    words: tuple[str, ...] = ()


TEXT = AttributeType("text")
ID = AttributeType("id", "an id")
IDREF = AttributeType("idref", "an id")
INTEGER = AttributeType("integer", "an integer")
NOT_NEGATIVE = AttributeType("not negative", "an integer from 0")
POSITIVE = AttributeType("positive", "an integer from 1")
LEVEL = AttributeType("level", "an integer from 1 to 9")
BOOLEAN = AttributeType("boolean", "true, false, 1 or 0")
SCORE = AttributeType("score", "an integer, INFINITY or -INFINITY")
DEVICES = AttributeType("devices", "names separated by commas")
RANGE = AttributeType("range", "a port or a range such as 80-90")


def enumeration(text: str) -> AttributeType:
    """Returns the type that accepts one of the space-separated words. White space around a value is
    ignored."""
    entries = tuple(text.split())
    return AttributeType("words", " ".join(entries), entries)


class RejectedValue(NamedTuple):
    """Why a value was rejected: either `expected` describes a valid value, or `reason` says what is wrong."""

    expected: str = ""
    reason: str = ""


def check_attribute_value(value_type: AttributeType, text: str) -> RejectedValue | None:
    """Returns why the schema rejects `text` as a value of this type; None if it accepts the text."""
    match value_type.kind:
        case "text":
            return None
        case "id" | "idref":
            name = text.strip(XML_WHITESPACE)
            if is_ncname(name):
                return None
            return RejectedValue(reason=f"is not a valid id: {why_not_ncname(name)}")
        case "words":
            if text in value_type.words or collapse_whitespace(text) in value_type.words:
                return None
            return RejectedValue(either(value_type.words))
        case "boolean":
            if text.strip(XML_WHITESPACE) in ("true", "false", "1", "0"):
                return None
        case "score":
            if _parse_integer(text) is not None or collapse_whitespace(text) in INFINITY:
                return None
        case "devices":
            if _DEVICES.fullmatch(text):
                return None
        case "range":
            if _RANGE.fullmatch(text):
                return None
        case _:
            number = _parse_integer(text)
            if number is not None and _is_in_range(value_type, number):
                return None
    return RejectedValue(value_type.name)


@lru_cache(maxsize=1000)
def collapse_whitespace(text: str) -> str:
    """Returns the text without surrounding white space and with single spaces inside, as the schema
    compares it."""
    return " ".join(part for part in re.split("[ \t\r\n]+", text) if part)


def _parse_integer(text: str) -> int | None:
    match = _INTEGER.fullmatch(text)
    if match is None or not any(char.isdigit() for char in text):
        return None
    number = int(match[2] or "0")
    return -number if match[1] == "-" else number


def _is_in_range(value_type: AttributeType, number: int) -> bool:
    """Returns whether the number is valid for the type INTEGER, NOT_NEGATIVE, POSITIVE or LEVEL (1 to
    9)."""
    if value_type is INTEGER:
        return True
    if value_type is NOT_NEGATIVE:
        return number >= 0
    return number >= 1 and (value_type is POSITIVE or number <= 9)


BEFORE_ALL_SCHEMAS: Release = (0,)
AFTER_ALL_SCHEMAS: Release = (99,)
"""The default of `until`. The functions below take these two bounds as the texts "0" and "99"."""


class AttributeSpec(NamedTuple):
    """An attribute that a shape allows."""

    name: str
    type: AttributeType
    required: bool
    since: Release
    until: Release


class ChildSpec(NamedTuple):
    """A child element that a shape allows. `shape` names its shape. It must occur `least` to `most`
    times."""

    tag: str
    shape: str
    least: int
    most: int
    since: Release
    until: Release


class SchemaGroup(NamedTuple):
    """Attributes and children that belong together, like `<group>` in RELAX NG. A child is written `<tag>`.

    An element must have all names in `needs`, and at least one in `at_least_one_of` unless that is empty.
    The names in `allows` are optional."""

    needs: tuple[str, ...]
    allows: tuple[str, ...]
    at_least_one_of: tuple[str, ...]

    @property
    def identifying_members(self) -> tuple[str, ...]:
        """Returns the members whose presence shows that the author chose this group."""
        return self.needs + self.at_least_one_of

    @property
    def members(self) -> tuple[str, ...]:
        return self.needs + self.at_least_one_of + self.allows


class SchemaChoice(NamedTuple):
    """A choice between groups, like `<choice>` in RELAX NG.

    An element must match exactly one of the groups, and have no members of the others. If `required` is
    false, the element may instead leave out all members of all groups."""

    groups: tuple[SchemaGroup, ...]
    required: bool
    since: Release
    until: Release


ElementCheck = Callable[[Element, Release], Iterator[ConfigRefusal]]


class Shape(NamedTuple):
    """The attributes and children that an element may have at one place of the CIB.

    `choices` are the choices between them. `order` lists the tags of children that must come in this order;
    the tags within one entry can be mixed. `check` is a further check for what these fields cannot
    express."""

    name: str
    attributes: tuple[AttributeSpec, ...] = ()
    children: tuple[ChildSpec, ...] = ()
    choices: tuple[SchemaChoice, ...] = ()
    order: tuple[str, ...] = ()
    check: ElementCheck | None = None
    since: Release = BEFORE_ALL_SCHEMAS
    until: Release = AFTER_ALL_SCHEMAS
    accepts_anything: bool = False
    """True if the schema accepts any attributes and children."""


def attribute(
    name: str,
    type: AttributeType = TEXT,
    *,
    required: bool = False,
    since: str = "0",
    until: str = "99",
) -> AttributeSpec:
    return AttributeSpec(name, type, required, release(since), release(until))


def child(
    tag: str,
    shape: str = "",
    *,
    least: int = 0,
    most: int = 1,
    since: str = "0",
    until: str = "99",
) -> ChildSpec:
    """Returns a child element for a shape. `shape` names the child's own shape, and defaults to its tag."""
    return ChildSpec(tag, shape or tag, least, most, release(since), release(until))


MANY = 1 << 62
"""The value of `most` for a child that may occur any number of times."""


def group(needs: str = "", *, allows: str = "", at_least_one_of: str = "") -> SchemaGroup:
    """Returns a group of attributes and children; each argument holds space-separated names."""
    return SchemaGroup(tuple(needs.split()), tuple(allows.split()), tuple(at_least_one_of.split()))


def either_of(
    *groups: SchemaGroup, required: bool = True, since: str = "0", until: str = "99"
) -> SchemaChoice:
    """Returns a choice between these groups."""
    return SchemaChoice(groups, required, release(since), release(until))


XML_WHITESPACE = " \t\r\n"
"""White space in XML."""
_ASCII_NCNAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*")

# Both tables hold hexadecimal code points and ranges of them, beyond ASCII.
_LETTERS = """
    C0-D6 D8-F6 F8-131 134-13E 141-148 14A-17E 180-1C3 1CD-1F0 1F4-1F5 1FA-217 250-2A8 2BB-2C1
    386 388-38A 38C 38E-3A1 3A3-3CE 3D0-3D6 3DA 3DC 3DE 3E0 3E2-3F3 401-40C 40E-44F 451-45C
    45E-481 490-4C4 4C7-4C8 4CB-4CC 4D0-4EB 4EE-4F5 4F8-4F9 531-556 559 561-586 5D0-5EA 5F0-5F2
    621-63A 641-64A 671-6B7 6BA-6BE 6C0-6CE 6D0-6D3 6D5 6E5-6E6 905-939 93D 958-961 985-98C
    98F-990 993-9A8 9AA-9B0 9B2 9B6-9B9 9DC-9DD 9DF-9E1 9F0-9F1 A05-A0A A0F-A10 A13-A28 A2A-A30
    A32-A33 A35-A36 A38-A39 A59-A5C A5E A72-A74 A85-A8B A8D A8F-A91 A93-AA8 AAA-AB0 AB2-AB3
    AB5-AB9 ABD AE0 B05-B0C B0F-B10 B13-B28 B2A-B30 B32-B33 B36-B39 B3D B5C-B5D B5F-B61 B85-B8A
    B8E-B90 B92-B95 B99-B9A B9C B9E-B9F BA3-BA4 BA8-BAA BAE-BB5 BB7-BB9 C05-C0C C0E-C10 C12-C28
    C2A-C33 C35-C39 C60-C61 C85-C8C C8E-C90 C92-CA8 CAA-CB3 CB5-CB9 CDE CE0-CE1 D05-D0C D0E-D10
    D12-D28 D2A-D39 D60-D61 E01-E2E E30 E32-E33 E40-E45 E81-E82 E84 E87-E88 E8A E8D E94-E97
    E99-E9F EA1-EA3 EA5 EA7 EAA-EAB EAD-EAE EB0 EB2-EB3 EBD EC0-EC4 F40-F47 F49-F69 10A0-10C5
    10D0-10F6 1100 1102-1103 1105-1107 1109 110B-110C 110E-1112 113C 113E 1140 114C 114E 1150
    1154-1155 1159 115F-1161 1163 1165 1167 1169 116D-116E 1172-1173 1175 119E 11A8 11AB
    11AE-11AF 11B7-11B8 11BA 11BC-11C2 11EB 11F0 11F9 1E00-1E9B 1EA0-1EF9 1F00-1F15 1F18-1F1D
    1F20-1F45 1F48-1F4D 1F50-1F57 1F59 1F5B 1F5D 1F5F-1F7D 1F80-1FB4 1FB6-1FBC 1FBE 1FC2-1FC4
    1FC6-1FCC 1FD0-1FD3 1FD6-1FDB 1FE0-1FEC 1FF2-1FF4 1FF6-1FFC 2126 212A-212B 212E 2180-2182
    3007 3021-3029 3041-3094 30A1-30FA 3105-312C 4E00-9FA5 AC00-D7A3
"""
_NON_INITIAL_CHARS = """
    B7 2D0-2D1 300-345 360-361 387 483-486 591-5A1 5A3-5B9 5BB-5BD 5BF 5C1-5C2 5C4 640 64B-652
    660-669 670 6D6-6E4 6E7-6E8 6EA-6ED 6F0-6F9 901-903 93C 93E-94D 951-954 962-963 966-96F
    981-983 9BC 9BE-9C4 9C7-9C8 9CB-9CD 9D7 9E2-9E3 9E6-9EF A02 A3C A3E-A42 A47-A48 A4B-A4D
    A66-A71 A81-A83 ABC ABE-AC5 AC7-AC9 ACB-ACD AE6-AEF B01-B03 B3C B3E-B43 B47-B48 B4B-B4D
    B56-B57 B66-B6F B82-B83 BBE-BC2 BC6-BC8 BCA-BCD BD7 BE7-BEF C01-C03 C3E-C44 C46-C48 C4A-C4D
    C55-C56 C66-C6F C82-C83 CBE-CC4 CC6-CC8 CCA-CCD CD5-CD6 CE6-CEF D02-D03 D3E-D43 D46-D48
    D4A-D4D D57 D66-D6F E31 E34-E3A E46-E4E E50-E59 EB1 EB4-EB9 EBB-EBC EC6 EC8-ECD ED0-ED9
    F18-F19 F20-F29 F35 F37 F39 F3E-F3F F71-F84 F86-F8B F90-F95 F97 F99-FAD FB1-FB7 FB9
    20D0-20DC 20E1 3005 302A-302F 3031-3035 3099-309A 309D-309E 30FC-30FE
"""


def is_ncname(text: str) -> bool:
    """Returns whether `text` is an NCName: an XML name without a colon."""
    if _ASCII_NCNAME.fullmatch(text):
        return True
    return not text.isascii() and _ncname_pattern().fullmatch(text) is not None


def why_not_ncname(text: str) -> str:
    """Returns why `text` is not an NCName."""
    if not text:
        return "it is empty"
    if not is_ncname(text[0]):
        # The prefix `_` tests whether the character would be valid later in a name, as digits, `-` and `.`
        # are.
        if is_ncname("_" + text[0]):
            return f"it begins with '{text[0]}'"
        return f"it contains '{text[0]}'"
    invalid = next((char for char in text if not is_ncname("_" + char)), "")
    return "it contains a space" if invalid in XML_WHITESPACE else f"it contains '{invalid}'"


@cache
def _ncname_pattern() -> re.Pattern[str]:
    letters, others = _character_class(_LETTERS), _character_class(_NON_INITIAL_CHARS)
    return re.compile(f"[A-Za-z_{letters}][A-Za-z0-9_.{letters}{others}-]*")


def _character_class(table: str) -> str:
    """Returns a table of code points as the content of a regular expression's character class."""
    bounds = (entry.partition("-") for entry in table.split())
    return "".join(
        f"\\u{int(low, 16):04X}-\\u{int(high or low, 16):04X}" for low, _, high in bounds
    )


def check_choices(
    element: Element, present: set[str], choices: tuple[SchemaChoice, ...], *, lenient: bool
) -> Iterator[ConfigRefusal]:
    """Yields the errors of an element that does not satisfy all `choices`.

    `present` holds its attributes by name and its children as `<tag>`. If `lenient` is true, a choice that
    the element leaves out entirely is no error. That is for an element with an attribute or child of
    another schema version, which is reported already and may be the missing alternative."""
    reported: set[str] = set()
    for choice in choices:
        for refusal, name in _check_choice(element, present, choice, lenient):
            if name not in reported:
                reported.add(name)
                yield refusal


def _check_choice(
    element: Element, present: set[str], choice: SchemaChoice, lenient: bool
) -> Iterator[tuple[ConfigRefusal, str]]:
    """Yields the errors for one choice, each with the name that it is about, so that two choices do not
    report the same error."""
    members = {name for group in choice.groups for name in group.members}
    used = present & members
    if not used and (lenient or not choice.required):
        return
    if any(_matches_group(group, used) for group in choice.groups):
        return
    # No group matches, so report how the element differs from the closest group.
    closest = max(choice.groups, key=lambda candidate: _match_score(candidate, used))
    if not used.intersection(closest.identifying_members):
        about = " ".join(sorted(closest.needs))
        alternatives = phrase.either([_format_group(group) for group in choice.groups])
        message = f"<{element.tag}> without {alternatives}"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, element.span), about
        return
    # The messages name this member as the one that shows which group the author chose.
    anchor = next(name for name in closest.identifying_members if name in used)
    extra = used.difference(closest.members)
    for name in (member for group in choice.groups for member in group.members if member in extra):
        extra.discard(name)
        message = f"{quote_member(name)} cannot be combined with {quote_member(anchor)}"
        note = Note(member_span(element, anchor), f"{quote_member(anchor)} is here")
        yield (
            ConfigRefusal(RefusalStage.SCHEMA, message, member_span(element, name), "", (note,)),
            name,
        )
    for name in closest.needs:
        if name not in used:
            message = f"{quote_member(anchor)} without {quote_member(name)}"
            if anchor == "id" or name == "id":
                message = f"<{element.tag}> without {quote_member(name)}"
            yield ConfigRefusal(RefusalStage.SCHEMA, message, element.span), name
    if closest.at_least_one_of and not used.intersection(closest.at_least_one_of):
        names = phrase.either([quote_member(name) for name in closest.at_least_one_of])
        yield (
            ConfigRefusal(RefusalStage.SCHEMA, f"<{element.tag}> without {names}", element.span),
            names,
        )


def _matches_group(group: SchemaGroup, used: set[str]) -> bool:
    return (
        used.issuperset(group.needs)
        and used.issubset(group.members)
        and (not group.at_least_one_of or not used.isdisjoint(group.at_least_one_of))
    )


def _match_score(group: SchemaGroup, used: set[str]) -> tuple[int, int]:
    """Returns a sort key that is highest for the group that the author most likely meant.

    Its first number is 3 if the element has all that the group needs, 1 if it has a part of that, and 0 if
    it has nothing. Its second number counts all members of the group that the element has."""
    needed = sum(name in used for name in group.needs)
    complete = needed == len(group.needs) and (
        not group.at_least_one_of or not used.isdisjoint(group.at_least_one_of)
    )
    completeness = 0 if not needed else 3 if complete else 1
    return completeness, sum(member in used for member in group.members)


def member_span(element: Element, name: str) -> Span:
    """Returns the span of an attribute, or of the first child if `name` is written `<tag>`."""
    if name.startswith("<"):
        child = element.first(name[1:-1])
        return element.span if child is None else child.span
    return element.place(name)


def quote_member(name: str) -> str:
    """Returns a name for a message: an attribute in quotes, a `<tag>` as it is."""
    return name if name.startswith("<") else f"'{name}'"


def _format_group(group: SchemaGroup) -> str:
    names = [quote_member(name) for name in group.needs]
    if group.at_least_one_of:
        names.append(phrase.either([quote_member(name) for name in group.at_least_one_of]))
    return " with ".join(names)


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
