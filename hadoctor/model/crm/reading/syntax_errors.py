"""Explains why a statement does not follow the grammar: the word, what was expected, and the valid form."""

from __future__ import annotations

from typing import NamedTuple, NoReturn

from hadoctor.model.crm.reading.acls import RIGHT_FORM
from hadoctor.model.crm.reading.bundles import BUNDLE_PRIMITIVE_FORM
from hadoctor.model.crm.reading.cluster import node_form
from hadoctor.model.crm.reading.keywords import INNER_KEYWORDS, statement_form
from hadoctor.model.crm.reading.resource_sets import simple_form_syntax
from hadoctor.model.crm.reading.resources import AGENT_FORM
from hadoctor.model.crm.reading.rules import RANGE_LIMITS, operator_form
from hadoctor.model.crm.reading.scores import parse_score
from hadoctor.model.crm.reading.transformer import Transformer
from hadoctor.spelling import suggest
from hadoctor.syntax.crm.parser import BRACKETS, END, Mismatch, Token
from hadoctor.syntax.crm.words import CrmWord

_DATE_OPERATIONS = ("in_range", "gt", "lt", "date_spec", "spec", "in")
_DATE_FIELDS = (
    *("hours", "monthdays", "weekdays", "yearsdays"),
    *("months", "weeks", "years", "weekyears"),
)
_OPERATOR_SYMBOLS = {
    "==": "eq",
    "=": "eq",
    "!=": "ne",
    "<": "lt",
    ">": "gt",
    "<=": "lte",
    ">=": "gte",
}
_WORDS_BY_TERMINAL = {
    "OPERATOR": ("lte", "gte", "lt", "gt", "eq", "ne"),
    "IN_RANGE": _DATE_OPERATIONS,
    "LOCATION_OPTION": ("rule",),
    "TO": ("attributes", "meta", "select"),
}
"""The keywords that a wrong word in the place of a terminal may be a misspelling of."""
_BRACES_FORM = "{ RSC [RSC ...] }"


class _Expectation(NamedTuple):
    what: str
    form: str = ""


_EXPECTATIONS = {
    "SET_MEMBER": _Expectation("a resource"),
    "RESOURCE_PATTERN": _Expectation("the name of a resource"),
    "RESOURCE": _Expectation("the name of a resource"),
    "ROLE_ID": _Expectation("the id of a role"),
    "RIGHT": _Expectation("a right", RIGHT_FORM),
    "TO": _Expectation(
        "a part of an alert", "attributes ... | meta ... | select ... | to RECIPIENT"
    ),
    END: _Expectation("the end"),
    "ID": _Expectation("an id"),
    "AGENT": _Expectation("an agent", AGENT_FORM),
    "OPERATION_NAME": _Expectation("the name of an operation"),
    "RESOURCE_AND_ROLE": _Expectation("a resource"),
    "INTERVAL_AND_TIMEOUT": _Expectation("a resource"),
    "CONSTRAINED_RESOURCE": _Expectation("a resource"),
    "BUNDLE_NAME": _Expectation("the primitive of the bundle", BUNDLE_PRIMITIVE_FORM),
    "NODE_ATTRIBUTE": _Expectation(
        "the name of a node attribute", "ATTRIBUTE OPERATOR VALUE | defined ATTRIBUTE | date ..."
    ),
    "OPERATOR": _Expectation("an operator"),
    "COMPARED_VALUE": _Expectation("a value"),
    "IN_RANGE": _Expectation("a date operation", " | ".join(_DATE_OPERATIONS)),
    "TIME": _Expectation("a time"),
    "SELECTED_ATTRIBUTE": _Expectation("the name of an attribute, or '}',"),
    "RBRACE": _Expectation("the closing '}'", "to { RECIPIENT ... }"),
    "RANGE_LIMIT": _Expectation("a date field", "start=TIME end=TIME"),
    "DATE_FIELD": _Expectation("a date field", "hours=RANGE"),
    "LOCATION_OPTION": _Expectation("a score with ':' or a rule", "SCORE: NODE | rule ..."),
    "SCORE": _Expectation("a score with ':'", "SCORE: RSC RSC"),
    "NODE": _Expectation("the name of a node"),
    "TICKET": _Expectation("a ticket with ':'", "TICKET: RSC"),
    "NODE_AND_TYPE": _Expectation("the name of a node"),
    "TAG_ID": _Expectation("the id of a tag"),
    "PATH": _Expectation("the path of the agent"),
    "RECIPIENT": _Expectation("a recipient", "to RECIPIENT"),
    "ID_OR_REF": _Expectation("'$id=' or '$id-ref='", "operations $id=ID | operations $id-ref=ID"),
}
"""What an error says about an expected terminal. Of those that the parser could accept, it names the first
in this table. So a statement that could end asks for a terminal above END, and otherwise for nothing."""


def reject_mismatch(transformer: Transformer, mismatch: Mismatch) -> NoReturn:
    """Raises StatementError for the first error of a statement that does not follow the grammar."""
    terminal = next(name for name in _EXPECTATIONS if name in mismatch.expected)
    # The shell stops at the first error, which may be a bad value before the mismatch.
    for part in mismatch.parts_before(terminal):
        transformer.transform(part)
    if terminal == "SET_MEMBER":
        _reject_resource_sets(transformer, mismatch)
    what, form = _EXPECTATIONS[terminal]
    if terminal == "OPERATOR":
        form = operator_form(transformer.dialect)
    elif terminal == "NODE_AND_TYPE":
        form = node_form(transformer.dialect)
    if mismatch.word is None:
        last = transformer.statement.words[-1]
        transformer.fail(f"{what} is missing after '{last.text}'", last, form)
    _reject_known_mistake(transformer, terminal, mismatch.word, mismatch.expected)
    if terminal == "OPERATOR":
        _reject_misspelt_test(transformer, mismatch)
    if near := suggest(mismatch.text, _WORDS_BY_TERMINAL.get(terminal, ())):
        transformer.fail(f"'{mismatch.text}' is not {what}", mismatch.word, suggestion=near)
    transformer.fail_instead_of(what, mismatch.text, mismatch.word, form)


def _reject_known_mistake(
    transformer: Transformer, terminal: str, word: CrmWord, expected: frozenset[str]
) -> None:
    """Raises StatementError if there is more to say about a word than that it is not the terminal."""
    text, fail = word.text, transformer.fail
    if terminal == END and (near := _similar_keyword(text, expected)):
        fail(f"unexpected '{text}'", word, suggestion=near)
    elif terminal == END:
        transformer.fail_unexpected(text, word, _form_instead_of(transformer, text))
    elif terminal == "AGENT" and text:
        fault = "has more than three parts" if text.count(":") > 2 else "has no type"
        fail(f"the agent '{text}' {fault}", word, AGENT_FORM)
    elif terminal in ("RESOURCE_AND_ROLE", "INTERVAL_AND_TIMEOUT", "CONSTRAINED_RESOURCE") and text:
        fail(f"'{text}' has more than one ':'", word)
    elif terminal == "RESOURCE_PATTERN" and text.startswith("/"):
        fail(f"the pattern '{text}' does not end with '/'", word, '"/A PATTERN/"')
    elif terminal == "OPERATOR" and text in _OPERATOR_SYMBOLS:
        fail(f"unknown operator '{text}'", word, suggestion=_OPERATOR_SYMBOLS[text])
    elif terminal == "COMPARED_VALUE":
        message = f"invalid value '{text}' in a rule: it is empty or has spaces or braces"
        transformer.crash(message, word, "VALUE | literal{VALUE} | param{NAME} | meta{NAME}")
    elif terminal == "IN_RANGE" and text.lower() in _DATE_OPERATIONS:
        fail(f"'{text}' must be in lower case", word)
    elif terminal in ("RANGE_LIMIT", "DATE_FIELD"):
        _reject_unknown_date_field(transformer, word, expected)
    elif terminal in ("SCORE", "LOCATION_OPTION"):
        _reject_misplaced_colon(transformer, word)


def _reject_misspelt_test(transformer: Transformer, mismatch: Mismatch) -> None:
    """Raises StatementError if a rule lacks an operator because a keyword has passed for an attribute."""
    attribute = mismatch.accepted[-1]
    is_date_operation = mismatch.text in _DATE_OPERATIONS
    if near := suggest(
        attribute.text, ("date",) if is_date_operation else ("defined", "not_defined")
    ):
        transformer.fail(f"unknown word '{attribute.text}' in a rule", attribute, suggestion=near)


def _form_instead_of(transformer: Transformer, text: str) -> str:
    """Returns what was probably meant by a word that follows a complete statement."""
    if text.startswith("="):
        return "NAME=VALUE, without spaces"
    return statement_form(transformer.keyword)


def _similar_keyword(text: str, expected: frozenset[str]) -> str | None:
    """Returns the expected keyword of which a word is a misspelling, if any."""
    # Lark calls the terminal of a keyword by that word, in upper case.
    keywords = sorted(word for word in (*INNER_KEYWORDS, "and", "or") if word.upper() in expected)
    return suggest(text, keywords)


def _reject_unknown_date_field(
    transformer: Transformer, word: CrmWord, expected: frozenset[str]
) -> None:
    known: tuple[str, ...] = _DATE_FIELDS
    if "RANGE_LIMIT" in expected:
        known = (*RANGE_LIMITS, *known)
    if "MOON_FIELD" in expected:
        known = (*known, "moon")
    name, equals, _ = word.text.partition("=")
    if equals and name not in known:
        transformer.fail_unknown(f"unknown date field '{name}'", name, known, word)


def _reject_misplaced_colon(transformer: Transformer, word: CrmWord) -> None:
    """Raises StatementError for a score whose colon is missing, or has a space on the wrong side."""
    text = word.text
    following = next(
        (other for other in transformer.statement.words if other.start > word.start), None
    )
    if following and following.text == ":":
        transformer.fail(f"space between '{text}' and ':'", word, f"{text}: ...")
    score, _, after = text.partition(":")
    if after and parse_score(score):
        transformer.fail(f"no space after the ':' in '{text}'", word, f"{score}: {after}")
    if parse_score(text):
        transformer.fail(f"no ':' after the score '{text}'", word, f"{text}: ...")
    first = transformer.statement.words[1].text
    if first.endswith(":") and parse_score(first[:-1]):
        message = f"'{text}' is not a score with ':', and '{first}' is read as the id"
        transformer.fail(message, word, statement_form(transformer.keyword))


def _reject_resource_sets(transformer: Transformer, mismatch: Mismatch) -> NoReturn:
    """Raises StatementError for an empty word, a misplaced bracket, or an early end of resource sets."""
    word, text, previous = mismatch.word, mismatch.text, mismatch.accepted[-1]
    if word and not text:
        transformer.crash("empty word in a resource set", word)
    opening, has_member = _current_set(mismatch)
    if word and text in BRACKETS and opening:
        transformer.fail(f"'{text}' inside '{opening.text}'", word)
    if word and text in BRACKETS.values():
        if not has_member:
            transformer.fail(f"empty set before '{text}'", word)
        if not opening:
            transformer.fail(f"unmatched '{text}'", word)
        transformer.fail(f"'{opening.text}' is closed by '{text}'", word, BRACKETS[opening.text])
    if opening:
        transformer.fail(f"unclosed '{opening.text}'", opening, BRACKETS[opening.text])
    if previous.type == "LBRACE":
        if word:
            transformer.fail("empty set of resources", word, _BRACES_FORM)
        transformer.fail("unclosed '{'", previous, _BRACES_FORM)
    message = f"a resource is missing after '{transformer.statement.words[-1].text}'"
    transformer.fail(message, previous, simple_form_syntax(transformer.keyword))


def _current_set(mismatch: Mismatch) -> tuple[Token | None, bool]:
    """Returns the bracket that is still open, and whether a member has followed the last bracket."""
    has_member = False
    for token in reversed(mismatch.accepted):
        if token.type in ("LPAR", "LSQB"):
            return token, has_member
        if token.type in ("RPAR", "RSQB"):
            break
        has_member = has_member or token.type == "SET_MEMBER"
    return None, has_member
