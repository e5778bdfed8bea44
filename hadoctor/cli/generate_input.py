"""Reads the input of `hadoctor generate`: a description file, an existing cluster, or options."""

from __future__ import annotations

import os
import sys
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.progress import showing_progress
from hadoctor.util.encoding import decode_text

if TYPE_CHECKING:
    from collections.abc import Iterator

    from hadoctor.facts.subject import Input, Subject
    from hadoctor.generate.options import DescriptionOptions
    from hadoctor.target import Targets


MAX_DESCRIPTION_BYTES = 1 << 20
THIS_NODE = "node"
"""The value of `--from` that means this node."""


class DescriptionText(NamedTuple):
    """The description of a cluster, before it is parsed."""

    text: str
    """The description as TOML."""
    path: str | None = None
    """The file that the text comes from. Only then do line numbers mean something to the user."""
    dropped_parts: tuple[str, ...] = ()
    """Parts of the existing cluster that are not kept."""


def load_description(
    path: str | None, origin: str | None, cluster_options: DescriptionOptions
) -> DescriptionText:
    """Returns the description from the file `path`, or from the existing cluster `origin` and the options.
    Ends the program if there is nothing to generate."""
    from hadoctor.generate.options import DescriptionOptions, with_options
    from hadoctor.generate.toml_text import to_toml

    if path is not None:
        if origin is not None or cluster_options != DescriptionOptions():
            fail("pass either a description, or --from and options, not both", Exit.USAGE)
        return DescriptionText(_read_description(path), "<stdin>" if path == "-" else path)
    data: dict[str, Any] = {}
    dropped: tuple[str, ...] = ()
    if origin is not None:
        data, dropped = _describe_existing(origin)
    elif cluster_options == DescriptionOptions():
        fail(
            "nothing to generate: pass a description file, --from, or --name and --node", Exit.USAGE
        )
    merged = with_options(data, cluster_options)
    if isinstance(merged, str):
        fail(merged, Exit.USAGE)
    return DescriptionText(to_toml(merged), None, dropped)


def _read_description(path: str) -> str:
    try:
        if path == "-":
            data = sys.stdin.buffer.read(MAX_DESCRIPTION_BYTES + 1)
        else:
            with open(path, "rb") as stream:
                data = stream.read(MAX_DESCRIPTION_BYTES + 1)
    except OSError as error:
        fail(f"{path}: {(error.strerror or str(error)).lower()}", Exit.INPUT)
    if len(data) > MAX_DESCRIPTION_BYTES:
        fail(f"{path}: larger than {MAX_DESCRIPTION_BYTES >> 20} MiB", Exit.INPUT)
    try:
        return decode_text(data)
    except UnicodeDecodeError as error:
        fail(f"{path}: not UTF-8 (byte {error.start})", Exit.USAGE)


def _describe_existing(origin: str) -> tuple[dict[str, Any], tuple[str, ...]]:
    """Returns the description of an existing cluster as data, and the parts of the cluster that it leaves
    out."""
    from hadoctor.engine.withholding import configurations_of, withheld_values
    from hadoctor.generate.from_existing import describe_existing_cluster
    from hadoctor.target import DEFAULT_TARGETS
    from hadoctor.util.secrets import mask_line

    unreadable: list[str] = []
    with showing_progress("reading the existing cluster"):
        inputs, targets = _read_existing(origin)
        subjects = list(inputs)
        existing = describe_existing_cluster(
            _noting_unreadable(iter(subjects), unreadable), targets.corosync
        )
    if isinstance(existing, str):
        # A file that could not be read may be the one that is missing.
        fail(list(dict.fromkeys(unreadable)) or f"{origin}: {existing}", Exit.INPUT)
    versions = {
        program: getattr(targets, program).name
        for program in ("corosync", "pacemaker", "crmsh")
        if getattr(targets, program).name != getattr(DEFAULT_TARGETS, program).name
    }
    values = withheld_values((), configurations_of(subjects))
    dropped = tuple(mask_line(values.mask(part)) for part in existing.dropped_parts)
    return {**existing.data, **({"versions": versions} if versions else {})}, dropped


def _noting_unreadable(
    subjects: Iterator[Subject | Input], unreadable: list[str]
) -> Iterator[Subject | Input]:
    """Yields the subjects, and appends a message to `unreadable` for each one that could not be read."""
    from hadoctor.facts import Missing, Unknown
    from hadoctor.facts.subject import Input
    from hadoctor.model.corosync import Corosync

    for subject in subjects:
        if isinstance(subject, Input):
            if subject.error:
                unreadable.append(f"{subject.path}: {subject.error}")
        else:
            corosync = subject.facts.get(Corosync)
            if isinstance(corosync, Unknown) and corosync.kind is Missing.NO_PERMISSION:
                unreadable.append(corosync.why)
        yield subject


def _read_existing(origin: str) -> tuple[Iterator[Subject | Input], Targets]:
    """Returns the subjects of the existing configuration, and the installed releases."""
    if origin == THIS_NODE:
        from hadoctor.collect.inputs.node_subjects import node_subjects
        from hadoctor.collect.inputs.snapshot import installed_targets
        from hadoctor.collect.probe.machine import Machine
        from hadoctor.collect.probe.node import probe_node

        node = probe_node(Machine()).node
        targets = installed_targets(node)
        return node_subjects(node, targets), targets
    from hadoctor.collect.inputs.files import subjects_at_paths
    from hadoctor.target import DEFAULT_TARGETS

    try:
        os.stat(origin)
    except OSError as error:
        fail(f"{origin}: {(error.strerror or str(error)).lower()}", Exit.INPUT)
    return subjects_at_paths([origin], DEFAULT_TARGETS), DEFAULT_TARGETS
