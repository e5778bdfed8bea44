"""Provides the Python of the portable archive: a copy of a relocatable one, without its unused parts."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

VERSION = "3.13"
GLIBC = "2.17"
PROGRAM = "bin/python3"
_UNUSED = """
    __pycache__ site-packages config-* *.orig test ensurepip venv idlelib lib2to3 pydoc_data
    tkinter turtle* _tkinter.* curses _curses* readline.* sqlite3 _sqlite3.* dbm _dbm.* _gdbm.*
    _crypt.* nis.* _uuid.* _test* _ctypes_test.* _xx* xx*
    """.split()
_PART_OF_GLIBC = re.compile(r"(lib(c|m|dl|rt|util|pthread)\.so|ld-|ld64\.)")
_DESCRIBE = """
import os, sys
if sys.version_info < (3, 10):
    sys.exit("it is older than Python 3.10")
print(os.path.realpath(sys.base_prefix))
print(os.path.realpath(sys.executable))
print(os.path.realpath(os.path.dirname(os.__file__)))
"""
_HOW_TO_NAME_ONE = (
    "name a relocatable Python, such as one of conda-forge: "
    "make portable PORTABLE_PYTHON=/path/to/bin/python3"
)


class BuildError(Exception):
    """The archive cannot be built. The message says why."""


def download(prefix: Path) -> Path:
    """Installs conda-forge's Python, and returns its program."""
    if not shutil.which("micromamba"):
        raise BuildError(f"it needs a Python to include. Install micromamba, or {_HOW_TO_NAME_ONE}")
    command = ["micromamba", "create", "--quiet", "--yes", "--no-pyc", f"--prefix={prefix}"]
    command += ["--override-channels", "--channel=conda-forge", f"python={VERSION}"]
    # Otherwise micromamba may choose builds that need the glibc of this machine.
    subprocess.run(command, env=os.environ | {"CONDA_OVERRIDE_GLIBC": GLIBC}, check=True)
    return prefix / PROGRAM


def copy(python: Path, target: Path, licences: Path) -> None:
    """Copies the program, its standard library, and the shared libraries that these load."""
    prefix, program, standard = _describe(python)
    if prefix == Path("/usr") or not program.is_relative_to(prefix):
        raise _not_relocatable(python, "it has no folder of its own")
    modules = target / standard.relative_to(prefix)
    shutil.copytree(standard, modules, ignore=shutil.ignore_patterns(*_UNUSED))
    binaries = {path: prefix / path.relative_to(target) for path in modules.rglob("*.so")}
    binaries[target / PROGRAM] = program
    for path in _libraries(python, prefix, list(binaries.values())):
        binaries[target / path.relative_to(prefix)] = path
    for path, source in binaries.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(_without_prefix(source.read_bytes(), prefix))
        path.chmod(0o755)
    for path in modules.glob("_sysconfig*"):
        path.write_bytes(_without_prefix(path.read_bytes(), prefix))
    if shutil.which("strip"):
        # Most of the program's size is information for debuggers.
        subprocess.run(["strip", target / PROGRAM], check=True)
    # The original may have found its libraries by absolute paths.
    _libraries(python, target, list(binaries))
    (licences / "python").mkdir(parents=True)
    shutil.copyfile(standard / "LICENSE.txt", licences / "python/LICENSE")
    _copy_conda_licences(prefix, set(binaries.values()), licences)


def _describe(python: Path) -> list[Path]:
    done = subprocess.run([python, "-IS", "-c", _DESCRIBE], capture_output=True, text=True)
    paths = [Path(line) for line in done.stdout.splitlines()]
    if done.returncode or len(paths) != 3:
        raise BuildError(f"{python} cannot be used: {done.stderr.strip() or 'it is not a Python'}")
    return paths


def _not_relocatable(python: Path, reason: str) -> BuildError:
    return BuildError(f"{python} is not relocatable, as {reason}. Please {_HOW_TO_NAME_ONE}")


def _libraries(python: Path, prefix: Path, binaries: list[Path]) -> set[Path]:
    """Returns the shared libraries that the binaries load, except glibc. All must be in `prefix`."""
    environment = {"PATH": os.environ.get("PATH", os.defpath)}
    listed = subprocess.check_output(["ldd", *binaries], env=environment, text=True)
    found = set()
    for name, place in re.findall(r"(?m)^\t(\S+)(?: => (.*?))?(?: \(0x\w+\))?$", listed):
        # A library that is named by its path has no arrow, and neither has the kernel's own.
        if (place or "/" in name) and not _PART_OF_GLIBC.match(os.path.basename(name)):
            path = Path(os.path.normpath(place or name))
            if not path.is_relative_to(prefix):
                raise _not_relocatable(python, f"it needs {name} from outside its folder")
            found.add(path)
    return found


def _without_prefix(content: bytes, prefix: Path) -> bytes:
    """Replaces the folder of the installation with one of equal length that only root could create.

    OpenSSL loads settings and modules from that folder. If it stayed in /tmp, any user of a node could
    put code there for root to run."""
    old = os.fsencode(prefix)
    name = re.escape(old)
    # The lookbehind comes second, as a pattern that begins with plain text is searched much faster.
    whole_path = rb"%b(?<![a-z0-9]%b)(?![\w.-])" % (name, name)
    return re.sub(whole_path, b"/".ljust(len(old), b"_"), content)


def _copy_conda_licences(prefix: Path, binaries: set[Path], licences: Path) -> None:
    """conda leaves most licences in its cache, and installs only a few."""
    for record in prefix.glob("conda-meta/*.json"):
        package = json.loads(record.read_bytes())
        files = [prefix / name for name in package["files"]]
        if binaries.isdisjoint(files):
            continue
        cache = Path(package["link"]["source"], "info/licenses")
        texts = {path: cache for path in cache.rglob("*") if path.is_file()}
        installed = prefix / "share/licenses"
        texts |= {path: installed for path in files if path.is_relative_to(installed)}
        if not texts:
            raise BuildError(f"the licence of {package['name']} is missing from {cache}")
        for path, folder in texts.items():
            target = licences / package["name"] / path.relative_to(folder)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target)
