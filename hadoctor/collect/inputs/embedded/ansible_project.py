"""Lists the files of the Ansible project that a file belongs to, and tells which of them hold variables."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from functools import cached_property
from itertools import islice

from hadoctor.collect.inputs.embedded import DOCUMENTS
from hadoctor.collect.inputs.file_content import head_of
from hadoctor.collect.inputs.git_index import repository_root, run_git
from hadoctor.collect.inputs.read_once import read_once
from hadoctor.collect.inputs.unsupported import PROGRAM_SUFFIXES

_MAX_FILES = 20_000
_MAX_UNTRACKED_FILES = 2_000
"""Without Git, a directory with more files is probably not one project."""
_MAX_FILE_SIZE = 2 * 1024 * 1024
_MAX_TOTAL_SIZE = 64 * 1024 * 1024
_WITHOUT_ASSIGNMENTS = (
    *DOCUMENTS,
    *PROGRAM_SUFFIXES,
    *".txt .log .html .css .svg .xml .png .jpg .gif .ico .pdf .zip .gz .rpm .deb .cs .java .map".split(),
)
_INVENTORY = re.compile(r"(?:inventor|hosts).*\.(?:py|txt)\Z")
_PROJECT_FOLDER = re.compile(
    r"/(?:roles/.*|(?:tasks|handlers|templates|defaults|vars|playbooks|plays)(?:/[^/]+)?"
    r"|(?:inventor(?:y|ies)/(?:[^/]+/)?)?(?:group|host)_vars(?:/[^/]+)?)\Z"
)
"""The end of the path of a directory that is inside a project."""
_VARIABLES_PATH = re.compile(
    r"(?:^|/)(?:(?:group|host)_vars|defaults|vars)/(?:[^/]+/)?[^/]+\.(?:ya?ml|json)\Z"
    r"|(?:^|/)(?:group|host)_vars/(?:[^/]+/)?[\w-]+\Z"
)
_WORDS_ONLY = bytes(byte if re.match(rb"\w", bytes([byte])) else ord(" ") for byte in range(256))


def project_of(name: str) -> Project | None:
    """Returns the project of a file: what its Git repository tracks, or else the directories around it."""
    if not os.path.isfile(name):
        return None
    folder = os.path.realpath(os.path.dirname(name))
    if root := repository_root(folder):
        project = read_once(_tracked_project, root)
        if real_path(name) in project.paths:
            return project
    while folder != root and (inner := _PROJECT_FOLDER.search(folder[len(root or "") :])):
        folder = folder.removesuffix(inner[0])
    return read_once(_untracked_project, folder)


def _tracked_project(root: str) -> Project:
    names = []
    with suppress(OSError):
        names = os.fsdecode(run_git("ls-files", "-z", root=root).stdout).split("\0")[:-1]
    return Project(root, [os.path.join(root, name) for name in names], _MAX_FILES)


def _untracked_project(root: str) -> Project:
    paths: list[str] = []
    for folder, folders, files in islice(os.walk(root), _MAX_UNTRACKED_FILES):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        paths += (os.path.join(folder, name) for name in sorted(files))
        if len(paths) > _MAX_UNTRACKED_FILES:
            break
    return Project(root, paths, _MAX_UNTRACKED_FILES)


class Project:
    """The files of a project, by their absolute paths. They are read on first use."""

    def __init__(self, root: str, paths: list[str], limit: int) -> None:
        self.root = root
        self.paths = dict.fromkeys(paths)
        self._limit = limit

    @cached_property
    def texts(self) -> dict[str, bytes]:
        """The files that may assign or use a variable; none if there are too many to read them all."""
        if len(self.paths) > self._limit:
            return {}
        texts: dict[str, bytes] = {}
        size = 0
        for path in self.paths:
            is_unrelated = path.lower().endswith(_WITHOUT_ASSIGNMENTS)
            if is_unrelated and not _INVENTORY.search(self.relative(path)):
                continue
            with suppress(OSError):
                data = head_of(path, _MAX_FILE_SIZE)
                if b"\0" not in data and not data.startswith(b"$ANSIBLE_VAULT"):
                    texts[path] = data
                    size += len(data)
            if size > _MAX_TOTAL_SIZE:
                return {}
        return texts

    @cached_property
    def _words(self) -> dict[str, frozenset[bytes]]:
        return {
            path: frozenset(data.translate(_WORDS_ONLY).split())
            for path, data in self.texts.items()
        }

    def paths_with(self, word: str) -> list[str]:
        """Returns the files that mention a word."""
        encoded = word.encode()
        return [path for path, words in self._words.items() if encoded in words]

    def paths_with_any(self, words: set[bytes]) -> set[str]:
        return {path for path, own in self._words.items() if not own.isdisjoint(words)}

    def relative(self, path: str) -> str:
        return path[len(self.root) :].lstrip(os.sep)

    def is_variables_file(self, path: str) -> bool:
        """Returns whether Ansible takes the top-level keys of a file for variables."""
        if _VARIABLES_PATH.search(self.relative(path)):
            return True
        name = os.fsencode(os.path.basename(path))
        return name.endswith((b".yml", b".yaml")) and name in self._loaded_names

    @cached_property
    def _loaded_names(self) -> set[bytes]:
        """The names of the files that `vars_files` and `include_vars` load."""
        directives = (
            directive
            for word in ("vars_files", "include_vars")
            for path in self.paths_with(word)
            for directive in re.findall(
                rb"(?:vars_files|include_vars):.*(?:\s+(?:- (?!\w+:)|file:).*)*", self.texts[path]
            )
        )
        return {name for text in directives for name in re.findall(rb"[\w.-]+\.ya?ml", text)}

    def is_inside(self, path: str) -> bool:
        """Returns false for a link that leaves the project. A report must not quote such a file."""
        return os.path.realpath(path).startswith(os.path.join(self.root, ""))


def real_path(name: str) -> str:
    """Returns the path under which a project lists a file."""
    folder, base = os.path.split(name)
    return os.path.join(os.path.realpath(folder), base)


def name_like(path: str, other_name: str) -> str:
    """Returns the name of a file in reports: relative, if that of the file that leads to it is."""
    if os.path.isabs(other_name):
        return path
    return ("./" if other_name.startswith("./") else "") + os.path.relpath(path)
