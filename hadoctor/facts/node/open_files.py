"""How many files the cluster's daemons have open, and how many they may."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import varying


class FilesOfDaemon(NamedTuple):
    name: str
    pid: int
    used: int
    limit: int


@varying
class OpenFiles(NamedTuple):
    daemons: tuple[FilesOfDaemon, ...] = ()
