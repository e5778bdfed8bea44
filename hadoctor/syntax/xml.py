"""Parses XML into elements with positions. Any input gives a document and a list of problems.

The tokens come from expat; the positions of attributes are found by searching the bytes of the start
tag. Nothing is expanded or fetched: a document type is rejected before its first declaration is read."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax.element import NO_CHILDREN, Element, ElementComment, Value
from hadoctor.syntax.size_budget import SizeBudget
from hadoctor.syntax.xml_errors import explain_expat_error

if TYPE_CHECKING:
    from pyexpat import XMLParserType

from hadoctor.util.encoding import wide_encoding

MAX_DEPTH = 257
"""The deepest nesting of elements that libxml2 accepts with Pacemaker's options."""
MAX_ELEMENTS = 400_000
MAX_ATTRIBUTES = 1_000_000
"""The maximum numbers of elements and attributes if `parse` gets no budget, as for the output of a program.
Comments count as attributes."""
MAX_TEXT_PROBLEMS = 100
"""The maximum number of problems that are reported for text between elements."""

WHITESPACE = " \t\r\n"
_OPERATION_HISTORY_TAGS = frozenset(("lrm_resource", "lrm_rsc_op"))
_START_TAG_NAME = re.compile(rb"<[^\s/>]+")
_ATTRIBUTE = re.compile(rb"""\s+([^\s=]+)\s*=\s*(?:"([^"]*)"|'([^']*)')""")


class XmlProblem(NamedTuple):
    """A problem in the text.

    `fatal` is True if the text is not well-formed, and reading ended there. Otherwise the problem is text
    between elements, and `rejects_file` says whether Pacemaker rejects it. Pacemaker drops plain text before
    it validates the XML. It keeps a CDATA section, which its schemas do not allow. The crm shell drops
    both."""

    message: str
    at: Span
    fatal: bool = True
    rejects_file: bool = True
    is_early_end: bool = False
    """Whether the text only lacks end tags."""


class XmlDocument(NamedTuple):
    """A parsed XML text. `root` contains the elements before any fatal problem, and is None if there is no
    start tag."""

    source: Source
    root: Element | None
    problems: tuple[XmlProblem, ...] = ()

    @property
    def complete(self) -> bool:
        """Returns False if reading ended early, so that elements may be missing."""
        return not any(problem.fatal for problem in self.problems)


def parse(source: Source, budget: SizeBudget | None = None) -> XmlDocument:
    """Parses the bytes of a file, in the encoding that they declare.

    A `budget` counts the elements of a configuration against its own size limit, which replaces MAX_ELEMENTS
    and MAX_ATTRIBUTES. The results of operations in the status section are then left out, as they can be
    far larger than the rest of a CIB."""
    builder = _ElementBuilder(source, source.data, None, None)
    builder.budget = budget
    return builder.run()


def parse_text(text: str, source: Source, offset_of: Callable[[int], int]) -> XmlDocument:
    """Parses XML that is part of another text.

    `offset_of` maps an index in `text` (including its length) to the byte offset in `source`."""
    data = text.encode("utf-8", "surrogatepass")
    to_source_offset = offset_of
    # Expat reports byte offsets, but `offset_of` takes the index of a character.
    if len(data) != len(text):
        starts: list[int] = []
        at = 0
        for character in text:
            starts.append(at)
            at += len(character.encode("utf-8", "surrogatepass"))
        starts.append(at)

        def to_source_offset(byte: int) -> int:
            return offset_of(bisect_right(starts, byte) - 1)

    return _ElementBuilder(source, data, "utf-8", to_source_offset).run()


class _StopError(Exception):
    """Raised in a handler to stop parsing; the problem is already recorded."""


class _ElementBuilder:
    """Builds elements from expat's events. `to_source_offset` is None if the offsets in `data` and in
    `source` are the same."""

    def __init__(
        self,
        source: Source,
        data: bytes,
        encoding: str | None,
        to_source_offset: Callable[[int], int] | None,
    ) -> None:
        self.source = source
        self.data = data
        self.encoding = encoding
        self.to_source_offset = to_source_offset
        # Tags in UTF-16 cannot be searched as bytes, so only elements have positions there.
        self.is_utf16 = encoding is None and bool(wide_encoding(data))
        self.root: Element | None = None
        self.stack: list[Element] = []
        self.problems: list[XmlProblem] = []
        self.element_count = 0
        self.attribute_count = 0
        """Comments count as attributes."""
        self.text_count = 0
        """The number of texts between elements that were reported."""
        self.in_text = False
        """Whether the current text was already seen. Expat delivers one text in several calls."""
        self.in_cdata = False
        self.budget: SizeBudget | None = None

    def run(self) -> XmlDocument:
        from xml.parsers import expat

        parser = expat.ParserCreate(self.encoding)
        parser.ordered_attributes = True
        parser.StartElementHandler = self.start
        parser.EndElementHandler = self.end
        parser.CharacterDataHandler = self.text
        parser.CommentHandler = self.comment
        parser.StartCdataSectionHandler = lambda: self.cdata(begins=True)
        parser.EndCdataSectionHandler = lambda: self.cdata(begins=False)
        parser.StartDoctypeDeclHandler = self.doctype
        self.parser: XMLParserType = parser
        try:
            parser.Parse(self.data, True)
        except _StopError:
            pass
        except expat.ExpatError as error:
            at = min(max(parser.ErrorByteIndex, 0), len(self.data))
            self.fault(error.code, at)
        except (ValueError, LookupError) as error:
            # Python's own error for an encoding that expat asks it to decode.
            self.problem(f"cannot read the declared encoding: {error}", 0, 0)
        end = self.offset(min(max(parser.CurrentByteIndex, 0), len(self.data)))
        for element in self.stack:
            element.end = max(end, element.head_end)
        # The handlers are methods of this object; without this, they and the parser would keep each
        # other alive.
        del self.parser
        return XmlDocument(self.source, self.root, tuple(self.problems))

    def offset(self, byte: int) -> int:
        """Returns the offset in the source for an offset in the parsed data."""
        return byte if self.to_source_offset is None else self.to_source_offset(byte)

    def span(self, start: int, end: int) -> Span:
        first, last = self.offset(start), self.offset(end)
        if end > start and last <= first:
            last = first + 1  # Part of a character that is written as a reference in the text.
        return Span(self.source, first, max(first, last))

    def problem(self, message: str, start: int, end: int) -> None:
        self.problems.append(XmlProblem(message, self.span(start, end)))

    def fault(self, code: int, at: int) -> None:
        """Records a problem for the error that expat found at `at`."""
        innermost = self.stack[-1] if self.stack else None
        explanation = explain_expat_error(
            code, self.data, at, innermost.tag if innermost else "", self.root is not None
        )
        if explanation.unclosed and innermost is not None:
            self.problems.append(XmlProblem(explanation.message, innermost.span, is_early_end=True))
        else:
            self.problem(explanation.message, explanation.start, explanation.end)

    def start(self, tag: str, attributes: list[str]) -> None:
        at = self.parser.CurrentByteIndex
        self.in_text = False
        if len(self.stack) >= MAX_DEPTH:
            self.problem(f"elements are nested more than {MAX_DEPTH} deep", at, at + 1)
            raise _StopError
        if tag in _OPERATION_HISTORY_TAGS and self.budget and self.in_status():
            # The element is not added to its parent, and so is left out. It is on the stack only for its
            # end tag.
            self.stack.append(Element(tag, self.source, at, at + 1))
            return
        self.element_count += 1
        # Expat's list has a name and a value for each attribute.
        self.count(tag, len(attributes) >> 1, at)
        if self.is_utf16 or self.to_source_offset is not None:
            element = self.element(tag, attributes, at)
        else:
            element = _locate_element(tag, attributes, at, self.source)
        if self.stack:
            self.stack[-1].children.append(element)
        else:
            self.root = element
        self.stack.append(element)

    def in_status(self) -> bool:
        """Returns whether the parser is inside `<status>`, a child of the root element."""
        return len(self.stack) > 1 and self.stack[1].tag == "status"

    def count(self, tag: str, attributes: int, at: int) -> None:
        """Counts an element or comment against the size limits, and stops parsing if they are exceeded."""
        if self.budget:
            self.budget.spend(tag, attributes)
            return
        self.attribute_count += attributes
        if self.element_count > MAX_ELEMENTS or self.attribute_count > MAX_ATTRIBUTES:
            limit = f"{MAX_ELEMENTS} elements and {MAX_ATTRIBUTES} attributes"
            self.problem(f"too large: hadoctor reads only {limit}", at, at + 1)
            raise _StopError

    def element(self, tag: str, attributes: list[str], at: int) -> Element:
        """Returns an element of a text that is in UTF-16, or whose bytes differ from those of the
        source."""
        if self.is_utf16:
            element = Element(tag, self.source, at, at + 1)
            for i in range(0, len(attributes), 2):
                element.attributes[attributes[i]] = Value(attributes[i + 1])
            return element
        unmapped = _locate_element(tag, attributes, at, self.source, self.data)
        offset = self.offset
        element = Element(tag, self.source, offset(unmapped.start), offset(unmapped.head_end))
        for name, value in unmapped.attributes.items():
            start, end = offset(value.start), offset(value.end)
            element.attributes[name] = Value(value.text, start, end, offset(value.name_start))
        return element

    def end(self, _tag: str) -> None:
        at = self.parser.CurrentByteIndex
        self.in_text = False
        element = self.stack.pop()
        if self.to_source_offset is None and not element.children:
            element.children = NO_CHILDREN
        # Expat reports the end of `<a/>` at the byte after it. An end tag there belongs to the parent.
        if self.data[at - 2 : at] == b"/>" and self.offset(at) == element.head_end:
            return  # A self-closing element; the end tag here belongs to another.
        if self.data.startswith(b"</", at):
            end = self.data.find(b">", at) + 1
            element.end = self.offset(end)
        elif self.is_utf16:
            element.end = max(at, element.head_end)

    def text(self, text: str) -> None:
        """Reports text between elements."""
        if not text.strip(WHITESPACE) or self.in_text:
            return
        self.in_text = True
        # The status section may contain anything.
        if self.text_count >= MAX_TEXT_PROBLEMS or self.in_status():
            return
        self.text_count += 1
        at = self.parser.CurrentByteIndex
        stop = self.data.find(b"<", at + 1)
        raw = self.data[at : stop if stop >= 0 else len(self.data)]
        start = at + len(raw) - len(raw.lstrip())
        end = max(at + len(raw.rstrip()), start)
        description = "a CDATA section" if self.in_cdata else "text"
        message = f"{description} inside <{self.stack[-1].tag}>, which can contain only elements"
        text_span = self.span(start, end)
        self.problems.append(XmlProblem(message, text_span, False, rejects_file=self.in_cdata))

    def cdata(self, *, begins: bool) -> None:
        self.in_cdata = begins
        self.in_text = False

    def comment(self, text: str) -> None:
        if not self.stack:
            return
        at = self.parser.CurrentByteIndex
        self.count("", 1, at)
        end = at if self.is_utf16 else self.data.find(b"-->", at) + 3
        parent = self.stack[-1]
        parent.add_comment(
            ElementComment(text, len(parent.children), self.offset(at), self.offset(end))
        )

    def doctype(self, *_: object) -> None:
        at = self.parser.CurrentByteIndex
        start = self.data.rfind(b"<!DOCTYPE", 0, at + len(b"<!DOCTYPE"))
        start = at if start < 0 else start
        # The place is the 9 bytes of `<!DOCTYPE`.
        self.problem("document type: not read, because it can declare entities", start, start + 9)
        raise _StopError


def _locate_element(
    tag: str, attributes: list[str], at: int, source: Source, data: bytes | None = None
) -> Element:
    """Returns the element whose start tag begins at `at`. Expat has already checked the tag, so this only
    finds the positions."""
    raw = source.data if data is None else data
    name = _START_TAG_NAME.match(raw, at)
    end = at if name is None else name.end()
    element = Element(tag, source, at, end)
    values = element.attributes
    match_attribute = _ATTRIBUTE.match
    for i in range(0, len(attributes), 2):
        attribute = match_attribute(raw, end)
        if attribute is None:
            values[attributes[i]] = Value(attributes[i + 1])
            continue
        end = attribute.end()
        # The value is in group 2 if it has double quotes, and in group 3 with single quotes.
        start, stop = attribute.span(2) if attribute.lastindex == 2 else attribute.span(3)
        values[attributes[i]] = Value(attributes[i + 1], start, stop, attribute.start(1))
    close = raw.find(b">", end)
    element.end = element.head_end = len(raw) if close < 0 else close + 1
    return element
