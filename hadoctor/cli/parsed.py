"""The parsed options that the commands share. Does not import typer."""

from __future__ import annotations

from typing import NamedTuple

DEFAULT_PATHS = ("/etc/corosync/corosync.conf",)


class Options(NamedTuple):
    """The options of `hadoctor check`, with their defaults."""

    paths: tuple[str, ...] = DEFAULT_PATHS
    format: str = "human"
    output: tuple[str, ...] = ()
    select: tuple[str, ...] = ()
    ignore: tuple[str, ...] = ()
    target: tuple[str, ...] = ()
    fail_on: str = "warning"
    exit_zero: bool = False
    statistics: bool = False
    fix: bool = False
    unsafe_fixes: bool = False
    diff: bool = False
    ask: bool = False
    verdict: bool = False
    stdin_name: str = "<stdin>"
    config: str | None = None
    no_config: bool = False
    color: str = "auto"
    verbose: bool = False
    full: bool = False
    open: bool = False
    platform: str | None = None
    profile: str | None = None
    pedantic: bool = False
    baseline: str | None = None
    write_baseline: str | None = None
    no_baseline: bool = False
    fixable: tuple[str, ...] = ()
    unfixable: tuple[str, ...] = ()
    show_files: bool = False
    pre_commit: bool = False
    counted: tuple[str, ...] = ()
    probe: bool = False
    """Only `diagnose` has this one."""

    @property
    def names(self) -> list[str]:
        """The paths, with its name for standard input."""
        return [self.stdin_name if path == "-" else path for path in self.paths]


DEFAULTS = Options()


def for_diagnosis(options: Options, *, elsewhere: bool) -> Options:
    """Settings next to this node's corosync.conf say nothing about a cluster `elsewhere`."""
    return options._replace(paths=() if elsewhere else DEFAULT_PATHS)
