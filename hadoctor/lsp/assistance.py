"""Hovers and completions."""

from __future__ import annotations

from hadoctor.engine import page
from hadoctor.engine.registry import rule_of
from hadoctor.inputs.embedded import container, has_markup
from hadoctor.inputs.language import CIB, CONF, CRM, too_large
from hadoctor.lsp.cursor import cib, corosync, crm, pcs
from hadoctor.lsp.cursor.slot import Slot
from hadoctor.lsp.diagnostics import Diagnostic, setup_of
from hadoctor.lsp.document import Document
from hadoctor.lsp.rpc import Json

_FINDERS = {CONF: corosync.slot_at, CRM: crm.slot_at, CIB: cib.slot_at}


def hover(
    document: Document, offset: int, found: list[Diagnostic], *, markdown: bool
) -> Json | None:
    """The page of the word at an offset, and what the rules that report it have to say."""
    parts = []
    slot = _slot(document, offset)
    if slot and slot.page:
        text = slot.page.rstrip()
        parts.append(f"```text\n{text}\n```" if markdown else text)
    codes = {one.reported.code for one in found if one.reported and one.start <= offset <= one.end}
    for rule in filter(None, map(rule_of, sorted(codes))):
        title, lead, sections = page.parse(rule.page)
        parts += [f"**{title}**" if markdown else title, lead, sections.get("Why", "")]
    if not parts:
        return None
    kind = "markdown" if markdown else "plaintext"
    return {"contents": {"kind": kind, "value": "\n\n".join(parts)}}


def completions(document: Document, offset: int) -> list[Json]:
    """Everything that can stand at an offset. The editor filters it by what was typed."""
    slot = _slot(document, offset)
    if slot is None:
        return []
    replaced = document.range(slot.start, slot.end)
    rest = document.data[slot.end : document.line_start(document.line_of(slot.end) + 1)]
    separated = rest.lstrip().startswith((b":", b"=", b"{"))
    return [
        {
            "label": choice.word,
            "kind": choice.kind,
            "detail": choice.detail,
            "sortText": f"{number:05}",
            "textEdit": {
                "range": replaced,
                "newText": choice.word + ("" if separated else choice.separator),
            },
        }
        for number, choice in enumerate(slot.choices)
    ]


def _slot(document: Document, offset: int) -> Slot | None:
    language, source = document.language, document.source
    if not language or too_large(language, document.data):
        return None
    setup, _ = setup_of(document)
    # A script or document may have pcs commands after another kind of configuration.
    slot = pcs.slot_at(source, offset, setup.targets) if container(source) else None
    if slot or language not in _FINDERS or has_markup(source):
        return slot
    return _FINDERS[language](source, offset, setup.targets)
