"""The nodes that a pasted text tells about."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.bundle.collected import Collected, command_name
from hadoctor.bundle.nodes import Capture
from hadoctor.bundle.snapshot import snapshot, undecided
from hadoctor.bundle.tree import File, Tree
from hadoctor.facts.node.log import Log
from hadoctor.pasted.part import Answers
from hadoctor.pasted.readers.log import pasted_log
from hadoctor.pasted.split import split

TOOL = "pasted text"


def captures(path: str, text: str, now: float) -> Iterator[Capture]:
    by_node: dict[str, list[Answers]] = {}
    for reader, part in split(text):
        for answers in reader.read(part):
            by_node.setdefault(answers.node or part.node, []).append(answers)
    for name, every in by_node.items():
        node = _collected(name, every, now)
        log = pasted_log(node.journal, node.taken) if node.journal else None
        found = snapshot(node, log.events if log else ())
        facts = {kind: fact for one in every for kind, fact in one.facts.items()}
        facts.update({Log: log} if log else {})
        yield Capture(
            path, TOOL, found._replace(facts={**found.facts, **facts}), 0, undecided(node)
        )


def _collected(name: str, every: Sequence[Answers], now: float) -> Collected:
    files = {
        path.lstrip("/"): File(text.encode()) for one in every for path, text in one.files.items()
    }
    outputs = {command_name(line): text for one in every for line, text in one.outputs.items()}
    taken = max(one.taken for one in every) or now
    return Collected(name, TOOL, taken, 0, Tree(files), outputs, "".join(one.log for one in every))
