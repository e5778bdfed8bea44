"""Runs the real pcs for oracle.py, in the system's Python: a request and an answer for each line.

pcs is imported once, and each command gets a fork of this process. A command cannot reach a
cluster: it runs without root, cannot make HTTP requests, and can start only Pacemaker's tools,
which always work on a file.
"""

from __future__ import annotations

import errno
import importlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Any

LIMIT = 120
"""Timeout of one command in seconds."""
NOBODY = 65534
CIB = "cluster.xml"
TOOLS = ("crm_", "cibadmin", "iso8601", "pacemaker", "stonith_admin")
CONSTANT = {"--show-metadata", "metadata", "--version", "--features", "--help-all", "--empty"}
"""With one of these arguments, or --list-*, a tool's answer does not depend on the CIB."""

Popen = subprocess.Popen
remembered: dict[str, Any] = {}


class Tool:
    """Stands in for Popen in a command's process."""

    def __init__(self, args: list[str], **options: Any) -> None:
        if not Path(args[0]).name.startswith(TOOLS):
            raise OSError(errno.EPERM, "the oracle runs only Pacemaker's tools")
        options["env"] = {"CIB_file": CIB, **(options.get("env") or {})}
        options.pop("preexec_fn", None)
        self.args, self.options, self.returncode = args, options, 0

    def communicate(self, given: Any = None) -> tuple[Any, Any]:
        key = json.dumps([self.args, self.options.get("stderr")])
        answer = remembered.get(key)
        if answer is None:
            process = Popen(self.args, **self.options)
            answer = [*process.communicate(given), process.returncode]
            if any(word in CONSTANT or word.startswith("--list-") for word in self.args):
                with Path(".remembered").open("a", encoding="utf-8") as file:
                    file.write(json.dumps([key, answer]) + "\n")
        self.returncode = answer[2]
        return answer[0], answer[1]


def no_network(*_: object) -> None:
    raise SystemExit("Error: the oracle has no network")


def command(app: Any, argv: list[str]) -> int:
    """Runs in the fork. Returns the exit code."""
    signal.alarm(LIMIT)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for number in (1, 2):
        os.dup2(os.open(f".{number}", os.O_WRONLY | os.O_CREAT | os.O_TRUNC), number)
    if argv[1:2] == ["cibadmin"]:
        os.execvpe("cibadmin", argv[1:], {**os.environ, "CIB_file": argv[0].partition("=")[2]})
    vars(subprocess)["Popen"] = Tool
    sys.argv = ["pcs", *argv]
    try:
        app.main(argv)
    except SystemExit as end:
        if isinstance(end.code, str):
            sys.stderr.write(end.code)
            return 1
        return end.code or 0
    except Exception:
        traceback.print_exc()
        return 70
    return 0


def forked(app: Any, argv: list[str]) -> list[Any]:
    child = os.fork()
    if not child:
        code = 70
        try:
            code = command(app, argv)
            sys.stdout.flush()
            sys.stderr.flush()
        finally:
            os._exit(code)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    learned = Path(".remembered")
    if learned.exists():
        remembered.update(map(json.loads, learned.read_text("utf-8").splitlines()))
        learned.unlink()
    return [code, *(Path(name).read_text("utf-8", "replace") for name in (".1", ".2"))]


def answer(app: Any, request: dict[str, Any], empty: str) -> dict[str, Any]:
    with tempfile.TemporaryDirectory(prefix="pcs-") as folder:
        os.chdir(folder)
        cib = request["cib"] or empty
        if cib.lstrip().startswith("<configuration"):
            cib = f"{empty[: empty.index('<configuration')]}{cib}<status/></cib>"
        for name, text in {**request["files"], CIB: cib}.items():
            Path(name).write_text(text, "utf-8")
        results = [forked(app, argv) for argv in request["commands"]]
        found = (path for path in Path().iterdir() if path.is_file() and path.name[0] != ".")
        files = {path.name: path.read_text("utf-8", "replace") for path in found}
        os.chdir("/")
    return {"results": results, "cib": files.pop(CIB), "files": files}


def main() -> None:
    answers = os.fdopen(os.dup(1), "w", encoding="utf-8")
    app: Any = importlib.import_module("pcs.app")
    # Without root, pcs would pass some commands to the local pcsd.
    app._non_root_run = lambda argv: None
    for name in ("pycurl", "pcs.common.pcs_pycurl"):
        vars(importlib.import_module(name)).update(Curl=no_network, CurlMulti=no_network)
    if os.geteuid() == 0:
        os.setgroups([])
        os.setgid(NOBODY)
        os.setuid(NOBODY)
    empty = subprocess.check_output(["cibadmin", "--empty"], text=True)
    for line in sys.stdin:
        answers.write(json.dumps(answer(app, json.loads(line), empty)) + "\n")
        answers.flush()


if __name__ == "__main__":
    main()
