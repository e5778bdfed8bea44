"""Asks Git which files it has, would add, or changes in the next commit.

A repository can come from a stranger, for example in an archive. So `run_git` is the only way to start
Git."""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from subprocess import CompletedProcess

_GIT = ("git", "--no-pager", "-c", "core.fsmonitor=", "-c", f"core.hooksPath={os.devnull}")
"""A repository's settings can name any program as the pager, the file system monitor or a hook."""
_NO_FETCHING = {"GIT_NO_LAZY_FETCH": "1", "GIT_ALLOW_PROTOCOL": ""}
"""A partial clone fetches missing objects, with a program that its settings can name too."""
_REPOSITORY_VARIABLES = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR")
"""In a hook, these point to the repository of the commit."""
_TIMEOUT_SECONDS = 60
"""Git waits forever if one of its files is a named pipe."""


def run_git(*arguments: str, root: str | None = None) -> CompletedProcess[bytes]:
    """Runs a query in the working tree `root`, or in the current directory. Raises OSError if Git cannot be
    started or does not answer.

    Use only queries that do not read the content of files, because that would run the repository's
    filters."""
    import subprocess

    environment = {**os.environ, **_NO_FETCHING}
    if root not in (None, repository_root()):
        for name in _REPOSITORY_VARIABLES:
            environment.pop(name, None)
    try:
        return subprocess.run(
            (*_GIT, *arguments),
            cwd=root,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_TIMEOUT_SECONDS,
            check=False,
        )
    except subprocess.TimeoutExpired as error:
        raise TimeoutError(f"no answer in {_TIMEOUT_SECONDS} s") from error


def repository_root(directory: str = ".") -> str | None:
    """Returns the top of the working tree that has this directory."""
    with suppress(OSError):
        directory, name = os.path.realpath(directory), "."
        while name:
            if os.path.exists(os.path.join(directory, ".git")):
                return directory
            directory, name = os.path.split(directory)
    return None


def is_in_git(path: str) -> bool | None:
    """Returns whether Git has a file or would add it.

    The result is None if a filter such as git-crypt may encrypt the file. Raises OSError if the file is in a
    repository about which Git cannot be asked."""
    directory, name = os.path.split(path)
    # Of a symbolic link, Git stores only the name of the target.
    if os.path.islink(path) or (root := repository_root(directory)) is None:
        return False
    relative = os.path.relpath(os.path.join(os.path.realpath(directory), name), root)
    # Without the dot, Git would give a leading colon a special meaning.
    relative = os.path.join(".", relative)
    # A file that Git already tracks does not count as ignored.
    ignored = run_git("check-ignore", "--quiet", "--", relative, root=root)
    if ignored.returncode == 0:
        return False
    if ignored.returncode != 1:
        raise _error_of(ignored)
    attribute = run_git("check-attr", "filter", "--", relative, root=root)
    if attribute.returncode:
        raise _error_of(attribute)
    return attribute.stdout.endswith((b": unspecified\n", b": unset\n")) or None


def git_answer(path: str) -> tuple[bool | None, str]:
    """Returns the result of `is_in_git`, and the reason if Git cannot be asked."""
    try:
        return is_in_git(path), ""
    except OSError as error:
        return None, f"git: {error.strerror or error}"


def _error_of(process: CompletedProcess[bytes]) -> OSError:
    reason = os.fsdecode(process.stderr).partition("\n")[0].removeprefix("fatal: ")
    return OSError(reason or f"exit code {process.returncode}")


def untouched_by_commit(paths: Iterable[str]) -> frozenset[str] | None:
    """Returns those paths that the next commit does not change.

    The result is None if nothing is staged, and empty if Git fails."""
    if not (candidates := set(paths)) or (root := repository_root()) is None:
        return frozenset()
    options = ("--cached", "--name-only", "--no-renames", "--no-ext-diff", "--no-textconv", "-z")
    try:
        process = run_git("diff", *options, root=root)
    except OSError:
        return frozenset()
    if process.returncode:
        return frozenset()
    names = filter(None, os.fsdecode(process.stdout).split("\0"))
    staged = {os.path.realpath(os.path.join(root, name)) for name in names}
    if not staged:
        return None
    return frozenset(
        path
        for path in candidates
        if os.path.lexists(path) and os.path.realpath(path) not in staged
    )


def committed_lines(path: str) -> frozenset[bytes] | None:
    """Returns the lines that a file has in the last commit; None if that does not have the file."""
    if (root := repository_root()) is None:
        return None
    with suppress(OSError):
        name = f"HEAD:{os.path.relpath(os.path.realpath(path), root)}"
        # Unlike `git show`, this runs no filter.
        if not (process := run_git("cat-file", "blob", name, root=root)).returncode:
            return frozenset(process.stdout.splitlines())
    return None


def committed_content(path: str) -> bytes | None:
    """Returns the content of a file in the last commit of its own repository; None if there is no such commit
    or file. Raises OSError if Git cannot be asked."""
    directory, name = os.path.split(path)
    if (root := repository_root(directory)) is None:
        return None
    relative = os.path.relpath(os.path.join(os.path.realpath(directory), name), root)
    found = run_git("rev-parse", "--quiet", "--verify", f"HEAD:{relative}", root=root)
    if found.returncode == 1:
        return None
    if not found.returncode:
        found = run_git("cat-file", "blob", found.stdout.decode().strip(), root=root)
    if found.returncode:
        raise _error_of(found)
    return found.stdout
