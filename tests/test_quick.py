"""The list of slow files stays true."""

from tests.quick import SLOW_FILES


def test_the_slow_files_exist():
    assert [path for path in SLOW_FILES if not path.exists()] == []
