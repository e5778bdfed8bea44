"""Reads the files, folders and standard input that `check` is given."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import nullcontext
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.classify import Unread, unread_additions
from hadoctor.collect.inputs.counting import CONFIGURATIONS
from hadoctor.collect.inputs.embedded import is_script
from hadoctor.collect.inputs.file_content import read_stdin, too_large_message
from hadoctor.collect.inputs.files import (
    is_companion,
    maybe_pasted,
    subjects_at_paths,
    subjects_in_text,
)
from hadoctor.collect.inputs.folder_search import SearchOptions
from hadoctor.collect.inputs.host_setup import setup_subjects
from hadoctor.collect.inputs.notations import is_template
from hadoctor.collect.inputs.read_once import shared_reads
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.inputs.unsupported import NOTHING_TO_READ
from hadoctor.engine.config import Config
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.subject_streams import unique_files
from hadoctor.facts.templates import Template
from hadoctor.source import Source
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.engine.fix_files import Fixer


class Inputs(NamedTuple):
    """Everything that was read for one check."""

    items: tuple[Subject | Input, ...]
    given_names: tuple[str, ...]
    """The files and folders that were asked for, and the names of texts."""
    unread: tuple[Unread, ...] = ()
    has_folder: bool = False
    counted_kinds: frozenset[str] = frozenset()
    """The kinds of found files whose advice affects the exit code."""
    setups: tuple[Subject, ...] = ()
    """The subjects of the scopes SETUP, KEY and SYNTAX, which are checked besides the configurations."""
    counts_keys: bool = False
    """Whether a key beside a configuration affects the exit code in any folder."""
    unread_additions: tuple[Source, ...] = ()
    """The texts of the files in `unread` that may add something to a cluster."""

    @property
    def kind_by_path(self) -> dict[str, str]:
        """Returns the `Subject.file_kind` of each input."""
        subjects = (item for item in (*self.setups, *self.items) if isinstance(item, Subject))
        return {subject.input.path: subject.file_kind for subject in subjects}

    def with_unread_additions(self, search: SearchOptions) -> Inputs:
        additions = unread_additions(self.unread, search.root_by_path)
        return self._replace(unread_additions=tuple(additions))

    def with_other_subjects(self, search: SearchOptions, *texts: Source) -> Inputs:
        """Adds what the files and texts have besides configurations."""
        return self.with_setups(search, *texts).with_syntax(search, *texts)

    def with_setups(self, search: SearchOptions, *texts: Source) -> Inputs:
        """Adds the files and texts that set up a host. They are valid inputs without a configuration."""
        setups, too_large = setup_subjects(
            search.root_by_path, self.items, search.counted_kinds, texts
        )
        paths = {setup.input.path for setup in setups}
        items = [item for item in self.items if not _has_turned_out_readable(item, paths)]
        # A file that is refused anyway gets the limit as its reason.
        unread = {file.path: file for file in too_large}
        for at, item in enumerate(items):
            if isinstance(item, Input) and (file := unread.pop(item.path, None)):
                items[at] = (
                    item._replace(error=file.error) if item.error in NOTHING_TO_READ else item
                )
        # A document that is too large is only listed, but a script or playbook fails the run.
        items += (file for file in unread.values() if file.is_failure)
        listed = (Unread(file.path, file.error) for file in unread.values() if not file.is_failure)
        return self._replace(
            items=tuple(items),
            unread=(*self.unread, *listed),
            setups=(*self.setups, *setups),
            counts_keys=self.counts_keys or CONFIGURATIONS in search.requested_kinds,
            counted_kinds=self.counted_kinds | search.counted_kinds,
        )

    def with_syntax(self, search: SearchOptions, *texts: Source) -> Inputs:
        """Adds the syntax of the scripts, playbooks and templates. If that is why a file was not read, the
        file gets a finding, and no longer fails the run as an unreadable input."""
        plain = {
            item.input.path
            for item in self.items
            if isinstance(item, Subject) and _is_plain_text(item)
        }
        roots = {path: root for path, root in search.root_by_path.items() if path not in plain}
        if not roots and all(text.name in plain for text in texts):
            return self
        from hadoctor.collect.inputs.file_syntax import found_sources, syntax_subjects
        from hadoctor.facts.file_syntax import FileSyntax

        inputs = (
            item.input if isinstance(item, Subject) else item
            for item in (*self.items, *self.setups)
        )
        known = {item.path for item in inputs} | {file.path for file in self.unread}
        sources = (*found_sources(roots), *(text for text in texts if text.name not in plain))
        subjects = tuple(syntax_subjects(sources, known, roots, search.searched_files))
        rejected = {
            subject.input.path
            for subject in subjects
            if isinstance(syntax := subject.facts.get(FileSyntax), FileSyntax)
            and (syntax.is_rejected or syntax.misspelt_role_names)
        }
        items, unread = [], list(self.unread)
        for item in self.items:
            if isinstance(item, Input) and item.path in rejected and not item.is_failure:
                unread.append(Unread(item.path, item.error))
            elif not _has_turned_out_readable(item, rejected):
                items.append(item)
        return self._replace(
            items=tuple(items), unread=tuple(unread), setups=(*self.setups, *subjects)
        )

    def with_text(self, name: str, data: bytes, targets: Targets) -> Inputs:
        items = subjects_in_text(name, data, targets)
        return self._replace(
            items=(*self.items, *(without_other_text(item, targets, data) for item in items)),
            given_names=(*self.given_names, name),
        ).with_other_subjects(SearchOptions(), Source(name, data))


def _is_plain_text(subject: Subject) -> bool:
    """Returns whether a file is a configuration and nothing else, or has saved facts."""
    source = subject.source
    is_whole_file = source is None or (source.file is source and not is_script(source))
    has_tags = isinstance(subject.facts.get(Template), Template) or is_template(subject.input.path)
    return is_whole_file and not has_tags


def _has_turned_out_readable(item: Subject | Input, read_paths: Collection[str]) -> bool:
    """Returns whether an input had no configuration, but is or contains one of the files that were read."""
    if isinstance(item, Subject) or item.is_failure or item.kind not in ("unknown", "folder"):
        return False
    prefix = os.path.join(os.path.abspath(item.path), "")
    return any(f"{os.path.abspath(path)}{os.sep}".startswith(prefix) for path in read_paths)


def without_other_text(
    item: Subject | Input,
    targets: Targets,
    data: bytes | None = None,
    tell: Callable[[str], None] = lambda _: None,
) -> Subject | Input:
    """Returns the configurations in an input that is a paste, and any other input as it is. `data` is its
    content, unless it was read from a file. `tell` gets a note about what was not checked."""
    if text := maybe_pasted(item, data):
        from hadoctor.collect.pasted.mixed_input import config_to_check

        item, note = config_to_check(item, text.data, text.name if data is None else "-", targets)
        if note:
            tell(note)
    return item


def read_paths(paths: list[str], targets: Targets, config: Config) -> Inputs:
    """Reads files and folders for another program, each exactly as it is given."""
    unread: list[Unread] = []
    search = SearchOptions(False, config.counted_kinds, paths, config.excludes)
    with shared_reads():
        items = tuple(
            without_other_text(item, targets)
            for item in subjects_at_paths(paths, targets, unread, search)
        )
    inputs = Inputs(items, tuple(paths), tuple(unread), any(map(os.path.isdir, paths)))
    return inputs.with_unread_additions(search).with_other_subjects(search)


def read_arguments(
    paths: Sequence[str],
    targets: Targets,
    config: Config,
    *,
    stdin_name: str,
    is_pre_commit_hook: bool,
    fixer: Fixer | None,
    tell: Callable[[str], None],
) -> Inputs:
    """Reads the paths of a command line, in which `-` is standard input.

    A shell's wildcards may name a file twice, or one that belongs to a configuration, such as `hosts`: these
    are skipped. Of pasted text only the configurations are read, and `tell` gets a note about the rest.
    `fixer` fixes each input before the next one is read."""

    def in_stdin(data: bytes) -> Iterator[Subject | Input]:
        if len(data) > SIZE_MAX:
            yield Input(stdin_name, "unknown", too_large_message(data))
        else:
            for item in subjects_in_text(stdin_name, data, targets):
                yield without_other_text(item, targets, data, tell)

    items: list[Subject | Input] = []
    unread: list[Unread] = []
    texts: list[Source] = []
    seen: set[str] = set()
    named_paths = () if is_pre_commit_hook else paths
    search = SearchOptions(is_pre_commit_hook, config.counted_kinds, named_paths, config.excludes)
    # A fix changes files that later inputs may read.
    with nullcontext() if fixer else shared_reads():
        for number, path in enumerate(paths):
            if is_companion(path, paths):
                continue
            if path != "-":
                in_path = map(
                    partial(without_other_text, targets=targets, tell=tell),
                    unique_files(subjects_at_paths([path], targets, unread, search), seen),
                )
                items += fixer.fix_files(in_path) if fixer else in_path
            # Standard input can be read only once, even if `-` is given twice.
            elif path not in paths[:number]:
                data = read_stdin()
                texts.append(Source(stdin_name, data))
                items += fixer.fix_stdin(in_stdin(data), data) if fixer else in_stdin(data)
    names = tuple(stdin_name if path == "-" else path for path in paths)
    inputs = Inputs(tuple(items), names, tuple(unread), any(map(os.path.isdir, paths)))
    return inputs.with_unread_additions(search).with_other_subjects(search, *texts)
