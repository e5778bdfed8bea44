"""What pip installs from the wheel and from a git URL is complete, and works outside the checkout."""

from __future__ import annotations

import shutil
import subprocess
import sys
import venv
import zipfile
from pathlib import Path

import pytest

from tests.cli import here
from tests.packages.built import origin
from tests.packages.questions import assert_answered, script

__all__ = ["origin"]

pytestmark = pytest.mark.real

ROOT = Path(__file__).parent.parent


def run(*command: str | Path, cwd: Path) -> str:
    done = subprocess.run(
        list(map(str, command)), cwd=cwd, capture_output=True, text=True, timeout=600
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("dist")
    # Built from the sdist: a file missing there would be missing from the wheel, too.
    # The git URL shows that it also builds in isolation.
    run(sys.executable, "-m", "build", "--no-isolation", "--outdir", folder, ROOT, cwd=folder)
    (built,) = folder.glob("*.whl")
    return built


def test_wheel_has_data_files_grammars_and_rules(wheel: Path) -> None:
    names = set(zipfile.ZipFile(wheel).namelist())
    assert {"hadoctor/grammars/corosync.lark", "hadoctor/grammars/crm.tables"} <= names
    assert "hadoctor/py.typed" in names
    assert set(run("git", "ls-files", "hadoctor", cwd=ROOT).splitlines()) <= names
    rules = {str(p.relative_to(ROOT)) for p in (ROOT / "rules").rglob("*.py")}
    assert {f"hadoctor/{name}" for name in rules} <= names
    assert not any(name.startswith(("tests", "rules/", "grammars/")) for name in names)


@pytest.fixture(scope="module")
def environment(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Empty at first. The libraries that one form has installed stay for the other."""
    folder = tmp_path_factory.mktemp("environment")
    venv.create(folder, symlinks=True)
    return folder


@pytest.mark.parametrize("form", [pytest.param("wheel", marks=pytest.mark.every_part), "git URL"])
def test_pip_installs_it(
    form: str,
    environment: Path,
    tmp_path: Path,
    request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # Otherwise each command would compile hadoctor again.
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    monkeypatch.delenv("PYTHONPATH", raising=False)
    get, hadoctor = request.getfixturevalue, environment / "bin/hadoctor"
    source = get("wheel") if form == "wheel" else f"git+{get('origin').as_uri()}"
    # Removes the other form, much faster than pip would.
    hadoctor.unlink(missing_ok=True)
    for folder in list(environment.glob("lib/*/site-packages/hadoctor*")):
        shutil.rmtree(folder)
    pip = (sys.executable, "-m", "pip", "--python", environment / "bin/python")
    run(*pip, "install", "--quiet", source, cwd=tmp_path)
    listed = here.hadoctor("rule", "--all", cwd=tmp_path).stdout
    assert run(hadoctor, "rule", "--all", cwd=tmp_path) == listed
    run("sh", "-c", script(hadoctor, tmp_path), cwd=tmp_path)
    assert_answered(tmp_path)
