"""The oracle: takes pcs commands and returns what the real pcs does with them.

    def test_a_group(pcs):  # runs for pcs 0.11 and 0.12; `host_pcs` is 0.11 only
        ran = pcs.run(["resource create a ocf:heartbeat:Dummy --group g", ["config"]])
        assert ran.accepted, ran.errors
        assert not difference(ran.configuration, expected, ids=False)

Tests that use the fixtures need the marker `real`. Outside pytest: `with Pcs(DEBIAN_13) as pcs:`.
Each `run` has a new temporary folder, and a CIB file that stands for the cluster. So `cluster cib
FILE` and `cluster cib-push FILE` work, and `cluster setup ... --corosync_conf FILE` leaves its
result in `Ran.files`. Give nodes an `addr=` with a number there, because pcs resolves names.
"""

from __future__ import annotations

import difflib
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from tests.stacks.driven import Driver
from tests.stacks.stack import HOST, PATH, Stack

DRIVER = Path(__file__).with_name("driver.py")
CIB = "cluster.xml"
LIMIT = 600.0
"""Seconds for one run, on a busy machine."""
NAMED = frozenset(
    "primitive template group clone master bundle tag obj_ref resource_ref alert acl_role"
    " acl_target acl_group role".split()
)
"""The elements whose id is a name that the user chose, or refers to one."""


class Result(NamedTuple):
    """One command. The code is 70 if pcs crashed."""

    argv: tuple[str, ...]
    code: int
    stdout: str
    stderr: str


class Ran(NamedTuple):
    """`cib` is the whole CIB afterwards, and `files` has the other files in the folder."""

    results: tuple[Result, ...]
    cib: str
    files: dict[str, str]

    @property
    def accepted(self) -> bool:
        return not any(result.code for result in self.results)

    @property
    def errors(self) -> str:
        failed = (result for result in self.results if result.code)
        return "\n".join(f"pcs {shlex.join(r.argv)}\n{r.stderr[:600]}" for r in failed)

    @property
    def configuration(self) -> str:
        return ElementTree.tostring(_configuration(self.cib), encoding="unicode")


def why_not(stack: Stack) -> str | None:
    """The reason why this stack's pcs cannot be used, or None."""
    installed = (stack.root / "usr/lib/python3/dist-packages/pcs/app.py").exists()
    return stack.why_not() or (None if installed else f"pcs is not installed on {stack.name}")


class Pcs:
    """One pcs without a cluster, for the duration of a `with` block. Not thread-safe."""

    def __init__(self, stack: Stack = HOST) -> None:
        self.stack = stack
        self.release = "0.11" if stack is HOST else "0.12"

    def __enter__(self) -> Pcs:
        argv = [*self.stack.enter(), "/usr/bin/python3", "-IB", str(DRIVER)]
        self._driver = Driver(argv, {"PATH": PATH, "LC_ALL": "C.UTF-8"})
        return self

    def __exit__(self, *_: object) -> None:
        self._driver.close()

    def run(
        self,
        commands: Iterable[str | Sequence[str]],
        cib: str | None = None,
        files: Mapping[str, str] | None = None,
    ) -> Ran:
        """Run all the commands, even after one fails. Each is a list of arguments or a line with
        shell quoting, with or without the word `pcs`. `cib` is a CIB or a <configuration> to
        start from, and `files` are put in the folder first. `CIB_file=FILE cibadmin …` works too."""
        given = [_arguments(command) for command in commands]
        request = {"commands": [*map(_on_file, given)], "cib": cib, "files": dict(files or {})}
        answer = self._driver.ask(request, LIMIT)
        if answer is None:
            raise RuntimeError("the driver of pcs ended, or did not answer in time")
        results = (Result(argv, *r) for argv, r in zip(given, answer["results"], strict=True))
        return Ran(tuple(results), answer["cib"], answer["files"])

    def config(self, cib: str) -> Result:
        """`pcs config` for a CIB or a <configuration>."""
        return self.run([["config"]], cib).results[0]


def _arguments(command: str | Sequence[str]) -> tuple[str, ...]:
    words = shlex.split(command) if isinstance(command, str) else command
    return tuple(words[1:] if words[0] == "pcs" else words)


def _on_file(argv: tuple[str, ...]) -> tuple[str, ...]:
    own = any(word == "-f" or word.startswith(("--corosync_conf", "CIB_file=")) for word in argv)
    return argv if own else ("-f", CIB, *argv)


def difference(ours: str, real: str, *, ids: bool = True) -> str:
    """A unified diff of two CIBs or <configuration>s; empty if they are the same. Comments, empty
    sections and the order of attributes and sections do not count. With `ids=False`, neither do
    the ids that pcs can generate."""
    sides = ([*_outline(_configuration(text), ids, 0)] for text in (ours, real))
    return "\n".join(difflib.unified_diff(*sides, "ours", "real", lineterm=""))


def _configuration(text: str) -> ElementTree.Element:
    return next(ElementTree.fromstring(text).iter("configuration"))


def _outline(element: ElementTree.Element, ids: bool, depth: int) -> Iterator[str]:
    shown = (
        f" {name}={value!r}"
        for name, value in sorted(element.items())
        if name != "id" or ids or element.tag in NAMED
    )
    yield "  " * depth + element.tag + "".join(shown)
    children = list(element)
    if not depth:
        children = sorted(filter(len, children), key=lambda section: section.tag)
    for child in children:
        yield from _outline(child, ids, depth + 1)
