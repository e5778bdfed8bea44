"""Chooses the releases to check for, from options such as `--target corosync=3.1` or `--target sles16`."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.cli.exit import Exit, fail
from hadoctor.collect.probe.local_releases import with_installed_releases
from hadoctor.target import DEFAULT_TARGETS, DISTRIBUTIONS, PROGRAMS, Targets


def parse_targets(texts: Iterable[str], default: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases that the values of --target choose. The last value for each program wins. Ends
    the program if a release is unknown."""
    targets = default
    for text in texts:
        program, _, release = text.partition("=") if "=" in text else ("distribution", "", text)
        try:
            targets = targets.with_(program, release)
        except KeyError:
            forms = "; ".join(f"{name}={'|'.join(known)}" for name, known in PROGRAMS.items())
            fail(
                f"--target takes {'|'.join(DISTRIBUTIONS)}; {forms};"
                f" or an exact version, not {text!r}",
                Exit.USAGE,
            )
    return targets


def targets_for_node(texts: Iterable[str], installed: Targets) -> Targets:
    """Returns the releases to check a node for: those that --target names, or else the installed ones. A
    distribution in --target is a planned upgrade, so its releases do not apply to the node yet."""
    return parse_targets(texts, installed).until_upgrade(installed)


def targets_for_files(texts: Iterable[str], settings: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases to check files for: the chosen ones, and for the other programs those installed
    on this machine."""
    return with_installed_releases(parse_targets(texts, settings))
