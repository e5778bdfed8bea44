"""`--target corosync=3.1`: which releases to judge for."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.cli.exit import Exit, fail
from hadoctor.probe.local_releases import with_installed
from hadoctor.target import DEFAULTS, PROGRAMS, Targets


def parse(texts: Iterable[str], default: Targets = DEFAULTS) -> Targets:
    """The last value for each program wins. Ends hadoctor if a release is unknown."""
    targets = default
    for text in texts:
        program, _, release = text.partition("=")
        try:
            targets = targets.with_(program, release)
        except KeyError:
            forms = "; ".join(f"{name}={'|'.join(known)}" for name, known in PROGRAMS.items())
            fail(
                f"--target takes {forms}; or an exact release, not {text!r}",
                Exit.USAGE,
            )
    return targets


def for_files(texts: Iterable[str], settings: Targets = DEFAULTS) -> Targets:
    """The chosen releases; for the other programs, those installed on this machine."""
    return with_installed(parse(texts, settings))
