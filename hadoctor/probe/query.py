"""The output of a command, or its own explanation why there is none."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.probe.watched import missed
from hadoctor.probe.world import LIMIT, Ran, World

BUSY = ("TRY_AGAIN", "error 6", "timed out")
"""What corosync's tools print when the daemon runs but is not ready."""
NO_OPTION = "invalid option"
"""getopt(3), before the usage text."""


def ask(
    world: World,
    *command: str,
    limit: float = LIMIT,
    codes: tuple[int, ...] = (0,),
    having: str = "",
) -> Ran | Unknown:
    """`codes`: the exit codes that come with an answer. `having`: a text in every answer that is not
    empty."""
    ran = world.run(*command, limit=limit)
    if isinstance(ran, Unknown):
        return ran
    if ran.code not in codes:
        return refused(world, command, complaint(ran))
    if ran.out.strip() and having not in ran.out:
        return missed(world, Unknown(f"unexpected output of {command[0]}"))
    return ran


def refused(world: World, command: tuple[str, ...], why: str) -> Unknown:
    """The daemons reject other users in many ways, and rarely mention missing permissions."""
    rights = "" if world.root else " (not asked as root)"
    found = Unknown(f"{sh('{}', command)}: {why}{rights}", _kind(why, root=world.root))
    return missed(world, found)


def _kind(why: str, *, root: bool) -> Missing:
    if NO_OPTION in why:
        return Missing.NOT_SUPPORTED
    if any(word in why for word in BUSY):
        return Missing.NO_ANSWER
    return Missing.OTHER if root else Missing.NO_PERMISSION


def complaint(ran: Ran) -> str:
    """The error message of a failed command: the last line, unless that belongs to a usage text."""
    said = (ran.err.strip() or ran.out.strip()).splitlines() or ["<"]
    line = next((one for one in said if NO_OPTION in one), said[-1]).strip()
    return f"exit code {ran.code}" if line.startswith("<") else line
