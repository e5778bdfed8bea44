"""Turns a Pacemaker configuration into facts: crm text, CIB XML, pcs commands or the output of `pcs
config`."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import islice

from hadoctor.collect.inputs.embedded import container_kind, has_markup, is_script
from hadoctor.collect.inputs.notations import (
    CIB,
    CRM,
    NOTATIONS,
    PCS,
    PCS_CONFIG,
    has_template_tags,
    is_template,
)
from hadoctor.collect.inputs.partial_configs import as_fragment
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.collect.inputs.repeated_commands import refusals_of
from hadoctor.facts import Facts
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Input, Subject, allow_no_edit
from hadoctor.finding import Unchecked
from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.pacemaker.completeness import has_properties, is_numbered_step
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pacemaker.release_detection import targets_for_cib, targets_for_crm
from hadoctor.model.pcs.load import LoadedPcs
from hadoctor.model.pcs.load import load as load_pcs_commands
from hadoctor.model.pcs.output.paste import load as load_pcs_output
from hadoctor.model.refusal import MAX_REFUSALS, ConfigRefusal
from hadoctor.source import Source, TooLargeError
from hadoctor.syntax.derived import changes_only_words
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX, SuppressionComment
from hadoctor.target import Targets

ReadResult = tuple[PacemakerFile, Pacemaker | None, Iterable[SuppressionComment]]
"""What the reader of a notation returns: the text with its errors (`refusals`), the configuration if there is
one, and the `hadoctor:` comments. If the text is in another notation, the reader returns a message
instead."""


def pacemaker_subject(source: Source, kind: str, targets: Targets) -> Subject | Input:
    """Returns the facts of a text in the notation `kind`, or an Input with the reason why it cannot be
    read."""
    reader = _READERS[kind]
    try:
        result: ReadResult | str = reader(source, targets)
    except TooLargeError as error:
        return Input(source.name, kind, str(error), is_failure=True)
    if isinstance(result, str):
        return Input(source.name, "unknown", result)
    file, pacemaker, suppression_comments = result
    # Text that a program has printed is not edited at all. In commands for a shell, only words may change.
    is_commands = file.pasted_session_at or kind == PCS or source.data[:2] == b"#!"
    return Subject(
        Input(source.name, kind),
        Facts({PacemakerFile: file} | ({Pacemaker: pacemaker} if pacemaker else {})),
        scope=PACEMAKER,
        source=file.source,
        suppression_comments=tuple(suppression_comments),
        targets=file.targets,
        allows_edit=allow_no_edit
        if NOTATIONS[kind].is_program_output
        else changes_only_words
        if is_commands
        else None,
        parts=tuple(_corosync_subjects(file)),
    )


def _corosync_subjects(file: PacemakerFile) -> Iterator[Subject]:
    """Yields the corosync.conf files that the pcs commands of `file` would write or change."""
    for source, corosync_2 in file.written_confs:
        from hadoctor.collect.inputs.corosync import written_by_pcs

        yield written_by_pcs(source, file.targets, corosync_2=corosync_2)
    if file.conf_excerpt is not None:
        from hadoctor.collect.inputs.corosync import changed_by_pcs

        yield changed_by_pcs(file.conf_excerpt, file.targets)


def from_crm(source: Source, targets: Targets) -> ReadResult:
    from hadoctor.model.crm.levels import misspelt_commands
    from hadoctor.model.crm.load import load

    targets = targets_for_crm(source.data, targets)
    loaded = load(source, targets, in_cluster=True)
    # In a guide or in notes, such a line may be prose: "crm resources are …".
    is_run = loaded.session_at and (
        is_script(source.file) or container_kind(source.file) == "playbook"
    )
    misspelt = islice(misspelt_commands(loaded.source), MAX_REFUSALS) if is_run else ()
    file = PacemakerFile(
        loaded.source,
        "crm",
        (*loaded.refusals, *misspelt),
        targets,
        accepted=loaded.accepted,
        pasted_session_at=loaded.session_at,
        is_commented_out=loaded.is_commented_out,
        statements_with_variables=loaded.statements_with_variables,
        is_batch_input=loaded.is_batch,
        undefined_names=loaded.undefined_names,
        unread_statements=loaded.unread_statements,
        not_understood=loaded.not_understood,
    )
    partial = _is_partial(loaded.configuration)
    has_nodes = any(nodes.children for nodes in loaded.configuration.all("nodes"))
    if partial and not has_nodes:
        file = as_fragment(file, loaded.configuration)
    pacemaker = Pacemaker(
        loaded.configuration,
        targets.pacemaker,
        notation="crm",
        # A session changes an existing cluster. It is complete only as input for `crm configure < FILE`
        # that also defines the nodes.
        is_partial=partial
        or (loaded.session_at is not None and not (loaded.is_batch and has_nodes)),
        is_fully_parsed=loaded.is_fully_parsed,
    )
    suppression_comments: list[SuppressionComment] = []
    if SUPPRESSION_PREFIX in loaded.source.data:
        for statement in loaded.script.statements:
            first = loaded.source.line_number(statement.start)
            last = loaded.source.line_number(max(statement.start, statement.end - 1))
            for comment in statement.comments:
                at = loaded.source.span(comment.start, comment.end)
                suppression_comments.append(
                    SuppressionComment(comment.text.lstrip("#").strip(), at, first, last)
                )
    return file, pacemaker, suppression_comments


def _is_partial(configuration: Element) -> bool:
    """Returns whether the text is probably only a part of a configuration: a complete one has cluster
    properties (Pacemaker writes some itself) and nodes or resources."""
    filled = {section.tag for section in configuration.children if section.children}
    return not has_properties(configuration) or not filled & {"nodes", "resources"}


def from_xml(source: Source, requested: Targets) -> ReadResult | str:
    from hadoctor.model.cib.load import load, schema_version_of_cib
    from hadoctor.model.cib.releases import is_translated_schema

    loaded = load(source, requested)
    targets = targets_for_cib(loaded.cib, loaded.configuration, requested)
    # The CIB can name its own release. If that has another schema, the CIB is validated again.
    if schema_version_of_cib(loaded.cib, targets) != schema_version_of_cib(loaded.cib, requested):
        del loaded  # Two trees of a large CIB would double the memory.
        loaded = load(source, targets)
    if loaded.non_cib_description:
        return loaded.non_cib_description
    file = PacemakerFile(
        source, "cib", loaded.refusals, targets, accepted=loaded.accepted, cib=loaded.cib
    )
    if loaded.early_end and _is_xml_template(source.file):
        file = _as_first_part(file, loaded.early_end)
    if loaded.fragment and loaded.configuration is not None:
        file = as_fragment(file, loaded.configuration)
    suppression_comments = (
        _cib_suppression_comments(loaded.root)
        if SUPPRESSION_PREFIX in source.data and loaded.root
        else ()
    )
    if loaded.configuration is None:
        return file, None, suppression_comments
    pacemaker = Pacemaker(
        loaded.configuration,
        targets.pacemaker,
        notation="cib",
        is_partial=not loaded.complete or _is_partial(loaded.configuration),
        is_fully_parsed=loaded.complete,
        has_legacy_schema=loaded.cib is not None
        and is_translated_schema(loaded.cib.get("validate-with")),
    )
    return file, pacemaker, suppression_comments


def _is_xml_template(file: Source) -> bool:
    if has_markup(file) or is_script(file):
        return False
    return is_template(file.name) or has_template_tags(file.name, CIB, file.data)


def _as_first_part(file: PacemakerFile, early_end: ConfigRefusal) -> PacemakerFile:
    """Returns a template with its missing end as not checked, as another template may have that."""
    return file._replace(
        refusals=tuple(refusal for refusal in file.refusals if refusal != early_end),
        not_understood=(Unchecked(f"{early_end.message}; another file may have it", early_end.at),),
    )


MAX_SUPPRESSED_LINES = 5000
"""An XML comment applies to at most this many lines."""


def _cib_suppression_comments(root: Element) -> Iterator[SuppressionComment]:
    for element in root.walk():
        for comment in element.comments:
            if (
                comment.next_child_index < len(element.children)
                and SUPPRESSION_PREFIX.decode() in comment.text
            ):
                target = element.children[comment.next_child_index]
                source = element.source
                first = source.line_number(target.start)
                last = min(
                    source.line_number(max(target.start, target.end - 1)),
                    first + MAX_SUPPRESSED_LINES,
                )
                at = source.span(comment.start, comment.end)
                yield SuppressionComment(comment.text.strip(), at, first, last)


_OTHER_LINE = rb"(?m)(?<!\\\n)(?<!\\\r\n)^[ \t]*(?:#[ \t]*pcs\s|(?!pcs\s)[^#\s])"
"""A line that is not a plain pcs command. A prompt can look like a comment."""


def from_commands(source: Source, targets: Targets) -> ReadResult:
    loaded = load_pcs_commands(source, targets)
    refusals = (*loaded.refusals, *refusals_of(loaded.repeats, source.file))
    file = PacemakerFile(
        source,
        PCS,
        refusals,
        loaded.targets,
        accepted=not any(refusal.rejects_configuration for refusal in refusals),
        not_understood=loaded.not_understood,
        written_confs=tuple((conf.text(), conf.corosync_2) for conf in loaded.corosync_confs),
        conf_excerpt=loaded.corosync_excerpt.text() if loaded.corosync_excerpt else None,
        unchecked=loaded.unchecked,
        overruled_pcs=loaded.overruled_pcs,
        old_forms=loaded.old_forms,
        undone_commands=loaded.overwritten_commands,
        unread_statements=loaded.unread_commands,
    )
    complete = _is_whole(source.file, loaded)
    if not complete or not loaded.is_fully_parsed:
        file = as_fragment(file, loaded.configuration)
    file = file._replace(undefined_names=(*file.undefined_names, *loaded.undefined_names))
    pacemaker = Pacemaker(
        loaded.configuration,
        loaded.targets.pacemaker,
        notation=PCS,
        is_partial=not complete,
        is_fully_parsed=loaded.is_fully_parsed,
    )
    return (
        file,
        pacemaker,
        _pcs_suppression_comments(loaded.commands) if SUPPRESSION_PREFIX in source.data else (),
    )


def _is_whole(file: Source, loaded: LoadedPcs) -> bool:
    """Returns whether the commands are the complete configuration of a cluster.

    They must then have resources, and either set up the cluster or be a plain list with properties.
    Documents are never complete."""
    filled = {section.tag for section in loaded.configuration.children if section.children}
    if "resources" not in filled or is_numbered_step(file.name):
        return False
    plain = not is_script(file) and not re.search(_OTHER_LINE, file.data)
    if loaded.corosync_confs:
        return len(loaded.corosync_confs) == 1 and (
            plain or is_script(file) or _is_whole_playbook(file)
        )
    # Without the setup, only the nodes that get attributes are known. Such a list of nodes may be
    # incomplete, and so is the configuration.
    return plain and has_properties(loaded.configuration) and "nodes" not in filled


def _is_whole_playbook(file: Source) -> bool:
    if container_kind(file) != "playbook":
        return False
    from hadoctor.collect.inputs.embedded.playbook import is_self_contained

    return read_once(is_self_contained, file)


def _pcs_suppression_comments(commands: Iterable[Invocation]) -> Iterator[SuppressionComment]:
    for command in commands:
        for at in command.comments:
            yield SuppressionComment(
                at.text.lstrip("#").strip(), at, command.at.line, command.at.last.line
            )


def from_output(source: Source, targets: Targets) -> ReadResult:
    loaded = load_pcs_output(source, targets)
    targets = targets_for_cib(None, loaded.configuration, targets)
    # Pacemaker has accepted this configuration. So nothing is rejected, and what a constraint names exists,
    # even if the text does not show it. The validation only serves to find such undefined names, which prove
    # that the output is partial.
    refusals = validate(loaded.configuration, schema_version_text(newest_schema(targets.pacemaker)))
    elsewhere = tuple(
        refusal.at for refusal in islice(refusals, MAX_REFUSALS) if refusal.is_undefined_name
    )
    hidden = loaded.hidden_parts | HiddenParts.STATEMENTS if elsewhere else loaded.hidden_parts
    file = PacemakerFile(
        source,
        PCS_CONFIG,
        (),
        targets,
        accepted=True,
        undefined_names=elsewhere,
        unread_statements=loaded.unread_entries,
        cut_off_resource=loaded.cut_off_resource,
        not_understood=loaded.not_understood,
    )
    pacemaker = Pacemaker(
        loaded.configuration,
        targets.pacemaker,
        notation=PCS_CONFIG,
        is_partial=HiddenParts.STATEMENTS in hidden,
        is_fully_parsed=loaded.is_fully_parsed,
        hidden_parts=hidden,
    )
    return file, pacemaker, loaded.remarks


_READERS = {CRM: from_crm, CIB: from_xml, PCS: from_commands, PCS_CONFIG: from_output}
