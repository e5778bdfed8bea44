"""Builds hadoctor-VERSION-linux-ARCH.tar.xz, which includes Python and runs without installation."""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

import library
import manual
import runtime

from hadoctor import __version__

NAME = f"hadoctor-{__version__}-linux-{platform.machine()}"
_COMPILED_MODULES = "bz2, ctypes, hashlib, lzma, psutil, pyexpat, ssl, yaml, zlib"


def assemble(folder: Path, python: Path, scratch: Path) -> None:
    runtime.copy(python, folder / "python", folder / "licences")
    own_python = folder / "python" / runtime.PROGRAM
    library.collect(folder / "lib", scratch, own_python)
    _copy_licences(folder / "lib", folder / "licences")
    manual.write(folder / "docs")
    # Users' scripts may name the samples by these paths.
    for samples in ("packaging/ansible", "packaging/prometheus"):
        shutil.copytree(library.ROOT / samples, folder / samples)
    shutil.copyfile(library.ROOT / "packaging/scripts/portable.sh", folder / "hadoctor")
    (folder / "hadoctor").chmod(0o755)
    # Bytecode that depends on the times of the files would be useless after a plain cp or scp.
    options = ["-qf", "-j0", "--invalidation-mode=unchecked-hash", f"-s{folder}"]
    subprocess.run([own_python, "-IB", "-m", "compileall", *options, folder], check=True)
    # hadoctor imports some of these late, so a Python without them would only fail on a node.
    imports = [own_python, "-EBS", "-c", f"import {_COMPILED_MODULES}"]
    subprocess.run(imports, cwd=folder / "lib", check=True)


def _copy_licences(libraries: Path, licences: Path) -> None:
    for project in (libraries / "hadoctor", *libraries.glob("*.dist-info")):
        target = licences / project.name.partition("-")[0].lower()
        target.mkdir()
        for path in project.glob("LICEN[CS]E*"):
            shutil.copyfile(path, target / path.name)
        if (project / "licenses").is_dir():
            shutil.copytree(project / "licenses", target, dirs_exist_ok=True)


def _owned_by_root(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """As root, tar restores owners and modes. No other user may change the code that root runs."""
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    member.mode = 0o755 if member.mode & 0o100 else 0o644
    member.mtime = int(member.mtime)  # a fraction would need a second header for each file
    return member


def build(out: Path, python: Path | None, compression: int) -> Path:
    with tempfile.TemporaryDirectory() as temporary:
        scratch = Path(temporary).resolve()
        python = python or runtime.download(scratch / "conda")
        assemble(scratch / NAME, python, scratch / "downloads")
        packed = scratch / f"{NAME}.tar.xz"
        with tarfile.open(packed, "w:xz", preset=compression) as archive:
            archive.add(scratch / NAME, NAME, filter=_owned_by_root)
        out.mkdir(parents=True, exist_ok=True)
        return shutil.move(packed, out / packed.name)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--python", type=Path, help="a relocatable Python (default: conda-forge's)")
    parser.add_argument("--compression", type=int, choices=range(10), default=6, help="xz's level")
    options = parser.parse_args()
    os.umask(0o022)
    try:
        print(build(options.folder, options.python, options.compression))
    except (runtime.BuildError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"cannot build the portable archive: {error}")


if __name__ == "__main__":
    main()
