"""Runs a command for a probe, and returns its output or the reason why it failed."""

from __future__ import annotations

import re

from hadoctor.collect.probe.failed_queries import note_failure
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    CommandResult,
    PlainOutput,
    World,
)
from hadoctor.command import mentioned, sh
from hadoctor.facts import Missing, Unknown

BUSY_MESSAGES = ("TRY_AGAIN", "error 6", "timed out")
"""What corosync's tools print when the daemon runs but is not ready."""
INVALID_OPTION = "invalid option"
"""The message of getopt(3), which comes before the usage text."""


def run_checked(
    world: World,
    *command: str,
    limit: float = COMMAND_TIMEOUT,
    exit_codes: tuple[int, ...] = (0,),
    required_text: str = "",
) -> CommandResult | Unknown:
    """Runs a command. Returns Unknown if it fails or prints something unexpected.

    `limit` is the timeout in seconds, and `exit_codes` are the exit codes that come with an answer.
    `required_text` is a text that any output must contain; it does not apply to a `PlainOutput`, which has
    another format."""
    result = world.run(*command, limit=limit)
    if isinstance(result, Unknown | PlainOutput):
        return result
    if result.code not in exit_codes:
        return command_failure(world, command, error_line(result))
    if result.out.strip() and required_text not in result.out:
        return note_failure(world, Unknown(f"unexpected output of {command[0]}"))
    return result


def command_failure(world: World, command: tuple[str, ...], why: str) -> Unknown:
    """Records and returns the failure of a command, with a remark if it did not run as root.

    The daemons reject other users with many different messages, which rarely mention permissions. So
    without root, any unrecognised failure counts as a lack of permission."""
    remark = "" if world.root else " (hadoctor did not run as root)"
    failure = Unknown(
        f"{mentioned(sh('{}', command))}: {why}{remark}", _failure_kind(why, root=world.root)
    )
    return note_failure(world, failure)


def _failure_kind(why: str, *, root: bool) -> Missing:
    if INVALID_OPTION in why:
        return Missing.NOT_SUPPORTED
    if any(word in why for word in BUSY_MESSAGES):
        return Missing.NO_ANSWER
    return Missing.OTHER if root else Missing.NO_PERMISSION


def error_line(result: CommandResult) -> str:
    """Returns the error message of a failed command: the last line, unless that belongs to a usage text."""
    # XML is no message to quote. Empty output is replaced with "<", so that it also gives the exit code.
    lines = (result.err.strip() or result.out.strip()).splitlines() or ["<"]
    line = next((line for line in lines if INVALID_OPTION in line), lines[-1]).strip()
    return f"exit code {result.code}" if line.startswith("<") else line


def field_value(output: str | None, name: str) -> str:
    """Returns the value in the first line of the form `name: value`."""
    match = re.search(rf"(?m)^[ *]{{0,40}}{name} *:(.*)", output or "")
    return match[1].strip() if match else ""
