"""Reads a statement of crm text into a CIB element, like the parser of the crm shell ("the shell").

This module chooses the reader for a statement's keyword, and reads `xml` statements.

* `cursor` steps through the words of a statement, and reads name-value pairs.
* `resources` reads primitives, groups, clones and bundles.
* `constraints` reads constraints and the `monitor` statement.
* `rules` reads rules and scores.
* `cluster` reads nodes, properties, tags, fencing levels, alerts and ACLs."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple, NoReturn

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.crm.reading.cluster import (
    read_acl_group,
    read_acl_target,
    read_alert,
    read_defaults,
    read_node,
    read_properties,
    read_role,
    read_tag,
    read_topology,
    read_user,
)
from hadoctor.model.crm.reading.constraints import (
    read_colocation,
    read_location,
    read_monitor,
    read_order,
    read_ticket,
)
from hadoctor.model.crm.reading.cursor import TERMINATORS, Cursor, StatementError, normalise_typed
from hadoctor.model.crm.reading.resources import (
    read_bundle,
    read_clone,
    read_group,
    read_master,
    read_primitive,
    read_template,
)
from hadoctor.model.crm.session import COMMANDS
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.crm import CrmScript, Statement
from hadoctor.syntax.element import Element

# `xml <element ...>`: a part of the CIB, written as XML.

XML_STATEMENT_TAGS = tuple(tag for tag in KINDS if tag != "op")


def read_xml(cursor: Cursor) -> Element:
    from hadoctor.syntax.xml import parse_text

    statement = cursor.statement
    # `raw` is the XML text of the statement, and `raw_offsets` maps positions in it to those in the file.
    document = parse_text(statement.raw or "", cursor.source, statement.raw_offsets())
    for problem in document.problems:
        if problem.fatal:
            raise StatementError(ConfigRefusal(RefusalStage.SYNTAX, problem.message, problem.at))
    root = document.root
    if root is None:
        cursor.fail("no element", "xml <ELEMENT .../>", cursor.count - 1)
    if root.tag not in XML_STATEMENT_TAGS or root.get("xmlns"):
        near = suggest(root.tag, XML_STATEMENT_TAGS) or ""
        message = f"<{root.tag}> is not allowed in an xml statement"
        raise StatementError(
            ConfigRefusal(RefusalStage.SYNTAX, message, root.span, suggestion=near)
        )
    if not root.children and root.tag in ("rsc_defaults", "op_defaults"):
        message = f"the crm shell crashes on <{root.tag}> without a list"
        raise StatementError(
            ConfigRefusal(RefusalStage.CRASH, message, root.span, "<meta_attributes ...>")
        )
    _check_prefixes(root)
    cursor.at = cursor.count
    return root


def _check_prefixes(root: Element) -> None:
    """Raises StatementError for a name with a colon whose prefix is not a declared namespace. A CIB
    normally declares none."""
    declared = {"xml", "xmlns"}
    for element in root.walk():
        # The attribute `xmlns:PREFIX` declares a prefix.
        declared |= {name[6:] for name in element.attributes if name.startswith("xmlns:")}
        for name in (element.tag, *element.attributes):
            prefix, colon, local_name = name.partition(":")
            if colon and (prefix not in declared or not local_name or ":" in local_name):
                at = element.span if name == element.tag else element.place(name)
                message = f"undeclared prefix in '{name}'"
                raise StatementError(ConfigRefusal(RefusalStage.SYNTAX, message, at))


# Reads any statement. Each statement is read on its own: the members of a group or clone are only named,
# missing ids are not generated, and `$id-ref` is not resolved. hadoctor/model/crm/load.py does all that.


class _StatementSyntax(NamedTuple):
    """The reader for one kind of statement. `form` is the syntax that error messages show."""

    read: Callable[[Cursor], Element]
    least: int
    """Minimum number of words after the keyword."""
    form: str


_PRIMITIVE_FORM = "ID [CLASS:[PROVIDER:]]TYPE [params ...] [meta ...] [op ...]"
_MASTER = _StatementSyntax(read_master, 2, "ID RSC [meta ...]")
_COLOCATION = _StatementSyntax(read_colocation, 2, "ID SCORE: RSC[:ROLE] RSC[:ROLE]")
_DEFAULTS = _StatementSyntax(read_defaults, 1, "[ID:] NAME=VALUE ...")
_TOPOLOGY = _StatementSyntax(read_topology, 0, "[NODE:] DEVICE ...")
_SYNTAX_BY_KEYWORD = {
    "node": _StatementSyntax(read_node, 1, "UNAME[:TYPE] [attributes ...]"),
    "primitive": _StatementSyntax(read_primitive, 2, _PRIMITIVE_FORM),
    "rsc_template": _StatementSyntax(read_template, 2, _PRIMITIVE_FORM),
    "group": _StatementSyntax(read_group, 2, "ID RSC ... [meta ...]"),
    "clone": _StatementSyntax(read_clone, 2, "ID RSC [meta ...]"),
    "ms": _MASTER,
    "master": _MASTER,
    "bundle": _StatementSyntax(read_bundle, 2, "ID docker image=IMAGE ... [primitive RSC]"),
    "location": _StatementSyntax(read_location, 2, "ID RSC SCORE: NODE | ID RSC rule ..."),
    "colocation": _COLOCATION,
    "collocation": _COLOCATION,
    "order": _StatementSyntax(read_order, 2, "ID [KIND:] RSC[:ACTION] RSC[:ACTION]"),
    "rsc_ticket": _StatementSyntax(read_ticket, 2, "ID TICKET: RSC[:ROLE] [loss-policy=POLICY]"),
    "monitor": _StatementSyntax(read_monitor, 2, "RSC[:ROLE] INTERVAL[:TIMEOUT]"),
    "property": _StatementSyntax(read_properties, 1, "[ID:] NAME=VALUE ..."),
    "rsc_defaults": _DEFAULTS,
    "op_defaults": _DEFAULTS,
    "fencing_topology": _TOPOLOGY,
    "fencing-topology": _TOPOLOGY,
    "tag": _StatementSyntax(read_tag, 2, "ID: RSC ..."),
    "user": _StatementSyntax(read_user, 2, "ID role:ROLE ..."),
    "role": _StatementSyntax(read_role, 2, "ID (read|write|deny) SPECIFICATION ..."),
    "acl_target": _StatementSyntax(read_acl_target, 2, "USER ROLE ..."),
    "acl_group": _StatementSyntax(read_acl_group, 2, "GROUP ROLE ..."),
    "alert": _StatementSyntax(read_alert, 2, "ID PATH to RECIPIENT"),
    "xml": _StatementSyntax(read_xml, 1, "<ELEMENT ...>...</ELEMENT>"),
}
KEYWORDS = tuple(_SYNTAX_BY_KEYWORD)
_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f]")


def read_statement(statement: Statement, dialect: Dialect) -> Element | ConfigRefusal:
    """Returns the element of one statement, or the reason why the shell rejects the statement."""
    # `fault` is an error that stops the shell before it recognises the statement: a message and a place.
    if statement.fault:
        return ConfigRefusal(RefusalStage.CRASH, *statement.fault)
    # In a session, that is typed or scripted input, the shell also accepts abbreviated keywords.
    if dialect.session:
        statement = normalise_typed(statement, KEYWORDS)
    cursor = Cursor(statement, dialect)
    try:
        element = _read_words(cursor)
    except StatementError as error:
        return error.refusal
    return _attach_comments(statement, element)


def script_errors(script: CrmScript) -> tuple[ConfigRefusal, ...]:
    """Returns the errors that concern the text as a whole rather than one statement."""
    return tuple(ConfigRefusal(RefusalStage.CRASH, *problem) for problem in script.problems)


def _read_words(cursor: Cursor) -> Element:
    keyword = cursor.texts[0].lower()
    syntax = _SYNTAX_BY_KEYWORD.get(keyword)
    dialect = cursor.dialect
    if dialect.session and dialect.is_crmsh_5_or_later and keyword in ("ms", "master"):
        cursor.fail(f"crmsh 5 has no command '{keyword}'", "clone ID RSC meta promotable=true", 0)
    if syntax is None:
        reject_keyword(cursor, KEYWORDS)
    if cursor.count <= syntax.least:
        message = f"incomplete {keyword} statement"
        cursor.fail(message, f"{keyword} {syntax.form}", cursor.count - 1)
    cursor.at = 1
    element = syntax.read(cursor)
    if cursor.has_more:
        word = cursor.text
        cursor.fail(f"unexpected '{word}'" if word else "unexpected empty word")
    end = cursor.words[-1].end
    element.end = max(element.end, end)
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


# A first word that the shell does not know, and what the author may have meant.

_INNER_KEYWORDS = TERMINATORS | {"to", "select", "docker", "podman", "network", "storage"}
"""Keywords that occur only inside a statement."""
_LOG_LEVELS = frozenset({"warning:", "error:", "info:", "debug:", "notice:"})
"""The first words of log messages that may have been captured along with the output of `crm configure
show`."""
_COMMANDS = COMMANDS | {"configure", "crm"}


def reject_keyword(cursor: Cursor, keywords: tuple[str, ...]) -> NoReturn:
    """Raises StatementError for a statement with an unknown first word, naming the likely cause."""
    text = cursor.texts[0]
    lower = text.lower()
    if lower in _LOG_LEVELS:
        cursor.fail("message of the shell between the statements", "", 0)
    # The parser turns non-ASCII characters into character references, and 65279 is U+FEFF.
    if text.startswith("&#65279;"):
        cursor.fail("byte order mark before the first statement", "", 0)
    if lower in _COMMANDS:
        cursor.fail(f"'{text}' is a command of the crm shell, not a statement", "", 0)
    if lower in _INNER_KEYWORDS or "=" in text or text.endswith(":"):
        message = f"'{text}' is not a statement: the line above probably needs a '\\' at its end"
        cursor.fail(message, "", 0)
    cursor.fail(f"unknown statement '{text}'", number=0, suggestion=suggest(lower, keywords) or "")
