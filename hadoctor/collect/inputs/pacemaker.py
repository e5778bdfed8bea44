"""Turns a Pacemaker configuration into facts: crm text, CIB XML, pcs commands or the output of `pcs
config`."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from glob import escape
from itertools import islice

from hadoctor.collect.inputs.certainty import other_scripts
from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.language import CIB, CRM, NOTATIONS, PCS, PCS_CONFIG, read_bytes
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import CibNames, PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Input, Subject, Template, allow_no_edit
from hadoctor.model.cib.load import newest_schema, schema_version_text
from hadoctor.model.cib.schema import validate
from hadoctor.model.pacemaker.node_names import cib_nodeid
from hadoctor.model.pacemaker.pacemaker import (
    HiddenParts,
    Pacemaker,
    targets_for_cib,
    targets_for_crm,
)
from hadoctor.model.pacemaker.placement import has_properties, is_numbered_step
from hadoctor.model.pcs.load import LoadedPcs
from hadoctor.model.pcs.load import load as load_pcs_commands
from hadoctor.model.pcs.output import load as load_pcs_output
from hadoctor.model.refusal import MAX_REFUSALS
from hadoctor.source import Source, TooLargeError
from hadoctor.syntax.derived import SUPPRESSION_PREFIX, SuppressionComment, changes_only_words
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation
from hadoctor.target import DEFAULT_TARGETS, Targets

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
        return Input(source.name, kind, str(error))
    if isinstance(result, str):
        return Input(source.name, "unknown", result)
    file, pacemaker, suppression_comments = result
    # Text that a program has printed is not edited at all. In commands for a shell, only words may change.
    is_commands = file.first_session_sign or kind == PCS or source.data[:2] == b"#!"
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
    from hadoctor.model.crm.load import load

    targets = targets_for_crm(source.data, targets)
    loaded = load(source, targets)
    file = PacemakerFile(
        loaded.source,
        "crm",
        loaded.refusals,
        targets,
        accepted=loaded.accepted,
        first_session_sign=loaded.session_at,
        is_commented_out=loaded.is_commented_out,
        statements_with_variables=loaded.statements_with_variables,
        is_batch_input=loaded.is_batch,
        undefined_names=loaded.undefined_names,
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


def as_fragment(file: PacemakerFile, configuration: Element) -> PacemakerFile:
    """Returns `file` without the errors that arise only if the text is loaded into an empty cluster:
    references to names that may be defined there."""
    elsewhere = tuple(refusal.at for refusal in file.refusals if refusal.may_exist_in_cluster)
    if not elsewhere:
        return file
    # A group or clone whose members are all defined elsewhere is empty here, which is no error either.
    emptied = {
        element.span
        for element in configuration.walk()
        if NOTATIONS[file.notation].is_commands
        and element.tag in ("group", "clone", "master")
        and not any(element.all("primitive", "group"))
    }
    remaining = tuple(
        refusal
        for refusal in file.refusals
        if not refusal.may_exist_in_cluster and refusal.at not in emptied
    )
    accepted = not any(refusal.rejects_configuration for refusal in remaining)
    return file._replace(refusals=remaining, accepted=accepted, undefined_names=elsewhere)


def as_partial(subject: Subject, *, hides_statements: bool = False) -> Subject:
    """Returns the subject with its configuration marked as partial, so that what is missing may be added
    later, as in a guide that shows the state after some steps. `hides_statements` says that not even
    its constraints need be complete."""
    # A template has several readings, each filled in with sample values, and perhaps a subject in which its
    # placeholders are taken literally. All of them are marked.
    if isinstance(template := subject.facts.get(Template), Template):
        readings = tuple(
            reading._replace(subject=as_partial(reading.subject, hides_statements=hides_statements))
            for reading in template.readings
        )
        template = template._replace(
            readings=readings,
            literal_subject=template.literal_subject and as_partial(template.literal_subject),
        )
        return subject._replace(facts=subject.facts.with_({Template: template}))
    pacemaker = subject.facts.get(Pacemaker)
    if not isinstance(pacemaker, Pacemaker) or (pacemaker.is_partial and not hides_statements):
        return subject
    hidden = pacemaker.hidden_parts
    part = Pacemaker(
        pacemaker.configuration,
        pacemaker.target,
        notation=pacemaker.notation,
        is_partial=True,
        is_fully_parsed=pacemaker.is_fully_parsed,
        has_legacy_schema=pacemaker.has_legacy_schema,
        hidden_parts=hidden | HiddenParts.STATEMENTS if hides_statements else hidden,
    )
    return subject._replace(facts=subject.facts.with_({Pacemaker: part}))


def _is_partial(configuration: Element) -> bool:
    """Returns whether the text is probably only a part of a configuration: a complete one has cluster
    properties (Pacemaker writes some itself) and nodes or resources."""
    filled = {section.tag for section in configuration.children if section.children}
    return not has_properties(configuration) or not filled & {"nodes", "resources"}


def from_xml(source: Source, requested: Targets) -> ReadResult | str:
    from hadoctor.model.cib.load import is_translated_schema, load, schema_version_of_cib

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


def with_cib_names(conf: Subject, *others: Subject) -> Subject:
    """Returns a corosync.conf subject with the node names from the first CIB among `others`."""
    for other in others:
        if isinstance(pacemaker := other.facts.get(Pacemaker), Pacemaker):
            names = CibNames({cib_nodeid(node): node.name for node in pacemaker.members})
            return conf._replace(facts=conf.facts.with_({CibNames: names}))
    return conf


def with_cib_names_beside(conf: Subject, folder: str) -> Subject:
    path = os.path.join(folder, "cib.xml")
    data = read_bytes(path) if os.path.isfile(path) else None
    cib = (
        pacemaker_subject(Source(path, data), "cib", DEFAULT_TARGETS)
        if isinstance(data, bytes)
        else None
    )
    return with_cib_names(conf, cib) if isinstance(cib, Subject) else conf


_OTHER_LINE = rb"(?m)(?<!\\\n)(?<!\\\r\n)^[ \t]*(?:#[ \t]*pcs\s|(?!pcs\s)[^#\s])"
"""A line that is not a plain pcs command. A prompt can look like a comment."""
_DEFINES = r"\bpcs (?:-f \S+ )?(?:(?:resource|stonith) create|constraint (?:order|colocation) \w)"
_SCRIPTS = (".sh", ".bash", ".pcs")
_MAX_SCRIPTS = 100


def from_commands(source: Source, targets: Targets) -> ReadResult:
    loaded = load_pcs_commands(source, targets)
    file = PacemakerFile(
        source,
        PCS,
        loaded.refusals,
        loaded.targets,
        accepted=not any(refusal.rejects_configuration for refusal in loaded.refusals),
        not_understood=loaded.not_understood,
        written_confs=tuple((conf.text(), conf.corosync_2) for conf in loaded.corosync_confs),
        conf_excerpt=loaded.corosync_excerpt.text() if loaded.corosync_excerpt else None,
        unchecked=loaded.unchecked,
        old_forms=loaded.old_forms,
        undone_commands=loaded.overwritten_commands,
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

    Like crm text, they must then have properties and resources. A script must also set up the cluster;
    documents and playbooks are never complete."""
    filled = {section.tag for section in loaded.configuration.children if section.children}
    if "resources" not in filled or not has_properties(loaded.configuration):
        return False
    if is_numbered_step(file.name):
        return False
    plain = not is_script(file) and not re.search(_OTHER_LINE, file.data)
    if loaded.corosync_confs:
        return len(loaded.corosync_confs) == 1 and (plain or is_script(file))
    # Without the setup, only the nodes that get attributes are known. Such a list of nodes may be
    # incomplete, and so is the configuration.
    return plain and "nodes" not in filled


def partial_if_continued(subject: Subject, folder: str) -> Subject:
    """Returns the subject of a script, marked as partial if another script in its folder adds to a
    cluster."""
    pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(pacemaker, Unknown) or isinstance(file, Unknown) or pacemaker.is_partial:
        return subject
    others = other_scripts(os.path.join(escape(folder), "*"), file.source, _SCRIPTS, _MAX_SCRIPTS)
    if not any(_adds_to_cluster(code, has_own_setup=bool(file.written_confs)) for code in others):
        return subject
    part = as_fragment(file, pacemaker.configuration)
    return as_partial(
        subject._replace(facts=subject.facts.with_({PacemakerFile: part})), hides_statements=True
    )


def _adds_to_cluster(code: str, *, has_own_setup: bool) -> bool:
    """Returns whether a script defines something, but is not the configuration of another cluster.

    It is for another cluster if it sets one up. If the script being checked has no `cluster setup`,
    the script in `code` also counts as another cluster's if it has both properties and
    resources."""
    if "cluster setup" in code or (
        not has_own_setup and "property set" in code and "resource create" in code
    ):
        return False
    return re.search(_DEFINES, code) is not None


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
