"""Builds the corosync.conf that pcs commands would leave behind. Nothing is run.

The conditions of pcs itself are not checked. For example, `pcs quorum update` needs a stopped cluster.
"""

from __future__ import annotations

from hadoctor.collect.inputs.notations import PCS
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.catalogue import find_handler
from hadoctor.model.pcs.commands import corosync
from hadoctor.model.pcs.corosync_conf import CorosyncConf
from hadoctor.model.pcs.load import load
from hadoctor.model.refusal import RefusalTopic
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import DerivedSource, added_piece, copied_piece, original_span
from hadoctor.syntax.pcs import parse_commands


def pcs_script(subject: Subject) -> PacemakerFile | None:
    """Returns the subject's file if it consists of pcs commands."""
    file = subject.facts.get(PacemakerFile) if subject.scope == PACEMAKER else None
    return file if isinstance(file, PacemakerFile) and file.notation == PCS else None


def affected_programs(subject: Subject) -> set[str]:
    """Returns the programs whose configuration the pcs commands change; empty for any other input."""
    script = pcs_script(subject)
    if not script:
        return set()
    affected = set()
    for command in parse_commands(script.source):
        try:
            dispatch = find_handler(command) if command.program.text == "pcs" else None
        except NotUnderstoodError:
            affected.add(PACEMAKER)
            continue
        if dispatch:
            handler = dispatch[0]
            # The module `corosync` has the handlers that edit corosync.conf.
            edits_conf = handler.__module__ == corosync.__name__
            affected.add(COROSYNC if edits_conf else PACEMAKER)
            if handler in (corosync.enable_sbd, corosync.disable_sbd):
                affected.add(PACEMAKER)
    return affected


def apply_script(script: PacemakerFile, file: Corosync) -> tuple[Source, tuple[str, ...]]:
    """Returns the text of corosync.conf after the commands, and why some of them were left out.

    The sections that pcs commands do not edit are copied from `file`, and have no position in the
    script."""
    start = CorosyncConf.of(file, Span(script.source, 0, 0))
    loaded = load(script.source, script.targets, start)
    text = loaded.corosync_confs[-1].text()
    data = file.source.data
    other_sections = (
        added_piece(f"\n{data[section.start : section.close_end].decode('latin-1')}\n", 0)
        for path in sorted(file.schema.sections - {"totem", "nodelist", "quorum"})
        if "." not in path
        for section in file.sections(path)
    )
    complete = DerivedSource(text, (copied_piece(text, 0, len(text.data)), *other_sections))
    left_out = (
        *((skipped.at, skipped.why) for skipped in loaded.not_understood),
        *(
            (error.at, error.text)
            for error in loaded.refusals
            if error.topic is RefusalTopic.SYNTAX
        ),
    )
    return complete, tuple(f"line {original_span(at).line}: {why}" for at, why in left_out)
