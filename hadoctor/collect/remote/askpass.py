"""Gets the password for sudo from a program on this computer, as sudo does with SUDO_ASKPASS."""

from __future__ import annotations

import os
import subprocess

from hadoctor.facts import Unknown

ASKPASS_TIMEOUT = 300
"""Seconds for the program, which may ask a person. sudo waits as long."""


def run_askpass(program: str, prompt: str) -> str | Unknown:
    """Returns the first line that the program prints. No error contains its output."""
    try:
        result = subprocess.run(
            [program, prompt],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            timeout=ASKPASS_TIMEOUT,
            check=False,
        )
    except OSError as error:
        return Unknown(f"cannot run {program}: {error.strerror}")
    except subprocess.TimeoutExpired:
        return Unknown(f"{program} did not answer in {ASKPASS_TIMEOUT} s")
    if result.returncode:
        return Unknown(f"{program} failed with exit code {result.returncode}")
    first_line = next(iter(result.stdout.splitlines()), b"")
    return os.fsdecode(first_line) or Unknown(f"{program} printed no password")
