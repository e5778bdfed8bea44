"""Lets a real bash read commands, with stand-ins for all programs."""

from __future__ import annotations

import re
import shutil
import subprocess

# No program can be found, and a restricted shell writes no file. Like the real ssh, the stand-in
# joins its arguments and has another shell read them.
_START = r"""
exec 3>&1 >/dev/null
command_not_found_handle() { local IFS=$'\1'; line="$*"; printf '%s\0' "${line//$'\n'/$'\2'}" >&3; }
ssh() {
    while [[ $1 == -o ]]; do shift 2; done
    [[ $1 == -- ]] && shift
    command_not_found_handle ssh -- "$1"
    shift
    (unset f node; set +ef; IFS=$' \t\n'; eval "$*")
    return 0
}
enable -n echo kill test umask
set -r
"""


def started(command):
    """The words of each program that a command starts, here or behind ssh. A redirection
    counts as a program `open`."""
    ran = subprocess.run(
        [
            shutil.which("bash"),
            "--norc",
            "-c",
            _START + re.sub(" [<>] ", "; open -- ", command),
        ],
        cwd="/",
        env={"PATH": "/nonexistent"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=60,
        check=False,
    )
    assert ran.stderr == b"", command
    lines = ran.stdout.decode("utf-8", "surrogateescape").replace("\2", "\n").split("\0")
    return [line.split("\1") for line in lines[:-1]]
