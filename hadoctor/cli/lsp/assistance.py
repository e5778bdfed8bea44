"""Answers an editor's requests for hovers and completions."""

from __future__ import annotations

from hadoctor.cli.lsp.cib_slots import cib_slot_at
from hadoctor.cli.lsp.corosync_slots import corosync_slot_at
from hadoctor.cli.lsp.crm_slots import crm_slot_at
from hadoctor.cli.lsp.cursor import Slot
from hadoctor.cli.lsp.diagnostics import Diagnostic, setup_of
from hadoctor.cli.lsp.document import OpenDocument
from hadoctor.cli.lsp.pcs_slots import pcs_slot_at
from hadoctor.cli.lsp.protocol import Json
from hadoctor.collect.inputs.embedded import container_kind, has_markup
from hadoctor.collect.inputs.notations import CIB, CONF, CRM
from hadoctor.collect.inputs.size_limits import too_large
from hadoctor.engine.registry import rule_of
from hadoctor.engine.rule_page import parse_page

_SLOT_FINDERS = {CONF: corosync_slot_at, CRM: crm_slot_at, CIB: cib_slot_at}


def hover(
    open_document: OpenDocument, offset: int, diagnostics: list[Diagnostic], *, markdown: bool
) -> Json | None:
    """Returns the documentation of the word at an offset, and the explanations of the rules that report
    it."""
    parts = []
    slot = _slot_at(open_document, offset)
    if slot and slot.page:
        text = slot.page.rstrip()
        parts.append(f"```text\n{text}\n```" if markdown else text)
    codes = {
        entry.reported.code
        for entry in diagnostics
        if entry.reported and entry.start <= offset <= entry.end
    }
    for rule in filter(None, map(rule_of, sorted(codes))):
        title, summary, sections = parse_page(rule.page)
        parts += [f"**{title}**" if markdown else title, summary, sections.get("Why", "")]
    if not parts:
        return None
    kind = "markdown" if markdown else "plaintext"
    return {"contents": {"kind": kind, "value": "\n\n".join(parts)}}


def completions(open_document: OpenDocument, offset: int) -> list[Json]:
    """Returns everything that is valid at an offset. The editor filters it by what was typed."""
    slot = _slot_at(open_document, offset)
    if slot is None:
        return []
    replaced = open_document.range(slot.start, slot.end)
    rest_of_line = open_document.data[
        slot.end : open_document.line_start(open_document.line_of(slot.end) + 1)
    ]
    has_separator = rest_of_line.lstrip().startswith((b":", b"=", b"{"))
    return [
        {
            "label": choice.word,
            "kind": choice.kind,
            "detail": choice.detail,
            # Editors sort by this text, so the padded number keeps the order of the choices.
            "sortText": f"{number:05}",
            "textEdit": {
                "range": replaced,
                "newText": choice.word + ("" if has_separator else choice.separator),
            },
        }
        for number, choice in enumerate(slot.choices)
    ]


def _slot_at(open_document: OpenDocument, offset: int) -> Slot | None:
    language, source = open_document.language, open_document.source
    if not language or too_large(language, open_document.data):
        return None
    setup, _ = setup_of(open_document)
    # `container_kind` recognises scripts, documents and playbooks. They may have pcs commands even if their
    # language, which is that of their first configuration, is another one.
    slot = pcs_slot_at(source, offset, setup.targets) if container_kind(source) else None
    if slot or language not in _SLOT_FINDERS or has_markup(source):
        return slot
    return _SLOT_FINDERS[language](source, offset, setup.targets)
