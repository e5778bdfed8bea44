"""Reads a statement of crm text into a CIB element, like the parser of the crm shell ("the shell").

Lark parses the statement with `grammars/crm.lark`, and a transformer makes the element from the tree. Each
statement is read on its own: the members of a group or clone are only named, missing ids are not generated,
and `$id-ref` is not resolved. `hadoctor.model.crm.load` does all that.

* `typed` normalises a statement of a session, and `keywords` checks its first word.
* `transformer` is the base of the transformer. Its methods for the rules of the grammar are in
  `resources`, `operations`, `bundles`, `attribute_lists`, `rules`, `constraints`, `resource_sets`,
  `cluster`, `fencing`, `alerts`, `acls` and `xml`.
* `scores` reads the scores of rules and constraints.
* `syntax_errors` explains a statement that does not follow the grammar."""

from __future__ import annotations

import re

from hadoctor.model.crm.deciding_words import with_deciding_words
from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.reading.acls import Acls
from hadoctor.model.crm.reading.alerts import Alerts
from hadoctor.model.crm.reading.bundles import Bundles
from hadoctor.model.crm.reading.cluster import Cluster
from hadoctor.model.crm.reading.constraints import Constraints
from hadoctor.model.crm.reading.fencing import Fencing
from hadoctor.model.crm.reading.keywords import KEYWORDS, check_keyword
from hadoctor.model.crm.reading.operations import Operations
from hadoctor.model.crm.reading.resources import Resources
from hadoctor.model.crm.reading.rules import Rules
from hadoctor.model.crm.reading.syntax_errors import reject_mismatch
from hadoctor.model.crm.reading.transformer import StatementError
from hadoctor.model.crm.reading.typed import normalise_typed
from hadoctor.model.crm.reading.xml import Xml
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Span
from hadoctor.syntax.crm import CrmScript, Statement
from hadoctor.syntax.crm.parser import Mismatch, parse_words
from hadoctor.syntax.element import Element

__all__ = ["KEYWORDS", "read_statement", "script_errors"]

_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")


class CibTransformer(
    Resources, Operations, Bundles, Rules, Constraints, Cluster, Fencing, Alerts, Acls, Xml
):
    """The transformer for all rules of the grammar."""


def read_statement(statement: Statement, dialect: Dialect) -> Element | ConfigRefusal:
    """Returns the element of one statement, or the reason why the shell rejects the statement."""
    if statement.fault:
        return ConfigRefusal(RefusalStage.CRASH, *statement.fault)
    if dialect.session:
        statement = normalise_typed(statement, KEYWORDS)
    try:
        element = _parse_and_transform(statement, dialect)
    except StatementError as error:
        return error.refusal
    return _attach_comments(statement, element)


def script_errors(script: CrmScript) -> tuple[ConfigRefusal, ...]:
    """Returns the errors that concern the text as a whole rather than one statement."""
    return tuple(ConfigRefusal(RefusalStage.CRASH, *problem) for problem in script.problems)


def disabled_terminals(dialect: Dialect) -> frozenset[str]:
    """Returns the terminals of the grammar that a dialect does not have."""
    # Schemas before 2.0 have no `<acl_permission>`, and the shell then reads roles in their older form.
    disabled = {"LEGACY_ROLE" if dialect.schema_values.has_acl_permission else "ROLE"}
    if dialect.is_crmsh_5_or_later:
        disabled.add("MOON_FIELD")
    return frozenset(disabled)


def _parse_and_transform(statement: Statement, dialect: Dialect) -> Element:
    transformer = CibTransformer(statement, dialect)
    check_keyword(transformer)
    tree = parse_words(statement.words, disabled_terminals(dialect))
    if isinstance(tree, Mismatch):
        reject_mismatch(transformer, tree)
    try:
        element: Element = transformer.transform(tree)
    except StatementError as error:
        raise StatementError(with_deciding_words(error.refusal, statement)) from None
    element.end = max(element.end, statement.words[-1].end)
    return element


def _attach_comments(statement: Statement, root: Element) -> Element | ConfigRefusal:
    """Returns the element with the statement's comments attached, or an error if a value or comment
    contains characters that XML does not allow."""
    if _CONTROL_CHARACTER.search(statement.source.text, statement.start, statement.end):
        for element in root.walk():
            for name, value in element.attributes.items():
                if match := _CONTROL_CHARACTER.search(value.text):
                    message = f"control character 0x{ord(match[0]):02x}, which a CIB cannot contain"
                    return ConfigRefusal(RefusalStage.CRASH, message, element.place(name))
    comment_owner = root.children[0] if root.tag in ("rsc_defaults", "op_defaults") else root
    for comment in statement.comments:
        at = Span(statement.source, comment.start, comment.end)
        if "--" in comment.text or comment.text.endswith("-"):
            message = "the crm shell crashes on comments that contain '--' or end with '-'"
            return ConfigRefusal(
                RefusalStage.CRASH, message, at, "other characters, such as '# ====='"
            )
        if match := _CONTROL_CHARACTER.search(comment.text):
            message = f"control character 0x{ord(match[0]):02x} in a comment"
            return ConfigRefusal(RefusalStage.CRASH, message, at)
    if statement.comments:
        comment_owner.comments = [*statement.comments, *comment_owner.comments]
    return root
