"""Searches a folder for configurations, reads them, and marks each with its kind.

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
    COUNTED_BY_CHECK,
    DOCUMENTS,
    SCRIPTS,
    TEMPLATE_FILES,
    kind_of_plain_file,
    notations_in,
    other_notations,
)
from hadoctor.collect.inputs.file_content import os_error_text
from hadoctor.collect.inputs.git_index import run_git
from hadoctor.collect.inputs.host_setup import may_have_steps, setup_content
from hadoctor.collect.inputs.notations import CONF, CONTINUATION, CRM, notation_by_name
from hadoctor.collect.inputs.unsupported import ONLY_QUOTES, PROGRAM_SUFFIXES
from hadoctor.facts.subject import Certainty, Input, Subject


@dataclass(frozen=True)
class SearchOptions:
    """How the files of a folder are chosen."""

    is_pre_commit_hook: bool = False
    """Whether only the files that Git tracks are read, and a file that is passed is treated as one that a
    search has found."""
    requested_kinds: Collection[str] = ()
    """The kinds of files that `--count` adds."""
    named_paths: Collection[str] = ()
    """The paths that the user has named. A file among them counts, even if it is also found in a folder."""
    is_excluded: Callable[[str], bool] = lambda _path: False
    """Returns whether the setting `exclude` covers a file or directory that the search has found."""
    root_by_path: dict[str, str | None] = field(default_factory=dict)
    """Collects the files that were named, and the found ones that may set up a cluster or a host. Each
    has its `Subject.search_root`."""
    searched_files: list[str] = field(default_factory=list)
    """Collects all files in the searched directories."""

    @property
    def counted_kinds(self) -> frozenset[str]:
        """Returns the kinds of files whose advice affects the exit code."""
        by_default = () if self.is_pre_commit_hook else COUNTED_BY_CHECK
        return frozenset((*by_default, *self.requested_kinds))

    @cached_property
    def named_files(self) -> set[str]:
        """Returns the real paths of the named files. Each of a thousand named folders asks for them."""
        return {os.path.realpath(path) for path in self.named_paths if os.path.isfile(path)}


_EXCLUDED = "excluded by the settings"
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
    try:
        process = run_git("--literal-pathspecs", "ls-files", "-z", "--", path)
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
    files = list(tracked_files(path) if search.is_pre_commit_hook else walk(path))
    search.searched_files.extend(file for file in files if isinstance(file, str))
    for subject in _read_selected(files, read, path, unread, search):
        has_configuration = has_configuration or _is_configuration(subject)
        yield subject
    if not has_configuration and not search.is_pre_commit_hook:
        which = " that can be checked" if unread[before:] else "; for logs, use 'hadoctor history'"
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
    """Yields the configurations in `files`, and adds the skipped files to `unread`. The files with one plain
    notation come first."""
    named = search.named_files
    others, programs = [], []
    has_plain_file = False
    for file in files:
        chosen = _classify_and_record(file, root, search) if isinstance(file, str) else file
        if isinstance(chosen, Input) and chosen.path != root and search.is_excluded(chosen.path):
            chosen = Unread(chosen.path, _EXCLUDED)
        if chosen is None:
            if isinstance(file, str) and file.endswith(PROGRAM_SUFFIXES):
                programs.append(file)
            continue
        has_plain_file = has_plain_file or _looks_plain(chosen)
        if isinstance(chosen, Unread):
            unread.append(chosen)
        elif isinstance(chosen, Input):
            yield chosen
        elif named and os.path.realpath(chosen.path) in named:
            yield from read(chosen.path, None)
        elif why := skip_reason(chosen.path, root):
            if chosen.is_certainly_configuration:
                unread.append(Unread(chosen.path, why))
        elif chosen.file_kind:
            others.append(chosen)
        else:
            yield from _read_plain(chosen, read(chosen.path, root), unread, search)
    # Other files are only compared with a plain configuration, and fixed with it, on request.
    main_kinds = search.requested_kinds if has_plain_file else search.counted_kinds
    for chosen in others:
        counts = chosen.file_kind in search.counted_kinds
        for item in _read_other(chosen, read(chosen.path, root), unread, counts=counts):
            if isinstance(item, Input):
                yield item
                continue
            optional = frozenset() if chosen.file_kind in main_kinds else notations_in(item)
            yield item._replace(file_kind=chosen.file_kind, optional_notations=optional)
    unread += unread_programs(programs, root)


def _classify_and_record(file: str, root: str, search: SearchOptions) -> ChosenFile | Unread | None:
    """Classifies a file, and adds it to `root_by_path` unless it is unrelated. Most files are, so both
    decisions share one read."""
    content = setup_content(file, root)
    chosen = classify_file(file, content)
    if chosen or (content and may_have_steps(content)):
        is_named = search.named_files and os.path.realpath(file) in search.named_files
        if not is_named and search.is_excluded(file):
            return Unread(file, _EXCLUDED) if chosen else None
        search.root_by_path[file] = None if is_named else root
    return chosen


def _read_plain(
    chosen: ChosenFile,
    subjects: Iterable[Subject | Input],
    unread: list[Unread],
    search: SearchOptions,
) -> Iterator[Subject | Input]:
    """Yields the configurations of a file with one plain notation."""
    for subject in subjects:
        if isinstance(subject, Subject) and _quotes_conf(subject):
            why = "notes with a corosync.conf; give it by name to check it"
            unread.append(Unread(chosen.path, why))
        elif isinstance(subject, Subject):
            yield _mark_plain(_mark_alternative(subject, chosen), chosen, search)
        elif subject.is_failure or subject.kind != "unknown" or not subject.path.endswith(".sh"):
            yield subject
        elif subject.error != ONLY_QUOTES:
            # The script runs crm in a way that hadoctor does not support.
            unread.append(Unread(subject.path, subject.error))


def _looks_plain(file: ChosenFile | Unread | Input) -> bool:
    """Returns whether a file has one plain notation, or the name of a corosync.conf or of crm text."""
    if isinstance(file, ChosenFile):
        return bool(file.notation)
    name = os.path.basename(file.path)
    return name == CONF or notation_by_name(name) == CRM


def _mark_alternative(subject: Subject, chosen: ChosenFile) -> Subject:
    """Marks a file such as `conf_templates/udpu.conf` as a separate example: such files are alternatives,
    not the copies of several nodes."""
    folder, name = os.path.split(chosen.path)
    is_choice = folder.endswith("templates") and chosen.notation == CONF and CONF not in name
    return subject._replace(example_key=chosen.path) if is_choice else subject


def _mark_plain(subject: Subject, chosen: ChosenFile, search: SearchOptions) -> Subject:
    """Marks a file that has turned out to be a script or notes. Embedded configurations in other notations,
    such as pcs commands behind ssh in a crm script, are treated as scripts."""
    if subject.saved_facts_path:
        return subject
    embedded = other_notations(subject, chosen.notation)
    return subject._replace(
        file_kind=kind_of_plain_file(subject) or (SCRIPTS if embedded else ""),
        optional_notations=frozenset() if SCRIPTS in search.requested_kinds else embedded,
    )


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
    if chosen.file_kind != TEMPLATE_FILES:
        return chosen.file_kind == CONFIGURATIONS
    is_whole_file = subject.source is not None and subject.source.file is subject.source
    return is_whole_file and not notation_by_name(
        os.path.splitext(os.path.basename(chosen.path))[0]
    )


def _read_other(
    chosen: ChosenFile,
    file_subjects: Iterable[Subject | Input],
    unread: list[Unread],
    *,
    counts: bool,
) -> Iterator[Subject | Input]:
    """Yields the configurations of a file that has a `file_kind`, and lists in `unread` those that
    cannot be checked."""
    for subject in file_subjects:
        if (
            isinstance(subject, Subject)
            and _is_chosen_by_content(subject, chosen)
            and _is_notes(subject)
        ):
            unread.append(Unread(chosen.path, "notes with crm text; give it by name to check it"))
        elif isinstance(subject, Subject) or _fails_the_run(subject, chosen, counts=counts):
            yield subject
        elif (
            subject.kind != "unknown"
            or (chosen.is_certainly_configuration and not chosen.may_only_quote)
            or configures_cluster(chosen.path)
        ):
            unread.append(Unread(subject.path, subject.error))


def _fails_the_run(item: Input, chosen: ChosenFile, *, counts: bool) -> bool:
    """Returns whether a file that was not read fails the run, instead of only being listed."""
    if counts and item.kind != "unknown":
        return True
    # Any long text with one crm statement is taken for crm text, until it has too many other lines.
    is_notes = chosen.file_kind == DOCUMENTS or (chosen.file_kind, item.kind) == (
        CONFIGURATIONS,
        CRM,
    )
    if is_notes or not item.is_failure:
        return False
    return chosen.is_certainly_configuration or configures_cluster(chosen.path)
