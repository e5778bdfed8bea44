"""Turns the files, folders and standard input that the user names into facts.

The result for each input is a `Subject` with its facts, or a bare `Input` with the reason why it could
not be read."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from hadoctor.collect.inputs.configuration import read_configuration
from hadoctor.collect.inputs.embedded import has_markup, is_script
from hadoctor.collect.inputs.folders import (
    CONFIGURATIONS,
    COUNTED_IF_ALONE,
    SCRIPTS,
    TEMPLATE_FILES,
    ChosenFile,
    SearchOptions,
    Unread,
    classify_file,
    notations_in,
    skip_reason,
    tracked_files,
    uncounted_notations,
    walk,
)
from hadoctor.collect.inputs.foreign import (
    COMPANIONS,
    PROGRAM_SUFFIXES,
    describe_binary,
    describe_structured,
)
from hadoctor.collect.inputs.language import (
    BACKUP,
    CIB,
    CONF,
    CRM,
    FACTS,
    NOTATIONS,
    is_template,
    notation_by_name,
    read_bytes,
    recognise,
    too_large,
)
from hadoctor.facts.subject import Certainty, Input, Subject, mark_uncounted
from hadoctor.source import Source
from hadoctor.target import Targets

PASTED_MAX = 2 * 1024 * 1024
_PASTED = rb"(?m)^[> \t*]{0,40}(?:[A-Z.\[(<\xe2]|\d|[\w.-]{1,80}@)|\d\d:\d\d:\d\d"
"""The signs of a paste: a line that begins like prose, a list, a gap or a prompt, or a time of day. A plain
configuration has none of them."""


def subjects_at_paths(
    paths: list[str],
    targets: Targets,
    unread: list[Unread] | None = None,
    search: SearchOptions = SearchOptions(),  # noqa: B008 an immutable value
) -> Iterator[Subject | Input]:
    """Yields the facts of each file, folder by folder; just an Input if there is nothing to check. `unread`
    collects files that look like configurations but were skipped."""
    unread = [] if unread is None else unread
    for path in paths:
        if os.path.isdir(path) or (search.is_pre_commit_hook and os.path.lexists(path)):
            yield from search_path(path, partial(_read_file, targets=targets), unread, search)
        else:
            yield from _read_file(path, None, targets)


def is_companion(path: str, paths: Sequence[str]) -> bool:
    """Returns whether a file is read anyway, with a configuration next to it, as in `hadoctor check *`."""
    folder, name = os.path.split(path)
    if name not in COMPANIONS or not os.path.isfile(path):
        return False
    owners = (CONF, ".crm", ".xml") if name == "sbd" else CONF
    return any(os.path.dirname(other) == folder and other.endswith(owners) for other in paths)


def subjects_in_text(
    name: str,
    data: bytes,
    targets: Targets,
    companion_folder: str | None = None,
    search_root: str | None = None,
) -> Iterator[Subject | Input]:
    """Yields what a text contains: one configuration, those of a backup, or the saved facts of a node."""
    recognised = recognise(name, data)
    if recognised.kind == BACKUP:
        for member, content in recognised.members:
            inside = recognise(member, content)._replace(compressed=True)
            yield read_configuration(f"{name}/{member}", inside, targets, None)
        return
    if recognised.kind != FACTS:
        yield read_configuration(name, recognised, targets, companion_folder, search_root)
        return
    from hadoctor.collect.inputs.snapshot import installed_targets, load_facts
    from hadoctor.collect.inputs.snapshot import node_subjects as node_subjects
    from hadoctor.facts.serialize import LoadError

    try:
        node = load_facts(recognised.restored)
    except LoadError as error:
        yield Input(name, FACTS, str(error))
        return
    if why := too_large(CONF, getattr(node.texts.get(CONF), "data", b"")):
        yield Input(name, FACTS, why)
        return
    yield from node_subjects(node, installed_targets(node, targets), name)


def from_bytes(
    name: str,
    data: bytes,
    targets: Targets,
    companion_folder: str | None = None,
    kind: str = "",
    search_root: str | None = None,
) -> Subject | Input:
    """Reads one configuration from memory. `companion_folder` has the other files that belong to it, and
    `kind` is its notation, if already known."""
    return read_configuration(
        name, recognise(name, data, kind), targets, companion_folder, search_root
    )


def _read_file(path: str, search_root: str | None, targets: Targets) -> Iterator[Subject | Input]:
    data = read_bytes(path)
    yield from (
        [data] if isinstance(data, Input) else subjects_at_path(path, data, targets, search_root)
    )


def subjects_at_path(
    path: str, data: bytes, targets: Targets, search_root: str | None = None
) -> Iterator[Subject | Input]:
    """Yields what a file contains, or would contain if `data` were saved to it."""
    folder = os.path.dirname(path)
    if os.path.basename(folder) == "uidgid.d":
        from hadoctor.collect.inputs.corosync import uidgid_subject

        why = too_large(CONF, data)
        yield (
            Input(path, "uidgid.d", why)
            if why
            else uidgid_subject(Source(path, data), targets.corosync)
        )
    else:
        yield from subjects_in_text(path, data, targets, folder, search_root)


def maybe_pasted(subject: Subject | Input, stdin: bytes | None = None) -> Source | None:
    """Returns the text of an input if it may be a paste with command output, prose or gaps in it.

    This quick test saves searching all other inputs for such parts. A file with the name of a configuration
    is never taken for a paste, however damaged it is."""
    path, kind, _ = subject if isinstance(subject, Input) else subject.input
    if (
        notation_by_name(os.path.basename(path))
        or is_template(path)
        or path.endswith(PROGRAM_SUFFIXES)
    ):
        return None
    if isinstance(subject, Input):
        reread = kind == "unknown" and stdin is None and os.path.isfile(path)
        data = read_bytes(path) if reread else stdin
    elif subject.source is None or subject.saved_facts_path or kind not in NOTATIONS or kind == CIB:
        return None
    else:
        data = stdin or subject.original_bytes or subject.source.file.data
    if not isinstance(data, bytes) or len(data) > PASTED_MAX or describe_binary(data):
        return None
    text = Source(path, data)
    if is_script(text) or has_markup(text) or describe_structured(text.text):
        return None
    return text if isinstance(subject, Input) or re.search(_PASTED, data) else None


ReadFile = Callable[[str, str | None], Iterable[Subject | Input]]
"""Reads a file, given its path and `Subject.search_root`."""


def search_path(
    path: str, read: ReadFile, unread: list[Unread], search: SearchOptions
) -> Iterator[Subject | Input]:
    """Yields the configurations in `path`, which is a folder, or a file that a pre-commit hook has
    passed."""
    if not os.path.isdir(path):
        for subject in _read_selected([path], read, ".", unread, search):
            # A hook passes only some files, so the corosync.conf of the same cluster may be missing from
            # the run.
            yield subject._replace(may_lack_conf=True) if isinstance(subject, Subject) else subject
        return
    has_configuration, before = False, len(unread)
    files = tracked_files(path) if search.is_pre_commit_hook else walk(path)
    for subject in _read_selected(files, read, path, unread, search):
        has_configuration = has_configuration or _is_configuration(subject)
        yield subject
    if not has_configuration and not search.is_pre_commit_hook:
        which = " that can be checked" if unread[before:] else ""
        yield Input(path, "folder", f"no cluster configuration in this folder{which}")


def _is_configuration(subject: Subject | Input) -> bool:
    return (subject.input if isinstance(subject, Subject) else subject).kind != "uidgid.d"


def _read_selected(
    files: Iterable[str | Unread | Input],
    read: ReadFile,
    root: str,
    unread: list[Unread],
    search: SearchOptions,
) -> Iterator[Subject | Input]:
    """Yields the configurations in `files`, and adds the skipped files to `unread`.

    The files that always count come first. Then come those with an `optional_kind`, which count on request;
    the kinds in `COUNTED_IF_ALONE` also count if the folder has no file of the first group. Probable copies
    and test data are read last, and only if nothing else was found."""

    def read_counted(chosen: ChosenFile) -> Iterator[Subject | Input]:
        for subject in read(chosen.path, root):
            if isinstance(subject, Subject) and _quotes_conf(subject):
                why = "notes with a corosync.conf; give it by name to check it"
                unread.append(Unread(chosen.path, why))
            else:
                yield _mark_uncounted_parts(_mark_alternative(subject, chosen), chosen, search)

    named = {os.path.realpath(path) for path in search.named_paths if os.path.isfile(path)}
    optional, unlikely = [], {}
    nothing_read = True
    # A folder that passed with hadoctor 0.1 must still pass. So further kinds of files affect the exit code
    # without `--count` only if that release would not have read any file here. In a hook they never
    # count in full: only their errors fail a commit.
    has_no_file_of_release_0_1 = not search.is_pre_commit_hook
    for file in files:
        chosen = classify_file(file) if isinstance(file, str) else file
        if chosen is None:
            continue
        if _was_read_by_release_0_1(chosen):
            has_no_file_of_release_0_1 = False
        if isinstance(chosen, Unread):
            unread.append(chosen)
        elif isinstance(chosen, Input):
            yield chosen
        elif named and os.path.realpath(chosen.path) in named:
            nothing_read = False
            yield from read(chosen.path, None)
        elif why := skip_reason(chosen.path, root):
            unlikely[chosen] = why
        elif chosen.optional_kind:
            optional.append(chosen)
        else:
            for subject in read_counted(chosen):
                nothing_read = nothing_read and not _is_configuration(subject)
                yield subject
    kinds = {
        *search.counted_kinds,
        *(COUNTED_IF_ALONE if has_no_file_of_release_0_1 else ()),
    }
    for chosen in optional:
        for subject in _read_optional(
            chosen, read(chosen.path, root), unread, counts=chosen.optional_kind in kinds
        ):
            nothing_read = False
            yield subject
    for chosen, why in unlikely.items():
        if nothing_read and not chosen.optional_kind:
            # Read it anyway. Otherwise a folder that passed with hadoctor 0.1 would now fail, because it
            # would have no configuration.
            yield from (
                _read_optional(chosen, read(chosen.path, root), unread, counts=False)
                if search.is_pre_commit_hook
                else read_counted(chosen)
            )
        elif chosen.is_certainly_configuration:
            unread.append(Unread(chosen.path, why))


def _was_read_by_release_0_1(file: ChosenFile | Unread | Input) -> bool:
    """Returns whether release 0.1 of hadoctor read this file, or tried to. A check of its folder may then
    have passed, if only with a baseline, and further kinds of files must not make it fail now."""
    if isinstance(file, ChosenFile):
        return bool(file.notation)
    name = os.path.basename(file.path)
    return name == CONF or notation_by_name(name) == CRM


def _mark_alternative(subject: Subject | Input, chosen: ChosenFile) -> Subject | Input:
    """Marks a file such as `conf_templates/udpu.conf` as a separate example: such files are alternatives,
    not the copies of several nodes."""
    folder, name = os.path.split(chosen.path)
    is_choice = folder.endswith("templates") and chosen.notation == CONF and CONF not in name
    if isinstance(subject, Subject) and is_choice:
        return subject._replace(example_key=chosen.path)
    return subject


def _mark_uncounted_parts(
    subject: Subject | Input, chosen: ChosenFile, search: SearchOptions
) -> Subject | Input:
    """Handles a file that always counts, but also has embedded configurations in other notations, such as pcs
    commands in a crm script. These are marked as not counting."""
    if isinstance(subject, Input) or subject.saved_facts_path or SCRIPTS in search.counted_kinds:
        return subject
    return mark_uncounted(subject, uncounted_notations(subject, chosen.notation))


def _quotes_conf(subject: Subject) -> bool:
    """Returns whether a `.txt` file is notes that quote a corosync.conf: more than two of its lines are
    neither a setting nor the edge of a section."""
    name, source = os.path.basename(subject.input.path), subject.source
    if subject.input.kind != CONF or source is None or not name.endswith(".txt") or CONF in name:
        return False
    return len(re.findall(r"(?m)^[ \t]*[^\s#{}:][^\n{}:]*$", source.text)) > 2


def _is_notes(subject: Subject) -> bool:
    """Returns whether a file has several lines that are nothing like crm statements."""
    from hadoctor.facts.kinds import PacemakerFile
    from hadoctor.facts.subject import Template
    from hadoctor.model.refusal import RefusalStage

    template = subject.facts.get(Template)
    if isinstance(template, Template) and subject.certainty is Certainty.EXAMPLE:
        return (
            template.incomplete and len(template.placeholder_ranges) > 2
        )  # Its prose is unknown text.
    # A reading is the template filled in with sample values.
    if isinstance(template, Template) and template.readings:
        subject = template.readings[0].subject
    file = subject.facts.get(PacemakerFile)
    if not isinstance(file, PacemakerFile) or file.notation != CRM:
        return False
    # There is a `suggestion` if the line resembles a statement, which suggests a typo rather than prose.
    return (
        sum(
            refusal.stage is RefusalStage.SYNTAX and not refusal.suggestion
            for refusal in file.refusals
        )
        > 2
    )


def _is_chosen_by_content(subject: Subject, chosen: ChosenFile) -> bool:
    """Returns whether only some lines suggest that the whole file is crm text."""
    if chosen.optional_kind != TEMPLATE_FILES:
        return chosen.optional_kind == CONFIGURATIONS
    is_whole_file = subject.source is not None and subject.source.file is subject.source
    return is_whole_file and not notation_by_name(
        os.path.splitext(os.path.basename(chosen.path))[0]
    )


def _read_optional(
    chosen: ChosenFile,
    file_subjects: Iterable[Subject | Input],
    unread: list[Unread],
    *,
    counts: bool,
) -> Iterator[Subject | Input]:
    """Yields the configurations of a file that counts only on request, and lists in `unread` those that
    cannot be checked."""
    for subject in file_subjects:
        if (
            isinstance(subject, Subject)
            and _is_chosen_by_content(subject, chosen)
            and _is_notes(subject)
        ):
            unread.append(Unread(chosen.path, "notes with crm text; give it by name to check it"))
        elif isinstance(subject, Subject):
            yield subject if counts else mark_uncounted(subject, notations_in(subject))
        elif counts and subject.kind != "unknown":
            yield subject
        elif subject.kind != "unknown" or (
            chosen.is_certainly_configuration and not chosen.may_only_quote
        ):
            unread.append(Unread(subject.path, subject.error))
