"""Site rules are modelled on the built-in ones, so whatever those of a release import must stay."""

from pathlib import Path

import pytest

LIST = Path(__file__).parent.parent / "fixtures" / "released" / "rule-imports.txt"
ROWS = [line.split() for line in LIST.read_text().splitlines() if not line.startswith("#")]


@pytest.mark.parametrize("row", ROWS, ids=[row[0] for row in ROWS])
def test_still_importable(row):
    module, *names = row
    found = __import__(module, fromlist=names)
    assert [name for name in names if not hasattr(found, name)] == []
