"""Runs rules on an example."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hadoctor.engine.registry import RuleSet
from hadoctor.engine.run import Report, run
from hadoctor.examples.blocks import Example
from hadoctor.facts import Facts
from hadoctor.facts.node.all import KINDS
from hadoctor.facts.serialize import dump, load
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.inputs.files import from_bytes
from hadoctor.inputs.files import given as read_given
from hadoctor.target import DEFAULTS
from hadoctor.util.formats import FACTS

CONFIGURATIONS = ("corosync.conf", ".crm", "cib.xml")


def run_example(example: Example, rules: RuleSet, folder: Path | None) -> Report:
    """The example's further files are written to `folder`."""
    for name, text in example.files.items():
        if folder is None or name.startswith("/") or ".." in name.split("/"):
            raise ValueError(f"{name} is not inside the folder of the example")
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    if example.peers:
        return run(saved(example.text, example.peers), rules)
    data, targets = example.text.encode("utf-8", "surrogateescape"), example.targets
    beside = str(folder) if folder is not None else None
    subjects = [from_bytes(example.name, data, targets, beside)] if example.name else []
    for name, text in example.files.items():
        if name.endswith(CONFIGURATIONS):
            subjects.append(from_bytes(name, text.encode(), targets))
    if example.facts:
        subjects = _with_facts(subjects, example.facts)
    return run(subjects, rules, targets)


def _with_facts(subjects: list[Subject | Input], text: str) -> list[Subject | Input]:
    """The subjects with the node's facts, and the node itself."""
    kinds = {kind.__name__: kind for kind in KINDS}
    known = {kinds[name]: _fact(kinds[name], one) for name, one in json.loads(text).items()}
    node = Facts(known)
    found: list[Subject | Input] = []
    for subject in subjects:
        if isinstance(subject, Subject):
            subject = subject._replace(facts=subject.facts.merged(Facts(known)))
            node = node.merged(subject.facts)
        found.append(subject)
    return [*found, Subject(Input("node", "node"), node, language=NODE)]


def _fact(kind: type, data: Any) -> Any:
    """In an example, an unknown field is a mistake."""
    fact = load(kind, data)
    for field in _ignored(data, dump(fact)):
        raise ValueError(f"{kind.__name__} has an unknown field: {field!r}")
    return fact


def _ignored(given: Any, kept: Any) -> Iterator[str]:
    if isinstance(given, dict):
        for name, one in given.items():
            yield from _ignored(one, kept[name]) if name in kept else (name,)
    elif isinstance(given, list):
        for pair in zip(given, kept, strict=True):
            yield from _ignored(*pair)


def saved(corosync: str, peers: str) -> list[Subject | Input]:
    """The subjects of nodes with saved facts, each in a file named after it."""
    kinds = {kind.__name__: kind for kind in KINDS}
    found: list[Subject | Input] = []
    for name, said in json.loads(peers).items():
        facts = {"Identity": {}, **{k: v for k, v in said.items() if k in kinds}}
        facts["Identity"] = {"hostname": name, **facts["Identity"]}
        for kind, one in facts.items():
            _fact(kinds[kind], one)
        texts = {"corosync.conf": corosync, **{k: v for k, v in said.items() if k not in kinds}}
        node = {
            "format": FACTS.mark,
            "node": facts["Identity"]["hostname"],
            "texts": {
                k: {"origin": k, "text": v if isinstance(v, str) else json.dumps(v)}
                if v is not None
                else {"unknown": f"{k} does not exist"}
                for k, v in texts.items()
            },
            "facts": facts,
        }
        found += read_given(f"{name}.json", json.dumps(node).encode(), DEFAULTS)
    for one in found:
        if isinstance(one, Input):
            raise ValueError(f"{one.path}: {one.error}")
    return found
