"""Writes hadoctor.pyz: a shell script that finds a Python, followed by a zip that Python imports from.

It has bytecode for the Python that builds it; others use the source. The source is needed in any
case, as `diagnose --all` sends it to the other nodes.
"""

from __future__ import annotations

import py_compile
from pathlib import Path
from tempfile import TemporaryDirectory
from zipfile import ZIP_DEFLATED, ZipFile

from hadoctor.util.package_files import INDEX, list_folder


def write(library: Path, find_python: str, target: Path) -> None:
    target.write_text(f'{find_python}exec "$python" -I -B "$0" "$@"\n')
    with ZipFile(target, "a", ZIP_DEFLATED) as archive, TemporaryDirectory() as scratch:
        for path in sorted(library.rglob("*")):
            name = str(path.relative_to(library))
            archive.write(path, name)
            if path.is_dir():
                archive.writestr(f"{name}/{INDEX}", "\n".join(list_folder(str(path))))
            elif path.suffix == ".py":
                code, mode = f"{scratch}/code", py_compile.PycInvalidationMode.UNCHECKED_HASH
                py_compile.compile(
                    str(path), code, name, doraise=True, optimize=0, invalidation_mode=mode
                )
                archive.write(code, f"{name}c")
    target.chmod(0o755)
