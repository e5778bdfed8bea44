"""Turns one text whose notation is known, such as corosync.conf, crm text or CIB XML, into facts."""

from __future__ import annotations

import os
import re
from functools import partial

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.certainty import GAP, certainty_of
from hadoctor.collect.inputs.embedded import EmbeddedPart
from hadoctor.collect.inputs.notations import (
    CONF,
    CRM,
    DESCRIBED_ADDRESS,
    NOTATIONS,
    PCS,
    TEMPLATE_SUFFIXES,
    Recognised,
    may_be_typeset,
    may_have_placeholders,
)
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.size_limits import too_large
from hadoctor.collect.inputs.unknown_text import unknown_text
from hadoctor.collect.inputs.unsupported import EMPTY, NO_STATEMENT
from hadoctor.facts import Facts
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import Certainty, Input, Subject, allow_no_edit
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding, Unchecked
from hadoctor.source import Source, TooLargeError
from hadoctor.target import Targets
from hadoctor.util.secret_names import mentions_secret

_BREAK_A_SCRIPT = {
    *(Alteration.UTF16, Alteration.UTF32, Alteration.CR, Alteration.SEPARATORS),
    *(Alteration.NUMBERS, Alteration.VISIBLE_ENDS),
}
"""The kinds of damage from copying that keep any script from running. Other kinds, such as colour codes, may
be text that the script prints."""


def read_configuration(
    name: str,
    recognised: Recognised,
    targets: Targets,
    companion_folder: str | None,
    search_root: str | None = None,
) -> Subject | Input:
    """Returns the subject for a recognised text, or an Input with the reason why it cannot be checked.
    `companion_folder` has the other files that belong to it, and `search_root` is the folder in which a
    search has found it."""
    if recognised.kind not in NOTATIONS:
        why = recognised.why or "not a single configuration"
        return Input(name, recognised.kind or "unknown", why, recognised.exceeds_limit)
    if recognised.kind in (CRM, PCS) and not recognised.restored.strip():
        # A failed `crm configure show > FILE` leaves such a file.
        return Input(name, recognised.kind, EMPTY)
    has_look_alikes = may_be_typeset(recognised) and not embedded.has_markup(
        Source(name, recognised.data)
    )
    if recognised.alterations or has_look_alikes:
        subject = _read_restored(name, recognised, targets, companion_folder, search_root)
    else:
        subject = _read_with_parts(
            Source(name, recognised.restored),
            recognised.kind,
            targets,
            companion_folder,
            search_root,
        )
    if isinstance(subject, Input) or subject.source is None:
        return subject
    if subject.input.kind == CRM and _has_only_comments(subject.source):
        return Input(name, CRM, NO_STATEMENT)
    # `model/crm/session.py` drops colour codes wherever they are. The offsets in its text then differ from
    # those in the file, as they do for a compressed file, so no edit can be applied.
    shifted = subject.original_bytes is None and subject.source.file.data != recognised.data
    return (
        subject._replace(allows_edit=allow_no_edit) if shifted or recognised.compressed else subject
    )


def _has_only_comments(source: Source) -> bool:
    """Returns whether a file of crm text has no statement. In `# crm configure …`, the `#` is a prompt."""
    return source.file is source and not re.search(
        rb"(?m)^[ \t]*(?:[^#\s]|#[ \t]*crm\b)", source.data
    )


def read_pasted(
    source: Source, kind: str, targets: Targets, file: Recognised | None = None
) -> Subject | Input:
    """Reads a configuration from a pasted text. Values that its author has blanked out, as in `10.0.x.x` or
    `***`, are treated as unknown. `file` is given if `source` is the restored text of a whole file."""
    subject = read_configuration(
        source.name, file or Recognised(kind, "", source.data, source.data), targets, None
    )
    if isinstance(subject, Input) or subject.source is None or not may_be_blanked(source.data):
        return subject
    from hadoctor.collect.inputs.templates.readings import subject_of_template

    def read(text: Source) -> Subject | Input:
        return _read_plain(text, subject.input.kind, targets, None)

    # `subject.source` is the restored text, or the commands that were found in it.
    template = subject_of_template(subject.source, subject.input.kind, targets, read, pasted=True)
    if isinstance(template, Subject):
        return template._replace(parts=subject.parts)
    return subject


def may_be_blanked(data: bytes) -> bool:
    """Returns whether a text may have blanked values. This quick test spares most texts the full search for
    them."""
    signs: tuple[bytes, ...] = (
        b"***",
        b"xxx",
        b"XXX",
        b"xx:",
        b":xx",
        b"a.b.c.d",
        b"=<",
        b": <",
        b"=[",
        b": [",
    )
    signs += (b'="[', b'="<', b'="(', b'="*')
    octet = rb"\.(?:(?<=[xyzXYZ*#?]\.)\d|\d{0,2}[xyzXYZ*#?]{1,3}(?![A-Za-z]))"
    return any(sign in data for sign in signs) or re.search(octet, data) is not None


def _read_restored(
    name: str,
    recognised: Recognised,
    targets: Targets,
    companion_folder: str | None,
    search_root: str | None,
) -> Subject | Input:
    """Reads a text that was altered by copying, after restoring it."""
    from hadoctor.collect.inputs.alteration_finding import (
        is_rejected_by_corosync,
        with_alteration_finding,
    )
    from hadoctor.collect.inputs.look_alikes import without_look_alikes

    file, data, look_alike_names = Source(name, recognised.data), recognised.restored, ""
    if recognised.kind == CONF:
        if why := too_large(CONF, recognised.data):
            return Input(name, CONF, why, is_failure=True)
        # Text that corosync accepts is checked as it is, even if it looks altered.
        if not is_rejected_by_corosync(file, targets.corosync):
            return _read_with_parts(file, CONF, targets, companion_folder, search_root)
    if not data.isascii():
        data, look_alike_names = without_look_alikes(data, recognised.kind, targets)
    subject = _read_with_parts(
        Source(name, data), recognised.kind, targets, companion_folder, search_root
    )
    if isinstance(subject, Input) or data == recognised.data:
        return subject
    template = subject.facts.get(Template)
    if isinstance(template, Template) and (
        template.is_only_loaded_rendered or recognised.kind == CONF
    ):
        # The tags of a template language may look like alterations, and placeholders are the first thing to
        # fix. So the finding about the alteration is left out.
        return subject
    subject = with_alteration_finding(subject, file, recognised.alterations, look_alike_names)
    pacemaker_file = subject.facts.get(PacemakerFile)
    is_broken = embedded.is_script(file) and _BREAK_A_SCRIPT.intersection(recognised.alterations)
    # In a script, the finding about the alteration becomes one of the reasons why a shell cannot run it.
    if (
        is_broken
        and isinstance(pacemaker_file, PacemakerFile)
        and pacemaker_file.copy_or_template_finding
    ):
        pacemaker_file = pacemaker_file._replace(
            copy_or_template_finding=None,
            shell_syntax_findings=(
                pacemaker_file.copy_or_template_finding,
                *pacemaker_file.shell_syntax_findings,
            ),
        )
        return subject._replace(facts=subject.facts.with_({PacemakerFile: pacemaker_file}))
    return subject


def _with_damage(subject: Subject, damage: tuple[Finding, ...]) -> Subject:
    """Returns the subject of a script with the findings that say why a shell does not run it."""
    file = subject.facts.get(PacemakerFile)
    if not damage or not isinstance(file, PacemakerFile):
        return subject
    return subject._replace(
        facts=subject.facts.with_({PacemakerFile: file._replace(shell_syntax_findings=damage)})
    )


def _read_with_parts(
    source: Source,
    kind: str,
    targets: Targets,
    companion_folder: str | None,
    search_root: str | None,
) -> Subject | Input:
    """Returns the first configuration in a text, with the others as its parts."""
    certainty = certainty_of(source, kind, search_root)
    try:
        parts = embedded.parts_or_whole(source, kind)
        subjects = [
            _read_embedded(part, targets, companion_folder, certainty, search_root)
            for part in parts
        ]
    except TooLargeError as error:
        return Input(source.name, kind, str(error), is_failure=True)
    # The other configurations of a file must not hide one that was not read.
    if failures := [item for item in subjects if isinstance(item, Input) and item.is_failure]:
        return failures[0]
    first, *others = [
        subject for subject in with_parts(subjects) if isinstance(subject, Subject)
    ] or subjects
    if isinstance(first, Input):
        return first
    template = first.facts.get(Template)
    # A reading is the template filled in with sample values; without any, it could not be filled in. If it is
    # the whole file, the reason becomes the error of the input.
    answer = (
        isinstance(template, Template) and not template.readings and template.placeholder_finding
    )
    if isinstance(answer, Unchecked) and parts[0].source is source:
        return first.input._replace(error=answer.why)
    members = [first, *(other for other in others if isinstance(other, Subject))]
    fixes = (finding.fix for part in parts for finding in part.shell_syntax_findings if finding.fix)
    if repairs := {edit for fix in fixes for edit in fix.edits}:
        # A shell may split a damaged script into other words than hadoctor does, so only the edits that
        # repair the damage are allowed.
        members = [member._replace(allows_edit=repairs.__contains__) for member in members]
    if certainty is Certainty.EXAMPLE and parts[0].source is source and re.search(GAP, source.text):
        from hadoctor.collect.inputs.partial_configs import as_partial

        first = as_partial(first, hides_statements=True)
        members = [first._replace(excerpt=kind == CONF, allows_edit=allow_no_edit)]
    reread = partial(
        _read_with_parts, source, kind, companion_folder=companion_folder, search_root=search_root
    )
    first, *rest = (
        member._replace(
            certainty=certainty,
            search_root=search_root,
            reread=None if certainty is Certainty.WHOLE else reread,
        )
        for member in members
    )
    return first._replace(parts=tuple(rest))


def _read_embedded(
    part: EmbeddedPart,
    targets: Targets,
    companion_folder: str | None,
    certainty: Certainty,
    search_root: str | None,
) -> Subject | Input:
    """Reads one configuration in a file, and adds what the text around it provides: the `hadoctor:` comments,
    its alternatives, and whether it is an excerpt."""
    text = part.source
    if b"{{" in text.data:
        from hadoctor.collect.inputs.templates.jinja_files import filled_template

        text = filled_template(text)
    subject = _read_part(
        text,
        part.kind,
        targets,
        None if part.example_key else companion_folder,
        unknown_text(text, part.kind, certainty, search_root),
        is_filled=text is not part.source,
    )
    if isinstance(subject, Input):
        return subject
    subject = _with_damage(subject, part.shell_syntax_findings)
    if companion_folder is not None and part.kind == PCS:
        from hadoctor.collect.inputs.generated_script import chosen_codes, is_generated_script

        if is_generated_script(part.source.file):
            subject = subject._replace(ignored_rules=chosen_codes(companion_folder))
    if not (part.commands or part.alternatives or part.example_key or part.suppression_comments):
        return subject
    # Later steps of a guide may add to a configuration that it shows.
    if part.example_key and part.kind != CONF:
        from hadoctor.collect.inputs.partial_configs import as_partial

        subject = as_partial(subject, hides_statements=part.kind != PCS)
    first, *others = (
        member._replace(
            alternatives=part.alternatives,
            commands=part.commands,
            excerpt=member.excerpt or part.is_excerpt,
            example_key=part.example_key,
        )
        for member in (subject, *subject.parts)
    )
    return first._replace(
        parts=tuple(others),
        suppression_comments=(*first.suppression_comments, *part.suppression_comments),
    )


def _read_part(
    source: Source,
    kind: str,
    targets: Targets,
    companion_folder: str | None,
    unknown_ranges: list[tuple[int, int]],
    *,
    is_filled: bool,
) -> Subject | Input:
    """Reads one configuration, as a template if it has placeholders or other unknown text."""

    def read(text: Source) -> Subject | Input:
        return _read_plain(text, kind, targets, companion_folder)

    template = None
    if (
        unknown_ranges
        or is_filled
        or may_have_placeholders(source.data, kind)
        or (kind == CONF and _has_described_address(source, targets, companion_folder))
        or (not NOTATIONS[kind].is_program_output and may_be_blanked(source.data))
    ):
        from hadoctor.collect.inputs.templates.readings import subject_of_template

        template = subject_of_template(
            source, kind, targets, read, unknown_ranges, is_filled=is_filled
        )
    subject = template or read(source)
    # In a template or an extracted text, the `hadoctor:` comments must be moved to their places in the
    # user's file.
    is_extracted = source.file is not source
    if isinstance(subject, Input) or not (is_extracted or template):
        return subject
    from hadoctor.syntax.suppression_comments import relocate_suppression_comment

    return subject._replace(
        suppression_comments=tuple(
            dict.fromkeys(map(relocate_suppression_comment, subject.suppression_comments))
        )
    )


def _has_described_address(source: Source, targets: Targets, companion_folder: str | None) -> bool:
    """Returns whether a corosync.conf has an address such as `your_IP` that its hosts file does not know."""
    names = b"addr:" in source.data and re.findall(DESCRIBED_ADDRESS, source.text)
    if not names:
        return False
    from hadoctor.facts.hosts_file import Hosts

    literal = _read_plain(source, CONF, targets, companion_folder)
    hosts = literal.facts.get(Hosts) if isinstance(literal, Subject) else None
    return not (isinstance(hosts, Hosts) and all(hosts.resolve(name, (4, 6)) for name in names))


def _read_plain(
    source: Source, kind: str, targets: Targets, companion_folder: str | None
) -> Subject | Input:
    """Reads one configuration without placeholders, together with the files in `companion_folder`."""
    if kind == CONF:
        from hadoctor.collect.inputs import corosync

        # An authkey or hosts file next to a file with another name may belong to something else.
        conf_folder = companion_folder if os.path.basename(source.name).startswith(CONF) else None
        conf = corosync.corosync_subject(source, targets.corosync, conf_folder)
        # A chosen distribution means a planned upgrade. Only then is the CIB read, for the node names that
        # COR024 proposes to add.
        if conf_folder is None or not targets.distribution:
            return conf
        from hadoctor.collect.inputs.cib_names import with_cib_names_beside

        return with_cib_names_beside(conf, conf_folder)
    from hadoctor.collect.inputs import pacemaker

    subject = pacemaker.pacemaker_subject(source, kind, targets)
    return subject if companion_folder is None else _with_folder_facts(subject, companion_folder)


def _with_folder_facts(subject: Subject | Input, folder: str) -> Subject | Input:
    """Returns a Pacemaker subject with the facts that depend on its folder, such as the SBD settings."""
    from hadoctor.collect.inputs.companions import sbd_beside

    if isinstance(subject, Input):
        return subject
    if subject.input.kind == PCS:
        from hadoctor.collect.inputs.partial_configs import partial_if_continued

        subject = partial_if_continued(subject, folder)
    known = sbd_beside(folder)
    if subject.source is not None and mentions_secret(subject.source.data):
        from hadoctor.collect.inputs.git_index import git_answer
        from hadoctor.facts.input_facts import SecretsFile

        path = os.path.join(folder, os.path.basename(subject.source.name))
        known[SecretsFile] = SecretsFile(*read_once(git_answer, path))
    # If the folder has a corosync.conf or a template for one, that file may be missing from the run.
    # `facts/pairing.py` then pairs this configuration with the corosync.conf of another folder only if their
    # cluster names agree.
    folder_has_conf = any(
        os.path.lexists(os.path.join(folder, CONF + end)) for end in ("", *TEMPLATE_SUFFIXES)
    )
    return subject._replace(
        facts=subject.facts.merged(Facts(known)),
        companion_folder=folder,
        may_lack_conf=folder_has_conf,
    )
