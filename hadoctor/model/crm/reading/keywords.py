"""The keywords that begin a statement, and the checks that the shell makes before it parses the rest."""

from __future__ import annotations

from typing import NamedTuple, NoReturn

from hadoctor.model.crm.reading.transformer import Transformer
from hadoctor.model.crm.session import COMMANDS
from hadoctor.spelling import suggest


class _Usage(NamedTuple):
    min_arguments: int
    form: str
    """The syntax after the keyword, as error messages show it."""


_PRIMITIVE = _Usage(2, "ID [CLASS:[PROVIDER:]]TYPE [params ...] [meta ...] [op ...]")
_CLONE = _Usage(2, "ID RSC [meta ...]")
_COLOCATION = _Usage(2, "ID SCORE: RSC[:ROLE] RSC[:ROLE]")
_OPTIONS = _Usage(1, "[ID:] NAME=VALUE ...")
_TOPOLOGY = _Usage(0, "[NODE:] DEVICE ...")
_USAGES = {
    "node": _Usage(1, "UNAME[:TYPE] [attributes ...]"),
    "primitive": _PRIMITIVE,
    "rsc_template": _PRIMITIVE,
    "group": _Usage(2, "ID RSC ... [meta ...]"),
    "clone": _CLONE,
    "ms": _CLONE,
    "master": _CLONE,
    "bundle": _Usage(2, "ID docker image=IMAGE ... [primitive RSC]"),
    "location": _Usage(2, "ID RSC SCORE: NODE | ID RSC rule ..."),
    "colocation": _COLOCATION,
    "collocation": _COLOCATION,
    "order": _Usage(2, "ID [KIND:] RSC[:ACTION] RSC[:ACTION]"),
    "rsc_ticket": _Usage(2, "ID TICKET: RSC[:ROLE] [loss-policy=POLICY]"),
    "monitor": _Usage(2, "RSC[:ROLE] INTERVAL[:TIMEOUT]"),
    "property": _OPTIONS,
    "rsc_defaults": _OPTIONS,
    "op_defaults": _OPTIONS,
    "fencing_topology": _TOPOLOGY,
    "fencing-topology": _TOPOLOGY,
    "tag": _Usage(2, "ID: RSC ..."),
    "user": _Usage(2, "ID role:ROLE ..."),
    "role": _Usage(2, "ID (read|write|deny) SPECIFICATION ..."),
    "acl_target": _Usage(2, "USER ROLE ..."),
    "acl_group": _Usage(2, "GROUP ROLE ..."),
    "alert": _Usage(2, "ID PATH to RECIPIENT"),
    "xml": _Usage(1, "<ELEMENT ...>...</ELEMENT>"),
}
KEYWORDS = tuple(_USAGES)

INNER_KEYWORDS = frozenset(
    (
        *("params", "meta", "utilization", "operations", "op", "op_params", "op_meta", "rule"),
        *("attributes", "to", "select", "docker", "podman", "network", "storage"),
    )
)
"""Keywords that occur only inside a statement."""
_LOG_LEVELS = frozenset({"warning:", "error:", "info:", "debug:", "notice:"})
"""The first words of log messages that may have been captured along with the output of `crm configure
show`."""
_COMMANDS = COMMANDS | {"configure", "crm"}


def check_keyword(transformer: Transformer) -> None:
    """Raises StatementError unless the statement has a known keyword, and enough words after it."""
    keyword, dialect, words = transformer.keyword, transformer.dialect, transformer.statement.words
    if dialect.session and dialect.is_crmsh_5_or_later and keyword in ("ms", "master"):
        message = f"crmsh 5 has no command '{keyword}'"
        transformer.fail(message, words[0], "clone ID RSC meta promotable=true")
    usage = _USAGES.get(keyword) or _reject_keyword(transformer)
    if len(words) <= usage.min_arguments:
        transformer.fail(f"incomplete {keyword} statement", words[-1], statement_form(keyword))


def _reject_keyword(transformer: Transformer) -> NoReturn:
    """Raises StatementError for a statement with an unknown first word, naming the likely cause."""
    word = transformer.statement.words[0]
    text, lower = word.text, transformer.keyword
    if lower in _LOG_LEVELS:
        transformer.fail("message of the shell between the statements", word)
    # Words have character references in place of non-ASCII characters, and 65279 is U+FEFF.
    if text.startswith("&#65279;"):
        transformer.fail("byte order mark before the first statement", word)
    if lower in _COMMANDS:
        transformer.fail(f"'{text}' is a command of the crm shell, not a statement", word)
    if lower in INNER_KEYWORDS or "=" in text or text.endswith(":"):
        message = f"'{text}' is not a statement: the line above probably needs a '\\' at its end"
        transformer.fail(message, word)
    transformer.fail(f"unknown statement '{text}'", word, suggestion=suggest(lower, KEYWORDS) or "")


def statement_form(keyword: str) -> str:
    """Returns the syntax of a statement, as error messages show it."""
    return f"{keyword} {_USAGES[keyword].form}"
