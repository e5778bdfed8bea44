"""Runs rules on an example from the page of a rule."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hadoctor.collect.inputs.file_syntax import syntax_subjects
from hadoctor.collect.inputs.files import from_bytes, subjects_in_text
from hadoctor.collect.inputs.saved_facts import saved_kinds
from hadoctor.engine.examples import Example
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.results import Report
from hadoctor.facts import Facts
from hadoctor.facts.migrations import migrated
from hadoctor.facts.serialize import dump, load
from hadoctor.facts.simulation import Simulation
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.formats import FACTS

CONFIGURATION_SUFFIXES = ("corosync.conf", ".crm", "cib.xml")


def run_example(example: Example, rules: RuleSelection, folder: Path | None) -> Report:
    """Runs rules on an example. Its further files are written to `folder`."""
    for name, text in example.files.items():
        if folder is None or name.startswith("/") or ".." in name.split("/"):
            raise ValueError(f"{name} is not inside the folder of the example")
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        if name == ".git/HEAD":
            # Git accepts a repository only if it also has these directories.
            for directory in ("objects", "refs"):
                (path.parent / directory).mkdir(exist_ok=True)
    if example.peers:
        return run(saved_node_subjects(example.text, example.peers), rules)
    data, targets = example.text.encode("utf-8", "surrogateescape"), example.targets
    companion_folder = str(folder) if folder is not None else None
    subjects = [from_bytes(example.name, data, targets, companion_folder)] if example.name else []
    for name, text in example.files.items():
        if name.endswith(CONFIGURATION_SUFFIXES):
            subjects.append(from_bytes(name, text.encode(), targets))
    if example.facts:
        subjects = _with_facts(subjects, example.facts)
    paths = [str(folder / name) for name in example.files] if folder else []
    syntax = syntax_subjects([Source(example.name, data)], searched_files=paths)
    return run(subjects, rules, targets, hosts=tuple(syntax))


def _with_facts(subjects: list[Subject | Input], text: str) -> list[Subject | Input]:
    """Returns the subjects with the node's facts added, followed by the node itself."""
    kinds = {kind.__name__: kind for kind in (*saved_kinds(), Simulation)}
    known = {kinds[name]: _load_fact(kinds[name], data) for name, data in json.loads(text).items()}
    first = subjects[0] if subjects else None
    known = migrated(known, first.facts.get(Corosync) if isinstance(first, Subject) else None)
    node = Facts(known)
    inputs: list[Subject | Input] = []
    for subject in subjects:
        if isinstance(subject, Subject):
            subject = subject._replace(
                facts=subject.facts.merged(Facts(known)), has_verdict=Simulation in known
            )
            node = node.merged(subject.facts)
        inputs.append(subject)
    return [*inputs, Subject(Input("node", "node"), node, scope=NODE)]


def _load_fact(kind: type, data: Any) -> Any:
    """Loads a fact from JSON. Raises ValueError for an unknown field, which is a mistake in an example."""
    fact = load(kind, data)
    for field in _unknown_fields(data, dump(fact)):
        raise ValueError(f"{kind.__name__} has an unknown field: {field!r}")
    return fact


def _unknown_fields(written: Any, kept: Any) -> Iterator[str]:
    """Yields the names of the fields that were lost in loading a fact."""
    if isinstance(written, dict):
        for name, value in written.items():
            yield from _unknown_fields(value, kept[name]) if name in kept else (name,)
    elif isinstance(written, list):
        for pair in zip(written, kept, strict=True):
            yield from _unknown_fields(*pair)


def saved_node_subjects(corosync: str, peers: str) -> list[Subject | Input]:
    """Returns the subjects of nodes with saved facts, each in a file that is named after its node.

    `peers` is the JSON of a `peers` block. In it, a key that names no kind of fact names a file."""
    kinds = {kind.__name__: kind for kind in saved_kinds()}
    inputs: list[Subject | Input] = []
    for name, node_data in json.loads(peers).items():
        facts = {"Identity": {}, **{key: value for key, value in node_data.items() if key in kinds}}
        facts["Identity"] = {"hostname": name, **facts["Identity"]}
        # Loading only checks for unknown fields.
        for kind, data in facts.items():
            _load_fact(kinds[kind], data)
        texts = {
            "corosync.conf": corosync,
            **{key: value for key, value in node_data.items() if key not in kinds},
        }
        node = {
            "format": FACTS.mark,
            "node": facts["Identity"]["hostname"],
            "texts": {
                key: {"origin": key, "text": value if isinstance(value, str) else json.dumps(value)}
                if value is not None
                else {"unknown": f"{key} does not exist"}
                for key, value in texts.items()
            },
            "facts": facts,
        }
        inputs += subjects_in_text(f"{name}.json", json.dumps(node).encode(), DEFAULT_TARGETS)
    for item in inputs:
        if isinstance(item, Input):
            raise ValueError(f"{item.path}: {item.error}")
    return inputs
