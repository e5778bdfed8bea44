"""Keeps `make test` true to its promise: a test without the mark `real` or `lab` requires neither root nor a
real program. It only starts a process with the mark `installed`. Git is the exception, because hadoctor
asks it about each fixture that has a key or password."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Generator
from typing import NoReturn

import pytest

from tests import required


def _refuse(*_: object, **__: object) -> NoReturn:
    pytest.fail("this test starts a process, so it needs the mark `real`")


def _only_git(process, arguments, *rest, start=subprocess.Popen._execute_child):
    if arguments[0] != "git":
        _refuse()
    start(process, arguments, *rest)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    with pytest.MonkeyPatch.context() as patch:
        if not any(map(item.get_closest_marker, ("real", "lab"))):
            patch.setattr(required, "is_marked", False)
        if not any(map(item.get_closest_marker, ("real", "lab", "installed"))):
            patch.setattr(subprocess.Popen, "_execute_child", _only_git)
            patch.setattr("multiprocessing.util.spawnv_passfds", _refuse)
            for name in ("fork", "forkpty", "posix_spawn", "system"):
                patch.setattr(os, name, _refuse)
        return (yield)


# The test's fixtures count too. Their teardown does not, as it includes those of earlier tests.
pytest_runtest_setup = pytest_runtest_call
