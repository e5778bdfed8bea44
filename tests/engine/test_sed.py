"""The change of a text as a sed command, tested with sed itself."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.engine.sed import sed

LINES = st.lists(
    st.sampled_from(["", "}", "totem {", "    token: 1000", "a\\b 'x' $HOME", "\ttab", "é"]),
    min_size=1,
    max_size=8,
)


@pytest.mark.real
@settings(max_examples=100, deadline=None)
@given(LINES, LINES)
def test_the_command_makes_the_change(
    tmp_path_factory: pytest.TempPathFactory, before: list[str], after: list[str]
) -> None:
    path: Path = tmp_path_factory.getbasetemp() / "text"
    old, new = ("\n".join([*lines, ""]).encode() for lines in (before, after))
    path.write_bytes(old)
    assert subprocess.run(sed(old, new, str(path)), shell=True, stdout=-1, check=True).stdout == new
