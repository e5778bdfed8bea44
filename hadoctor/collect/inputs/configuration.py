"""Facts from one text whose notation is known."""

from __future__ import annotations

import os

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.embedded import Part
from hadoctor.collect.inputs.language import (
    CONF,
    NOTATIONS,
    PCS,
    TEMPLATES,
    Recognised,
    may_be_typeset,
    may_have_placeholders,
    too_large,
)
from hadoctor.facts import Facts
from hadoctor.facts.subject import Input, Subject, Template, never, with_parts
from hadoctor.finding import Unchecked
from hadoctor.source import Source, TooLargeError
from hadoctor.target import Targets
from hadoctor.util.secrets import mentioned


def configuration(
    name: str, found: Recognised, targets: Targets, beside: str | None
) -> Subject | Input:
    if found.kind not in NOTATIONS:
        return Input(name, found.kind or "unknown", found.why or "not a single configuration")
    typeset = may_be_typeset(found) and not embedded.has_markup(Source(name, found.data))
    if found.alterations or typeset:
        subject = _restored(name, found, targets, beside)
    else:
        subject = _subject(Source(name, found.data), found.kind, targets, beside)
    if isinstance(subject, Input) or subject.source is None:
        return subject
    # The reader of crm text drops colour codes wherever they are.
    shifted = subject.read is None and subject.source.file.data != found.data
    return subject._replace(allows=never) if shifted or found.compressed else subject


def _restored(
    name: str, found: Recognised, targets: Targets, beside: str | None
) -> Subject | Input:
    from hadoctor.collect.inputs import altered

    file, data, characters = Source(name, found.data), found.restored, ""
    if found.kind == CONF:
        if why := too_large(CONF, found.data):
            return Input(name, CONF, why)
        if not altered.rejected(file, targets.corosync):
            return _subject(file, CONF, targets, beside)
    if not data.isascii():
        data, characters = altered.without_look_alikes(data, found.kind, targets)
    subject = _subject(Source(name, data), found.kind, targets, beside)
    if isinstance(subject, Input) or data == found.data:
        return subject
    template = subject.facts.get(Template)
    if isinstance(template, Template) and (template.rendered or found.kind == CONF):
        # Tags may look like alterations, and placeholders are the first thing to fix.
        return subject
    return altered.with_cause(subject, file, found.alterations, characters)


def _subject(source: Source, kind: str, targets: Targets, beside: str | None) -> Subject | Input:
    """The first configuration in a text, with the others as its parts."""
    try:
        parts = embedded.parts_or_whole(source, kind)
    except TooLargeError as error:
        return Input(source.name, kind, str(error))
    found = [_within_file(part, targets, beside) for part in parts]
    first, *others = [one for one in with_parts(found) if isinstance(one, Subject)] or found
    if isinstance(first, Input):
        return first
    template = first.facts.get(Template)
    unread = isinstance(template, Template) and not template.readings and template.answer
    if isinstance(unread, Unchecked) and not others:
        return first.input._replace(error=unread.why)
    return first._replace(parts=tuple(one for one in others if isinstance(one, Subject)))


def _within_file(part: Part, targets: Targets, beside: str | None) -> Subject | Input:
    """A part, with what the text around it says about it."""
    found = _part(part.source, part.kind, targets, None if part.example else beside)
    if isinstance(found, Input) or not (part.keeps or part.example or part.remarks):
        return found
    if part.example and part.kind != CONF:
        from hadoctor.collect.inputs.pacemaker import as_partial

        found = as_partial(found)
    first, *others = (
        one._replace(keeps=one.keeps or part.keeps, example=part.example)
        for one in (found, *found.parts)
    )
    return first._replace(parts=tuple(others), remarks=(*first.remarks, *part.remarks))


def _part(source: Source, kind: str, targets: Targets, beside: str | None) -> Subject | Input:
    def read(text: Source) -> Subject | Input:
        return _read(text, kind, targets, beside)

    template = None
    if may_have_placeholders(source.data, kind):
        from hadoctor.collect.inputs import templates

        template = templates.subject(source, kind, targets, read)
    subject = template or read(source)
    if isinstance(subject, Input) or (source.file is source and not template):
        return subject
    from hadoctor.syntax.derived import relocated_remark

    return subject._replace(remarks=tuple(dict.fromkeys(map(relocated_remark, subject.remarks))))


def _read(source: Source, kind: str, targets: Targets, beside: str | None) -> Subject | Input:
    if kind == CONF:
        from hadoctor.collect.inputs import corosync

        # An authkey or hosts file next to a file with another name may belong to something else.
        near = beside if os.path.basename(source.name).startswith(CONF) else None
        conf = corosync.subject(source, targets.corosync, near)
        if near is None or not targets.distribution:
            return conf
        from hadoctor.collect.inputs.pacemaker import with_names_beside

        return with_names_beside(conf, near)
    from hadoctor.collect.inputs import pacemaker

    subject = pacemaker.subject(source, kind, targets)
    return subject if beside is None else _with_place(subject, beside)


def _with_place(found: Subject | Input, folder: str) -> Subject | Input:
    """A Pacemaker configuration with the SBD settings next to it and its own location."""
    from hadoctor.collect.inputs import corosync

    if isinstance(found, Input):
        return found
    if found.input.kind == PCS:
        from hadoctor.collect.inputs.pacemaker import among_others

        found = among_others(found, folder)
    known = corosync.sbd_beside(folder)
    if found.source is not None and mentioned(found.source.data):
        from hadoctor.collect.inputs.corosync import exposed
        from hadoctor.facts.kinds import SecretsFile

        path = os.path.join(folder, os.path.basename(found.source.name))
        known[SecretsFile] = SecretsFile(not os.path.islink(path) and exposed(path))
    apart = any(os.path.lexists(os.path.join(folder, CONF + end)) for end in ("", *TEMPLATES))
    return found._replace(facts=found.facts.merged(Facts(known)), beside=folder, apart=apart)
