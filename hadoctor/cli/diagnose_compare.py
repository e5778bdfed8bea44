"""`hadoctor diagnose --compare` reads facts that were saved while the cluster was healthy, and adds the
differences to a diagnosis."""

from __future__ import annotations

import os
from collections.abc import Mapping

from hadoctor.cli.exit import Exit, fail
from hadoctor.collect.inputs.compression import UnpackError
from hadoctor.collect.inputs.file_content import os_error_text, read_bytes
from hadoctor.collect.inputs.notations import saved_facts_in
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.diagnosis.comparison.saved_facts import MismatchError, compare_with_saved
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input

COMPARE_USAGE = "--compare takes a file from 'hadoctor show facts', or a directory of such files"


def read_saved_facts(path: str) -> dict[str, NodeSnapshot]:
    """Returns the saved facts in a file or folder, by path. Ends the program if a file cannot be read."""
    try:
        names = sorted(os.listdir(path)) if os.path.isdir(path) else None
    except OSError as error:
        fail(f"{path}: {os_error_text(error)}", Exit.INPUT)
    paths = (
        [path]
        if names is None
        else [os.path.join(path, name) for name in names if name.endswith(".json")]
    )
    if not paths:
        fail(f"{path}: no .json files; {COMPARE_USAGE}", Exit.INPUT)
    return {path: _load_snapshot(path) for path in paths}


def _load_snapshot(path: str) -> NodeSnapshot:
    data = read_bytes(path)
    if isinstance(data, Input):
        fail(f"{path}: {data.error}", Exit.INPUT)
    try:
        return load_facts(saved_facts_in(data) or data)
    except (LoadError, UnpackError) as error:
        fail([f"{path}: {error}", COMPARE_USAGE], Exit.INPUT)


def with_comparisons(
    diagnosis: Diagnosis, path: str, saved: Mapping[str, NodeSnapshot]
) -> Diagnosis:
    """Returns the diagnosis with the differences to the `saved` facts, which were read from `path`. Ends
    the program if they cannot be compared."""
    snapshots = diagnosis.snapshots
    nodes = (member.facts.get(NodeSnapshot) for member in snapshots.members)
    if not snapshots.live and not all(
        isinstance(node, NodeSnapshot) and node.file_content for node in nodes
    ):
        fail("--compare needs live nodes or saved facts, not bundles or pasted text", Exit.USAGE)
    try:
        comparisons = compare_with_saved(snapshots.members, diagnosis.report.causes, saved)
        return diagnosis._replace(report=diagnosis.report._replace(comparisons=comparisons))
    except MismatchError as error:
        fail(f"{path}: {error}", Exit.USAGE)
