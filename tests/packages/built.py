"""What the tests install, made once for all workers of a test run."""

import fcntl
import os
import shutil
import subprocess
import sys

import pytest

from tests.required import require
from tests.stacks.stack import CHECKOUT

INSTALLED = (
    "hadoctor rules grammars packaging/wheel_hook.py pyproject.toml README.md LICENSE"
    " .pre-commit-hooks.yaml fixtures/readme/two-nodes.conf"
)
"""What pip, pre-commit and the README's first command need of the repository."""


def _once(name, make, factory):
    base = factory.getbasetemp()
    shared = base.parent if "PYTEST_XDIST_WORKER" in os.environ else base
    with open(shared / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (shared / name).exists():
            folder = factory.mktemp("building")
            make(folder)
            folder.rename(shared / name)
    return shared / name


def _build(folder):
    command = [sys.executable, CHECKOUT / "packaging", folder / "dist", "--stage", folder / "stage"]
    subprocess.run(command, check=True, env={**os.environ, "PYTHONPATH": str(CHECKOUT)})


def _build_archive(folder):
    command = [sys.executable, CHECKOUT / "packaging/portable.py", folder, "--compression=0"]
    subprocess.run(command, check=True, env={**os.environ, "PYTHONPATH": str(CHECKOUT)})


def _commit(folder):
    def git(*words, cwd=folder):
        env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        command = ("git", "-c", "user.name=x", "-c", "user.email=x@example.org", *words)
        return subprocess.check_output(command, cwd=cwd, env=env | {"HOME": str(folder)}, text=True)

    listing = ("ls-files", "--cached", "--others", "--exclude-standard", "-z", *INSTALLED.split())
    for name in git(*listing, cwd=CHECKOUT).split("\0"):
        if (CHECKOUT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(CHECKOUT / name, folder / name)
    git("init", "--quiet")
    git("add", "--all")
    git("commit", "--quiet", "--message", "x")


@pytest.fixture(scope="session")
def dist(tmp_path_factory):
    """The packages, the zip and the web pages. `stage`, next to it, has the packages' contents."""
    return _once("packages", _build, tmp_path_factory) / "dist"


@pytest.fixture(scope="session")
def archive(tmp_path_factory):
    """The portable archive, with the fastest compression."""
    require(None if shutil.which("micromamba") else "the portable archive needs micromamba")
    (path,) = _once("portable", _build_archive, tmp_path_factory).iterdir()
    return path


@pytest.fixture(scope="session")
def origin(tmp_path_factory):
    """The checkout as a separate repository, including uncommitted changes."""
    return _once("origin", _commit, tmp_path_factory)
