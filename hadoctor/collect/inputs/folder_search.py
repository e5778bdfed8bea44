"""Searches a folder for configurations, reads them, and marks those whose findings do not affect the exit
code.

To recognise a file, it reads the first 64 KiB. It reads all of a document, shell script or playbook.
`host_setup` has its own limit.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property

from hadoctor.collect.inputs.classify import (
    ChosenFile,
    Unread,
    classify_file,
    configures_cluster,
    skip_reason,
    unread_programs,
)
from hadoctor.collect.inputs.counting import (
    CONFIGURATIONS,
    COUNTED_IF_ALONE,
    SCRIPTS,
    TEMPLATE_FILES,
    notations_in,
    optional_kind_of,
    uncounted_notations,
)
from hadoctor.collect.inputs.file_content import os_error_text
from hadoctor.collect.inputs.git_index import GIT
from hadoctor.collect.inputs.host_setup import may_have_steps, setup_content
from hadoctor.collect.inputs.notations import CONF, CONTINUATION, CRM, notation_by_name
from hadoctor.collect.inputs.unsupported import ONLY_QUOTES, PROGRAM_SUFFIXES
from hadoctor.facts.subject import Certainty, Input, Subject
from hadoctor.facts.subject_streams import mark_uncounted


@dataclass(frozen=True)
class SearchOptions:
    """How the files of a folder are chosen."""

    is_pre_commit_hook: bool = False
    """Whether only the files that Git tracks are read, and a file that is passed is treated as one that a
    search has found."""
    counted_kinds: Collection[str] = ()
    """The further kinds of files whose findings affect the exit code, as chosen with `--count`."""
    named_paths: Collection[str] = ()
    """The paths that the user has named. A file among them counts, even if it is also found in a folder."""
    root_by_path: dict[str, str | None] = field(default_factory=dict)
    """Collects the files that were named, and the found ones that may set up a cluster or a host. Each
    has its `Subject.search_root`."""

    @cached_property
    def named_files(self) -> set[str]:
        """Returns the real paths of the named files. Each of a thousand named folders asks for them."""
        return {os.path.realpath(path) for path in self.named_paths if os.path.isfile(path)}


_PRIVATE_FOLDERS = ("lost+found", "nssdb", "qdevice", "qnetd")
"""Folders that only root can read, and that never hold a configuration."""


def walk(path: str) -> Iterator[str | Unread | Input]:
    """Yields the files in a folder and its subfolders, in order, without hidden folders. An Input is a
    folder that cannot be read."""
    errors: list[OSError] = []
    root_prefix = os.path.join(os.path.realpath(path), "")
    for folder, folders, files in os.walk(path, onerror=errors.append):
        folders[:] = sorted(folder for folder in folders if not folder.startswith("."))
        yield from map(os.path.join(folder, "").__add__, sorted(files))
        for link in filter(os.path.islink, (os.path.join(folder, name) for name in folders)):
            if not os.path.join(os.path.realpath(link), "").startswith(root_prefix):
                yield Unread(link, "a link to another folder; give it by name to check it")
    for error in errors:
        name = str(error.filename)
        private = name != path and os.path.basename(name) in _PRIVATE_FOLDERS
        yield (
            Unread(name, os_error_text(error))
            if private
            else Input(name, "folder", os_error_text(error))
        )


def tracked_files(path: str) -> Iterator[str | Input]:
    """Yields the files of `walk` that Git tracks, or would after the next commit."""
    import subprocess

    command = (*GIT, "--literal-pathspecs", "ls-files", "-z", "--", path)
    try:
        process = subprocess.run(command, capture_output=True, check=False)
    except OSError as error:
        yield Input(path, "folder", f"git: {os_error_text(error)}")
        return
    if process.returncode:
        yield Input(path, "folder", f"git: {os.fsdecode(process.stderr).strip()}")
    files = {os.path.split(name) for name in os.fsdecode(process.stdout).split("\0") if name}
    hidden = {
        folder
        for folder in {folder for folder, _ in files}
        if re.search(r"(?:^|/)\.[^./]", os.path.relpath(folder or ".", path))
    }
    for folder, name in sorted(files, key=lambda file: (file[0].split("/"), file[1])):
        file = os.path.join(folder, name)
        if folder not in hidden and os.path.lexists(file) and not os.path.isdir(file):
            yield file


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
        which = " that can be checked" if unread[before:] else "; for logs, use 'hadoctor history'"
        yield Input(path, "folder", f"no cluster configuration in this folder{which}")


def scripts_and_notes(
    items: Iterable[Subject | Input], counted_kinds: Collection[str]
) -> Iterator[str]:
    """Yields the paths of the scripts and notes that count only because release 0.1 read them."""
    for item in items:
        if isinstance(item, Input) or item.search_root is None:
            continue
        kind = optional_kind_of(item)
        if kind and kind not in counted_kinds:
            chosen = classify_file(item.input.path)
            if isinstance(chosen, ChosenFile) and not chosen.optional_kind:
                yield item.input.path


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

    named = search.named_files
    optional, unlikely, programs = [], {}, []
    nothing_read = True
    # A folder that passed with hadoctor 0.1 must still pass. So further kinds of files affect the exit code
    # without `--count` only if that release would not have read any file here. In a hook they never
    # count in full: only their mistakes fail a commit.
    has_no_file_of_release_0_1 = not search.is_pre_commit_hook
    for file in files:
        chosen = _classify_and_record(file, root, search) if isinstance(file, str) else file
        if chosen is None:
            if isinstance(file, str) and file.endswith(PROGRAM_SUFFIXES):
                programs.append(file)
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
            for subject in _read_counted(chosen, read(chosen.path, root), unread, search):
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
            yield from _read_unlikely(chosen, read(chosen.path, root), unread, search)
        elif chosen.is_certainly_configuration:
            unread.append(Unread(chosen.path, why))
    unread += unread_programs(programs, root)


def _classify_and_record(file: str, root: str, search: SearchOptions) -> ChosenFile | Unread | None:
    """Classifies a file, and adds it to `root_by_path` unless it is unrelated. Most files are, so both
    decisions share one read."""
    content = setup_content(file, root)
    chosen = classify_file(file, content)
    if chosen or (content and may_have_steps(content)):
        is_named = search.named_files and os.path.realpath(file) in search.named_files
        search.root_by_path[file] = None if is_named else root
    return chosen


def _read_counted(
    chosen: ChosenFile,
    subjects: Iterable[Subject | Input],
    unread: list[Unread],
    search: SearchOptions,
) -> Iterator[Subject | Input]:
    """Yields the configurations of a file that always counts."""
    for subject in subjects:
        if isinstance(subject, Subject) and _quotes_conf(subject):
            why = "notes with a corosync.conf; give it by name to check it"
            unread.append(Unread(chosen.path, why))
        elif isinstance(subject, Input) and _is_script_for_the_list(subject, search):
            if subject.error != ONLY_QUOTES:
                unread.append(Unread(subject.path, subject.error))
        else:
            yield _mark_uncounted_parts(_mark_alternative(subject, chosen), chosen, search)


def _is_script_for_the_list(item: Input, search: SearchOptions) -> bool:
    """Returns whether a hook passes this script with crm commands, none of which was read. Only a mistake
    in a script stops a commit."""
    is_lenient = search.is_pre_commit_hook and SCRIPTS not in search.counted_kinds
    return is_lenient and item.kind == "unknown" and item.path.endswith(".sh")


def _read_unlikely(
    chosen: ChosenFile,
    subjects: Iterable[Subject | Input],
    unread: list[Unread],
    search: SearchOptions,
) -> Iterator[Subject | Input]:
    """Reads a probable copy or test data in a folder that has nothing else. Such a folder passed with
    hadoctor 0.1, and must not fail for having no configuration."""
    if search.is_pre_commit_hook:
        return _read_optional(chosen, subjects, unread, counts=False)
    return _read_counted(chosen, subjects, unread, search)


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
    from hadoctor.facts.pacemaker_file import PacemakerFile
    from hadoctor.facts.templates import Template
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
    # A line that resembles a statement is a typo rather than prose.
    places = [
        refusal.at
        for refusal in file.refusals
        if refusal.stage is RefusalStage.SYNTAX and not refusal.suggestion
    ]
    # A lost backslash is a typo too. It breaks its own line and the next one.
    continued = {at.line for at in places if re.match(CONTINUATION, at.text)}
    return sum(continued.isdisjoint((at.line, at.line + 1)) for at in places) > 2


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
        elif (
            subject.kind != "unknown"
            or (chosen.is_certainly_configuration and not chosen.may_only_quote)
            or configures_cluster(chosen.path)
        ):
            unread.append(Unread(subject.path, subject.error))
