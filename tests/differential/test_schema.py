"""Our schema against libxml2 with the schemas that Pacemaker ships, on random CIBs."""

from __future__ import annotations

import os
import random
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from hadoctor.model.cib.schema import SCHEMAS, validate
from hadoctor.source import Source
from hadoctor.syntax.xml import parse
from tests.generated import EXPLORE, rounds
from tests.model.cib.full import full
from tests.model.cib.mutations import mutated, stock

SHIPPED = Path("/usr/share/pacemaker")
# A file with many faults does not show which one matters, so a few lines are enough.
SHOWN = 5


def why_not(schema: str) -> str | None:
    if shutil.which("xmllint") is None:
        return "xmllint is not installed"
    file = SHIPPED / f"pacemaker-{schema}.rng"
    return None if file.exists() else f"Pacemaker's schema {schema} is not installed"


def require(schema: str) -> None:
    """Skip if libxml2 or the schema is missing; in CI this is a failure for the default schema."""
    reason = why_not(schema)
    if reason is None:
        return
    if os.environ.get("CI") and schema == "3.9":
        pytest.fail(reason)
    pytest.skip(reason)


def accepted(files: list[Path], schema: str) -> dict[str, bool]:
    """The verdict of libxml2, by file name."""
    command = ["xmllint", "--noout", "--relaxng", str(SHIPPED / f"pacemaker-{schema}.rng")]
    names = [file.name for file in files]
    done = subprocess.run(
        [*command, *names], cwd=files[0].parent, capture_output=True, text=True, timeout=60
    )
    found: dict[str, bool] = {}
    for line in done.stderr.splitlines():
        name, _, verdict = line.partition(" ")
        if verdict in ("validates", "fails to validate"):
            found[name] = verdict == "validates"
    return found


def examples(schema: str) -> list[bytes]:
    number = rounds(200 if schema == "3.9" else 20)
    dice = random.Random(None if EXPLORE else schema)
    root = ElementTree.fromstring(full(schema))
    others = stock(root, *(ElementTree.fromstring(full(other)) for other in ("1.2", "3.9")))
    cibs = [ElementTree.tostring(mutated(root, dice, others)) for _ in range(number)]
    return [full(schema).encode(), *cibs]


@pytest.mark.real
@pytest.mark.parametrize("schema", SCHEMAS)
def test_the_same_cibs_are_refused(schema: str, tmp_path: Path) -> None:
    require(schema)
    cibs = examples(schema)
    files = [tmp_path / f"{number}.xml" for number in range(len(cibs))]
    for file, data in zip(files, cibs, strict=True):
        file.write_bytes(data)
    real = accepted(files, schema)
    assert len(real) == len(cibs)
    differ: list[str] = []
    for file, data in zip(files, cibs, strict=True):
        root = parse(Source(file.name, data)).root
        assert root is not None
        ours = [refusal.message for refusal in validate(root, schema)]
        if real[file.name] == bool(ours):
            differ.append(f"{file}: libxml2 accepts: {real[file.name]}, we say {ours[:3]}")
    assert not differ, "\n".join(differ[:SHOWN])
    # If nearly all files were rejected, the test would show nothing.
    assert 0.1 < sum(real.values()) / len(real) < 0.9
