"""`hadoctor show files -o DIR`: exports a cluster's corosync.conf and Pacemaker configuration."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from functools import partial
from typing import NoReturn

from hadoctor.cli.all_nodes import poll_all_nodes, say_unreachable
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.progress import showing_progress
from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.probe.machine import Machine
from hadoctor.facts.unreachable import Unreachable
from hadoctor.generate.export.directory import Directory
from hadoctor.generate.export.export import NOTATION_BY_SUFFIX, export
from hadoctor.generate.export.nodes import Nodes, read_node
from hadoctor.generate.export.result import ClusterError, ExportedFile, ExportError
from hadoctor.generate.export.review import new_free_text
from hadoctor.model.mask import MASK
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable


def show_files(path: str, names: Sequence[str], on: Sequence[str] | None) -> NoReturn:
    """`names` may have a name for the Pacemaker file. `on` has the values of --on, is empty for --all, and
    is None for this node."""
    name = names[0] if names else ""
    is_valid = name.endswith(tuple(NOTATION_BY_SUFFIX)) and name == os.path.basename(name)
    if names and (names[1:] or not is_valid):
        fail("show files takes one file name, such as cluster.crm or cluster.xml", Exit.USAGE)
    reader = CibReader()
    try:
        with Directory(path) as directory:
            nodes, unreachable = _read_nodes(reader, on)
            say_unreachable(unreachable)
            with showing_progress("exporting"):
                result = export(nodes, reader.key, directory, name)
                directory.write(result.files)
    except ExportError as error:
        code = Exit.INPUT if isinstance(error, ClusterError) else Exit.USAGE
        fail([*error.args, "Nothing was written."], code)
    except OSError as error:
        fail(f"cannot write to {path}: {(error.strerror or str(error)).lower()}", Exit.USAGE)
    _print_files(directory, result.files)
    gaps = [
        *result.gaps,
        *(f"{node.name} was not read, so its corosync.conf may differ" for node in unreachable),
    ]
    for text in (*result.notes, *gaps):
        say(text)
    if on is None:
        say("only this node's corosync.conf was read; to compare all nodes, add --all")
    sys.exit(Exit.INPUT if gaps else Exit.CLEAN)


def _read_nodes(reader: CibReader, on: Sequence[str] | None) -> tuple[Nodes, Sequence[Unreachable]]:
    if on is None:
        with showing_progress("reading the cluster"):
            node = read_node(reader, Machine(list_processes_once=True))
        return {node.name: node}, ()
    survey = poll_all_nodes(on, poll=partial(read_node, reader))
    return {result.name: result.node for result in survey.node_results}, survey.unreachable


def _print_files(directory: Directory, files: Sequence[ExportedFile]) -> None:
    lines = []
    for file in files:
        state = "created" if file.previous is None else "updated"
        lines.append(f"{directory.path_of(file.name)}: {state if file.is_changed else 'unchanged'}")
    mask = MASK.encode()
    if any(file.data.count(mask) > (file.previous or b"").count(mask) for file in files):
        lines.append(f"Secrets are written as {MASK}, which keeps the cluster's value.")
    places = [
        f"  {directory.path_of(file.name)}:{place.line}: {place.what}"
        for file in files
        if file.is_changed
        for place in new_free_text(file)
    ]
    if places:
        lines += [
            "",
            "Review this free text before you commit it. If a value has a secret,",
            f"replace the whole value with {MASK}.",
            *places,
        ]
    for line in lines:
        print_text(printable(line), sys.stdout)
