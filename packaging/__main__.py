"""`python packaging FOLDER` builds the .deb, the .rpm, hadoctor.pyz and the web pages."""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sysconfig
import tempfile
from pathlib import Path

import commands
import completions
import library
import manpage
import manual
import pyz
import website

from hadoctor import __version__

HERE = Path(__file__).resolve().parent


def build(out: Path, stage: Path, release: int) -> None:
    library.collect(stage / "lib", stage / "downloads")
    find_python = (HERE / "scripts/find-python.sh").read_text()
    pyz.write(stage / "lib", find_python, out / "hadoctor.pyz")
    website.write(stage / "html")
    shutil.copytree(stage / "html", out / "html", dirs_exist_ok=True)
    described = commands.describe()
    (stage / "hadoctor.1.gz").write_bytes(manpage.compressed(described))
    for shell in completions.SHELLS:
        (stage / f"hadoctor.{shell}").write_text(completions.script(shell, described))
    for script in (HERE / "scripts").iterdir():
        (stage / script.name).write_text(script.read_text().replace("@FIND_PYTHON@\n", find_python))
    manual.write(stage / "doc")
    shutil.copyfile(HERE.parent / "LICENSE", stage / "doc/copyright")
    nfpm = Path(sysconfig.get_path("scripts"), "nfpm")
    values = {"PACKAGER": "hadoctor", **os.environ, "VERSION": __version__, "RELEASE": str(release)}
    for kind in ("deb", "rpm"):
        subprocess.run(
            [nfpm, "package", "--config", HERE / "nfpm.yaml", "--packager", kind, "--target", out],
            cwd=stage,
            env=values,
            check=True,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--release", type=int, default=1, help="the number after the version")
    parser.add_argument("--stage", type=Path, help="a new folder to keep the packages' contents in")
    options = parser.parse_args()
    os.umask(0o022)
    options.folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as temporary:
        build(options.folder.resolve(), options.stage or Path(temporary), options.release)


main()
