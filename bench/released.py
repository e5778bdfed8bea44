"""hadoctor compared with earlier releases, on the same files."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from bench import inputs, resources
from bench.measure import cpu, in_turn

RELEASE = "9e0c8af"
BEFORE_CRM_GRAMMAR = "e9fa5d6a"
"""The last release that parsed crm statements by hand."""
BEFORE_ONE_PLANNER = "c16e403a"
ROOT = Path(__file__).parent.parent


def unpack(release: str, folder: Path) -> str:
    """Writes the files of a release into a folder. Returns git's error if the release isn't in the clone."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", release], capture_output=True)
    if archive.returncode:
        return archive.stderr.decode().strip()
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return ""


@contextmanager
def on_lab_nodes(release: str) -> Iterator[Path]:
    """Yields a folder with a release. It is in the checkout, which the lab's nodes see."""
    (ROOT / "build").mkdir(exist_ok=True)
    with TemporaryDirectory(dir=ROOT / "build") as folder:
        if error := unpack(release, Path(folder)):
            raise LookupError(error)
        subprocess.run(
            [sys.executable, "-m", "compileall", "-q", "hadoctor", "rules"], cwd=folder, check=True
        )
        yield Path(folder)


def compare(folder: Path, rounds: int) -> dict[str, dict[str, float]] | str:
    """CPU seconds by task, then by version; why it can't be measured, if the release isn't in the clone."""
    old = folder / "released"
    old.mkdir()
    if error := unpack(RELEASE, old):
        return error
    conf, _, _ = inputs.two_nodes(folder)
    many = folder / "resources.crm"
    many.write_text(resources.dump(1000))
    tasks = {
        "two nodes": [str(conf)],
        "two nodes, with an option": ["--ignore", "COR001", str(conf)],
        "1000 resources": ["--format", "brief", str(many)],
    }
    return {name: in_turn(_runs(RELEASE, old, task), rounds) for name, task in tasks.items()}


def compare_crm(folder: Path, rounds: int) -> dict[int, dict[str, float]] | str:
    """CPU seconds for crm text by its number of resources, then by version; or why it can't be measured."""
    old = folder / BEFORE_CRM_GRAMMAR
    old.mkdir()
    if error := unpack(BEFORE_CRM_GRAMMAR, old):
        return error
    seconds = {}
    for count in (10, 1000):
        file = folder / f"{count}.crm"
        file.write_text(resources.dump(count))
        runs = _runs(BEFORE_CRM_GRAMMAR, old, ["--format", "brief", str(file)])
        seconds[count] = in_turn(runs, rounds)
    return seconds


def _runs(release: str, old: Path, task: list[str]) -> dict:
    command = [sys.executable, "-m", "hadoctor", "check", *task]
    return {
        name: lambda tree=tree: cpu(command, folder=tree)  # Python looks there first.
        for name, tree in {"this version": ROOT, release: old}.items()
    }
