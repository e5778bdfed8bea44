"""Puts hadoctor and its libraries into one folder."""

from __future__ import annotations

import platform
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

from hadoctor.util.toml import tomllib

ROOT = Path(__file__).resolve().parent.parent
OLDEST = "3.10"
COMPILED = ("psutil",)
PARTLY_COMPILED = ("PyYAML", "Jinja2")
"""PyYAML and Jinja2's MarkupSafe have no portable wheel, but work without their compiled part."""
UNUSED = re.compile(
    r"(^|/)\.|__pycache__|^bin/|\.dist-info/RECORD|^netaddr/(tests/|eui/.*\.(txt|idx)$)"
    r"|^pygments/lexers/(?!__init__|_mapping|special)|^_yaml/|^psutil/tests/|^markupsafe/.*\.c$"
)


def collect(folder: Path, scratch: Path, python: Path | None = None) -> None:
    """With `python`, the folder has the compiled libraries for that one. Otherwise it has none, and runs
    on any architecture."""
    for source, name in _files(scratch, python):
        if source.is_file() and not UNUSED.search(name) and (python or source.suffix != ".so"):
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(source, folder / name)
    # Python runs in the folder, so that the tables are built by the Lark that will load them.
    command = [python or sys.executable, "-EB", "-m", "hadoctor.syntax.tables"]
    subprocess.run([*command, "hadoctor/grammars", "hadoctor/grammars"], cwd=folder, check=True)


def _files(scratch: Path, python: Path | None) -> Iterator[tuple[Path, str]]:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    wheel = project["tool"]["hatch"]["build"]["targets"]["wheel"]
    for top in wheel["only-include"]:
        for path in (ROOT / top).rglob("*"):
            yield path, f"{wheel['sources'].get(top, top)}/{path.relative_to(ROOT / top)}"
    yield ROOT / "packaging/start.py", "__main__.py"
    yield ROOT / "LICENSE", "hadoctor/LICENSE"
    _download(project["project"]["dependencies"], scratch, python)
    for path in scratch.rglob("*"):
        yield path, str(path.relative_to(scratch))


def _download(requirements: Iterable[str], folder: Path, python: Path | None) -> None:
    # Without their markers, which pip would evaluate for the Python that runs it.
    wanted = [one.partition(";")[0] for one in requirements]
    if python:
        version = subprocess.check_output([python, "--version"], text=True).split()[1]
        # manylinux2014 means glibc 2.17.
        by_platform = {f"manylinux2014_{platform.machine()}": wanted}
    else:
        version = OLDEST
        by_platform = {
            "any": [one for one in wanted if not one.startswith(COMPILED + PARTLY_COMPILED)],
            "manylinux2014_x86_64": [one for one in wanted if one.startswith(PARTLY_COMPILED)],
        }
    pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
    pip += [f"--python-version={version}", "--only-binary=:all:"]
    pip += [f"--target={folder}", "--no-compile", "--no-warn-conflicts"]
    for tag, these in by_platform.items():
        subprocess.run([*pip, f"--platform={tag}", *these], check=True)
