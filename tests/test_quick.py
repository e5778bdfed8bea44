"""The lists of slow and costly tests stay true."""

from tests.left_to_lab import HERE, LEFT_OUT, SAMPLED
from tests.quick import SLOW_FILES


def test_the_slow_files_exist():
    assert [path for path in SLOW_FILES if not path.exists()] == []


def test_the_functions_that_are_left_to_the_lab_exist():
    entries = [*((file, names.split()) for file, names in LEFT_OUT.items()), *SAMPLED.items()]
    for file, names in entries:
        source = (HERE / file).read_text()
        for name in (name for name in names if name.startswith("test_")):
            assert f"def {name.partition('[')[0]}(" in source, file
