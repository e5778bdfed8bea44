"""Defines what a service was seen to use: its footprint. This module also runs under Python 3.6."""

from __future__ import annotations

from typing import NamedTuple


class Destination(NamedTuple):
    """A server that a service uses."""

    host: str
    """The name or the address."""
    port: int = 0
    """The TCP port; 0 if it is not known."""
    address: str = ""
    """The address of `host` on this node; empty if the name does not resolve."""
    place: str = ""
    """The line that names it; empty if only an open connection shows it."""
    pool: str = ""
    """The same text for servers that can replace each other; empty if there is no other server."""
    is_outside_cluster: bool = True
    """Whether neither the server nor the way to it moves with a resource. Only then can another node be
    expected to reach it before a move."""

    @property
    def endpoint(self) -> str:
        """Returns the host with the port, if that is known."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{host}:{self.port}" if self.port else self.host


class Account(NamedTuple):
    """A user or a group with which a process runs."""

    name: str
    owns_shared_files: bool = False
    """Whether it writes to a file system that the cluster moves, so that its ID matters."""


class Membership(NamedTuple):
    """A further group of a process's user."""

    user: str
    group: str
    path: str = ""
    """A file that this group gives access to; empty if such files may be on shared storage."""


class OpenFile(NamedTuple):
    """A file or folder that a service has open or names, and may use without the rights of root."""

    path: str
    user: str
    access: str
    """r or w."""


class Program(NamedTuple):
    """An executable file or a script that a process runs."""

    path: str
    """The path by which it was started, which may be a link."""
    real_path: str = ""
    has_capabilities: bool = False


class Footprint(NamedTuple):
    """What the processes of a resource use on one node. Where it does not run, only `destinations` has
    entries: those that its files name."""

    programs: tuple[Program, ...] = ()
    modules: tuple[str, ...] = ()
    """The libraries that were loaded at run time. The programs themselves name all others."""
    library_folders: tuple[str, ...] = ()
    """The folders with libraries in which the dynamic linker does not search by default."""
    deleted_libraries: tuple[str, ...] = ()
    """The file names of the libraries that are still in use, but were removed or replaced."""
    users: tuple[Account, ...] = ()
    groups: tuple[str, ...] = ()
    """The groups that the processes were given, although their user is not a member."""
    memberships: tuple[Membership, ...] = ()
    open_files: tuple[OpenFile, ...] = ()
    destinations: tuple[Destination, ...] = ()
