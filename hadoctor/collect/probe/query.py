"""Runs a command for a probe, and returns its output or the reason why it failed."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from functools import lru_cache
from typing import TypeVar

from hadoctor.collect.probe.gather import note_failure
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    PROCESS_NAME_MAX,
    CommandResult,
    PlainOutput,
    ProcessInfo,
    World,
)
from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.source import Source
from hadoctor.syntax.element import Element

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
    remark = "" if world.root else " (not asked as root)"
    failure = Unknown(f"{sh('{}', command)}: {why}{remark}", _failure_kind(why, root=world.root))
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


# The cache pays off because most nodes give the same answers, and crm_mon is asked three times on each.
@lru_cache(maxsize=8)
def parse_xml_output(command: str, text: str) -> Element | None:
    """Returns the root element, usually `<pacemaker-result>`, or None if the text is not complete XML (old
    release, broken tool)."""
    from hadoctor.syntax.xml import parse

    if not text.lstrip().startswith("<"):
        return None
    document = parse(Source(command, text.encode("utf-8", "replace")))
    root = document.root
    return root if root is not None and document.complete else None


def xml_error_message(root: Element) -> str:
    """Returns the error message in a `<pacemaker-result>`."""
    for status in root.all("status"):
        message = status.get("message") or ""
        if message and message != "OK":
            return message.lower()
    return "Pacemaker's daemons do not answer"


def element_text(element: Element) -> str:
    """Returns the text of an element that only contains text."""
    from html import unescape

    inside = element.source.data[element.head_end : element.end].partition(b"<")[0]
    return unescape(inside.decode("utf-8", "replace")).strip()


T = TypeVar("T")
Number = TypeVar("Number", int, float)
SAMPLE_INTERVAL = 0.4
"""Seconds between two readings. Corosync requests a lost message about every 0.2 s, and the other probes
take this long anyway."""


def sample_twice(world: World, ask: Callable[[], T]) -> tuple[T, T, float]:
    """Calls `ask` twice, and returns both answers and the seconds between them."""
    before, start = ask(), world.now()
    world.pause(SAMPLE_INTERVAL)
    after = ask()
    passed = world.now() - start
    # The node's clock may have been set meanwhile, so an implausible duration is replaced with the planned
    # one.
    return (
        before,
        after,
        passed if SAMPLE_INTERVAL <= passed <= 10 * SAMPLE_INTERVAL else SAMPLE_INTERVAL,
    )


def counter_increases(before: dict[str, Number], after: dict[str, Number]) -> dict[str, Number]:
    """Returns the increase of each counter. A counter that was reset counts from 0."""
    return {
        name: count - before[name] if count >= before[name] else count
        for name, count in after.items()
        if name in before
    }


def running_programs(world: World, names: Iterable[str]) -> dict[str, ProcessInfo] | Unknown:
    """Returns the first process of each of these programs that is running, by name."""
    full_names = {name[:PROCESS_NAME_MAX]: name for name in names}
    processes = world.processes(full_names)
    if isinstance(processes, Unknown):
        return processes
    return {full_names[process.name]: process for process in reversed(processes)}


CONFIG_ROOTS = ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
"""The most important folder first; systemd(1), modprobe.d(5)."""


def drop_in_files(world: World, folder: str) -> tuple[str, ...]:
    """Returns the effective files in `folder`, such as `systemd/logind.conf.d` or `modules-load.d`, in
    reading order. As for systemd and kmod, they are sorted by name, and a file hides those with the same
    name in less important folders."""
    paths: dict[str, str] = {}
    listed = world.listings([f"{top}/{folder}" for top in CONFIG_ROOTS])
    for top, names in zip(CONFIG_ROOTS, listed, strict=True):
        if isinstance(names, Unknown):
            continue
        for name in names:
            if name.endswith(".conf"):
                paths.setdefault(name, f"{top}/{folder}/{name}")
    return tuple(paths[name] for name in sorted(paths))
