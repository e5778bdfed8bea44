"""`--all` and `--on`: polls all nodes, with progress and the prompts for logins and sudo on the terminal."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from functools import cache

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.logins import LOGINS
from hadoctor.cli.progress import counting_progress, progress_paused, showing_progress
from hadoctor.collect.remote.askpass import run_askpass
from hadoctor.collect.remote.route import is_destination
from hadoctor.collect.remote.survey import NodeCollector, NodeResult, Survey, survey
from hadoctor.facts.unreachable import Unreachable
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable

_SUDO_PROMPT = "Password for sudo on the nodes: "
_SUDO_RETRIES = 2
_sudo_accepted: dict[str, bool] = {}
"""Whether sudo has accepted the password of this run, by host."""


class NoNodeAnswers(SystemExit):
    """The exit if no node can be examined. Callers that expect nodes to reboot catch it."""

    def __init__(self, unreachable: Sequence[Unreachable]) -> None:
        super().__init__(Exit.INPUT)
        self.unreachable = unreachable


def poll_all_nodes(
    on: Sequence[str],
    meanwhile: Callable[[], object] = lambda: None,
    poll: NodeCollector | None = None,
    earlier: Sequence[NodeResult] = (),
    *,
    quiet: bool = False,
    guessed: Sequence[str] = (),
) -> Survey:
    """Polls all nodes over ssh. Ends the program if no node answers, and says why unless `quiet`.

    `on` has the values of --on, and is empty for --all. `meanwhile` is called once, while ssh connects.
    `poll` collects the facts of one node, by default with all probes. `earlier` has the results of a previous
    poll; a node among them is only tried by the ssh route that worked then. For `guessed`, see `survey`."""
    destinations = parse_destinations(on)
    if not destinations and not any(map(os.path.exists, ("/etc/corosync", "/usr/sbin/corosync"))):
        fail("this computer is not a cluster node, so specify one with --on NODE", Exit.USAGE)

    def poll_once(meanwhile: Callable[[], object] = lambda: None) -> Survey:
        with showing_progress("waiting for the nodes"), counting_progress() as advance:
            return survey(
                destinations,
                _ask_sudo_password,
                advance,
                meanwhile,
                poll,
                earlier,
                _sudo_accepted,
                guessed,
            )

    node_survey = poll_once(meanwhile)
    # A repeated poll verifies a change, whose timer does not wait for a person.
    if not earlier:
        node_survey = _with_logins(node_survey, poll_once)
    if not node_survey.node_results:
        if not quiet:
            say_unreachable(node_survey.unreachable)
        raise NoNodeAnswers(node_survey.unreachable)
    return node_survey


def _with_logins(node_survey: Survey, poll_again: Callable[[], Survey]) -> Survey:
    """Lets a person log in, and correct sudo's password. Each login may lead to further nodes."""
    retries = 0
    while True:
        if retries < _SUDO_RETRIES and _correct_sudo_password():
            retries += 1
        elif not LOGINS.offer(node_survey):
            return node_survey
        node_survey = poll_again()


def _correct_sudo_password() -> bool:
    """Asks again if no node has accepted the typed password. Returns whether there is a new one."""
    is_rejected = set(_sudo_accepted.values()) == {False}
    if not (is_rejected and LOGINS.may_ask) or os.environ.get("SUDO_ASKPASS"):
        return False
    if _ask_sudo_password() is None:  # The user has given up.
        return False
    with progress_paused():
        say("sudo rejected the password; enter it again, or press Enter to give up")
    _ask_sudo_password.cache_clear()
    if _ask_sudo_password() is None:
        return False
    _sudo_accepted.clear()
    return True


def parse_destinations(on: Sequence[str]) -> list[str]:
    """Returns the destinations in the values of --on. Ends the program if one is invalid."""
    destinations = [word.strip() for words in on for word in words.split(",")]
    for destination in destinations:
        if not is_destination(destination):
            fail(
                f"--on takes NODE or USER@NODE, separated by commas, not {destination!r}",
                Exit.USAGE,
            )
    return destinations


def say_unreachable(nodes: Sequence[Unreachable]) -> None:
    for node in nodes:
        say(f"{node.name}: {node.why}")
        if node.hint:
            print_text(printable(f"  {node.hint}"), sys.stderr)


@cache
@progress_paused()
def _ask_sudo_password() -> str | None:
    """Asks for the sudo password once per run: the program in SUDO_ASKPASS, or else the terminal."""
    from getpass import getpass

    if program := os.environ.get("SUDO_ASKPASS"):
        password = run_askpass(program, _SUDO_PROMPT)
        if isinstance(password, str):
            return password
        say(f"SUDO_ASKPASS: {password.why}")
    if not sys.stdin.isatty():
        return None
    try:
        return getpass(_SUDO_PROMPT) or None
    except EOFError:
        return None
