"""The base of the transformer, which turns the tree of a crm statement into elements of the CIB."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable
from typing import Any, NoReturn, Protocol

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.crm import Statement
from hadoctor.syntax.crm.parser import SyntaxTree, Token
from hadoctor.syntax.crm.words import CrmWord
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element, Value

_ATTRIBUTE_NAME = re.compile(r"(?:\{[^{}]*\})?[A-Za-z_][\w.-]*", re.ASCII)
"""An attribute name that the shell can store. It may start with an XML namespace in braces."""


class Located(Protocol):
    """Anything with a position in the text, such as a word, token or element."""

    @property
    def start(self) -> int: ...

    @property
    def end(self) -> int: ...


class StatementError(Exception):
    """The shell rejects the statement that is being read."""

    def __init__(self, refusal: ConfigRefusal) -> None:
        self.refusal = refusal


class Transformer:
    """Transforms the tree of one statement, from the leaves up and from left to right.

    Subclasses have a method for each rule or alias of `grammars/crm.lark`. Its arguments are the tokens of
    the rule and the results for its parts; a missing `[part]` is None. Lark's own class of this name takes
    much longer for each node, and wraps the errors."""

    def __init__(self, statement: Statement, dialect: Dialect) -> None:
        self.statement = statement
        self.source = statement.source
        self.dialect = dialect
        self.keyword = statement.words[0].text.lower()

    def transform(self, tree: SyntaxTree) -> Any:
        children: list[Any] = list(tree.children)
        for number, child in enumerate(children):
            if child is not None and type(child) is not Token:
                children[number] = self.transform(child)
        return getattr(self, tree.data)(*children)

    def optional_id(self, token: Token) -> Token:
        return token

    def new_element(self, tag: str, first: Located, last: Located | None = None) -> Element:
        """Returns an element whose head reaches from `first` to `last`, or is only `first`."""
        return Element(tag, self.source, first.start, (last or first).end)

    def new_object(
        self, tag: str, keyword: Token, id: Token, last: Located | None = None
    ) -> Element:
        """Returns the element for a statement that begins with a keyword and an id."""
        element = self.new_element(tag, keyword, last or id)
        element.attributes["id"] = id.value()
        return element

    def new_reference(self, tag: str, token: Token, group: str | int = 0) -> Element:
        """Returns an element that has only an id, which is a token or a group of its pattern."""
        element = self.new_element(tag, token)
        element.attributes["id"] = token.value(group)
        return element

    def role_value(self, option: Token) -> Value:
        """Returns the value of `role=ROLE` as the shell stores it."""
        value = option.assigned_value()
        return value.with_text(self.dialect.role(value.text))

    def attribute_name(self, written: str, at: Located) -> str:
        """Returns the name of an attribute that comes from the text. The shell crashes on a name that is
        not valid in XML."""
        if not _ATTRIBUTE_NAME.fullmatch(written):
            self.crash(f"'{written}' is not a valid attribute name", at)
        return written.removeprefix("{}")

    def word_at(self, part: Located) -> CrmWord:
        """Returns the word in which a part of the statement starts."""
        words = self.statement.words
        return words[bisect_right(words, part.start, key=lambda word: word.start) - 1]

    def fail(self, message: str, at: Located, form: str = "", suggestion: str = "") -> NoReturn:
        """Raises StatementError for a syntax error. `form` shows the valid syntax."""
        span = Span(self.source, at.start, at.end)
        raise StatementError(
            ConfigRefusal(RefusalStage.SYNTAX, message, span, form, suggestion=suggestion)
        )

    def fail_unexpected(self, text: str, at: Located, form: str = "") -> NoReturn:
        """Raises StatementError for a word after the complete statement."""
        source, start, _ = original_span(Span(self.source, at.start, at.end))
        if text == "commit" and re.search(rb"\\\r?\n[ \t]*\Z", source.data[:start][-80:]):
            self.fail("unexpected 'commit': the line above ends with a backslash", at)
        self.fail(f"unexpected '{text}'" if text else "unexpected empty word", at, form)

    def fail_instead_of(self, what: str, text: str, at: Located, form: str = "") -> NoReturn:
        """Raises StatementError for a word that is not the expected `what`."""
        self.fail(f"'{text}' is not {what}" if text else f"empty word instead of {what}", at, form)

    def fail_unknown(
        self, message: str, text: str, known: tuple[str, ...], at: Located, part: str = ""
    ) -> NoReturn:
        """Raises StatementError because `text` is not one of the `known` words, and suggests one.

        If `text` is only a part of the word, `part` has it with its colon or equals sign."""
        near = suggest(text, known) or ""
        span = Span(self.source, at.start, at.end)
        form = "" if near else " | ".join(known)
        refusal = ConfigRefusal(
            RefusalStage.SYNTAX, message, span, form, suggestion=near, misspelt_part=part
        )
        raise StatementError(refusal)

    def crash(self, message: str, at: Located, form: str = "") -> NoReturn:
        """Raises StatementError for a word on which the shell crashes."""
        span = Span(self.source, at.start, at.end)
        raise StatementError(ConfigRefusal(RefusalStage.CRASH, message, span, form))


def add_children(parent: Element, children: Iterable[Element]) -> Element:
    """Appends children to an element, extends it to their end, and returns it."""
    for child in children:
        parent.children.append(child)
        parent.end = child.end
    return parent


def add_description(element: Element, description: Token | None) -> None:
    if description:
        element.attributes["description"] = description.assigned_value()
        element.end = description.end


def id_value(token: Token) -> Value:
    """Returns the id in `$id=ID` or `ID:`."""
    return token.assigned_value() if token.type == "DOLLAR_ID" else token.value("value")


def canonical_spelling(text: str, known: tuple[str, ...]) -> str | None:
    """Returns the known word that equals `text` when case is ignored, or None."""
    lower = text.lower()
    return next((word for word in known if word.lower() == lower), None)
