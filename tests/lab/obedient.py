"""A user who does what hadoctor says and nothing else, until the service works.

    obey(cluster, n1, lambda: NGINX.answers(cluster), InWords("create the folder", create_folder))

The user runs `diagnose` on a terminal. After each screen, they do the first of these that it has: advice in
words that the case expects, the steps after `$ ` or for each node, or the command after `next:`. Or they
diagnose again.

A service can come back while the cause of its outage remains. hadoctor must then go on naming that `Cause`.

For a user who reads only the last line, `last_line` finds it, and `steps_in` says what to do and where.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from . import by_hand
from .cluster import Cluster
from .inside import peek
from .node import Node
from .polling import until
from .procedures.reader import Reader
from .terminal import COMMAND_ROW, Policy, Session, always_yes, on_a_terminal, unwrapped

MOST_SCREENS = 10
_NEXT = re.compile(r"next(?!, manually)(?:, on (n\d+))?[^:]*: (?:\$ )?(?:sudo )?(hadoctor .*[^:])")
"""A line that ends with a colon is the title of the steps below it."""
_THEN = re.compile(r"next, manually\b.*\bthen: +(?:sudo )?(hadoctor .+)")
_PLACE = r"\b[Oo]n ((?:{node})(?:(?:, | and )(?:{node}))*|(?:each|every) node|all nodes)\b"
_ALL_CLEAR = re.compile(r"(?<!not )\bhealthy\b|\bcluster works|no problems found")
_STATE = """
    cksum /etc/corosync/corosync.conf /etc/corosync/authkey /etc/hosts
    pidof corosync pacemakerd
    ip -brief address
    nft --stateless list ruleset
    timeout 3 cibadmin --query --scope configuration | grep -v last-lrm-refresh
    timeout 3 crm_node --partition
    timeout 3 crm_resource --list
"""
"""A cleanup after which the same action fails again changes nothing in this output."""


class InWords(NamedTuple):
    """Advice that only a person can follow. `act` gets the match of `pattern` in `Session.text`."""

    pattern: str
    act: Callable[[re.Match[str]], object]


class Cause(NamedTuple):
    """`pattern` finds its name on a screen. `is_there` looks at the cluster itself."""

    pattern: str
    is_there: Callable[[], object]


class Command(NamedTuple):
    node: str
    line: str


class Step(NamedTuple):
    """A part of the last line. `command` is its row as it stands, or empty if it only has words."""

    words: str
    command: str
    nodes: tuple[str, ...]


def obey(
    cluster: Cluster,
    node: Node,
    works: Callable[[], object],
    *expected: InWords,
    cause: Cause | None = None,
    first: str = "hadoctor diagnose",
    policy: Policy = always_yes,
    patience: float = 20,
) -> list[Session]:
    """Returns the screens that led to a working service. A change gets `patience` seconds to have its effect.

    Fails if the advice goes round in a circle, or if some of the `expected` advice never comes.
    Also fails if hadoctor says that the cluster works, but not that the `cause` is still there."""
    assert not works(), "the fault has no effect"
    start = command = Command(node.name, first)
    awaited, screens, seen = list(expected), [], set()
    for _ in range(MOST_SCREENS):
        state = _state(cluster)
        situation = (command, state, len(awaited))
        assert situation not in seen, f"a dead end: {command} again, and nothing has changed"
        seen.add(situation)
        here = cluster[command.node]
        screen = run_line(here, command.line, policy)
        screens.append(screen)
        if cause and command.line.startswith("hadoctor") and cause.is_there():
            assert not hides(screen, cause.pattern), f"an all-clear that omits {cause.pattern}"
        has_acted = _follow_words(screen, awaited) or _type_steps(cluster, here, screen)
        has_changed = has_acted or _state(cluster) != state
        if until(works, bool, patience) if has_changed else works():
            assert not awaited, f"never advised: {[words.pattern for words in awaited]}"
            if cause and cause.is_there():
                later = run_line(node, "hadoctor diagnose --all", policy)
                assert re.search(cause.pattern, later.text), f"{cause.pattern} is forgotten"
            return screens
        if has_acted:
            then = _THEN.fullmatch(" ".join(last_line(screen.rows)))
            command = Command(here.name, then[1]) if then else start
        else:
            command = next_command(screen.rows, here.name) or start
    raise AssertionError(f"the service does not work after {MOST_SCREENS} commands")


def hides(screen: Session, cause: str) -> bool:
    """Returns whether a run ends with an all-clear, and without naming the cause."""
    ending = " ".join(_below_questions(screen).split())
    is_all_clear = screen.code == 0 or _ALL_CLEAR.search(ending)
    return bool(is_all_clear) and not re.search(cause, ending)


def _below_questions(screen: Session) -> str:
    return re.split(r"(?i)\[y/n\]", screen.screen)[-1]


def next_command(rows: Sequence[str], here: str) -> Command | None:
    """Returns the command of the last line that begins with "next", for the first node that it names."""
    lines = re.sub(r"( \\)?\n +", " ", "\n".join(rows)).splitlines()
    match = next(filter(None, map(_NEXT.fullmatch, reversed(lines))), None)
    return Command(match[1] or here, match[2]) if match else None


def last_line(rows: Sequence[str]) -> list[str]:
    """Returns the last line that begins with "next" and the steps below it, or else the very last
    line. Nothing is wrapped."""
    lines = unwrapped(rows)
    starts = [number for number, line in enumerate(lines) if re.match(r"next\b", line)]
    return lines[starts[-1] :] if starts else lines[-1:]


def steps_in(lines: Sequence[str], cluster: Cluster, here: str) -> Iterator[Step]:
    """Splits a `last_line`. Each step is for the nodes that were named last, or else for `here`."""
    nodes: tuple[str, ...] = (here,)
    for line in lines:
        if found := COMMAND_ROW.match(line):
            comment = found[1].partition(" # ")[2]
            yield Step(found[1], found[1], _places(comment, cluster) or nodes)
            continue
        for words in line.split("; "):
            nodes = _places(words, cluster) or nodes
            yield Step(words, "", nodes)


def _places(words: str, cluster: Cluster) -> tuple[str, ...]:
    """Returns the lab's names for the nodes. The user knows them by Pacemaker's and by their host names."""
    hosts = (peek(node.pid, "root/etc/hostname").strip() for node in cluster.nodes)
    any_node = "|".join(filter(None, (*(node.uname for node in cluster.nodes), *hosts)))
    place = re.search(_PLACE.format(node=any_node), words)
    if not place:
        return ()
    named = re.findall(rf"\b(?:{any_node})\b", place[1])
    return tuple(cluster[name].name for name in named) or cluster.plan.names


def run_line(
    node: Node, line: str, policy: Policy = always_yes, *, as_admin: bool = False
) -> Session:
    """Pastes a line, as root or as the user who needs sudo."""
    program, *arguments = shlex.split(line)
    if as_admin or line.startswith("sudo hadoctor "):
        screen = on_a_terminal(node, pasted=line, policy=policy)
    elif program == "hadoctor":
        screen = on_a_terminal(node, *arguments, policy=policy)
    else:
        done = node.sh(line, timeout=by_hand.LIMIT)
        screen = Session(done.code, (done.out + done.err).splitlines(), [])
    print(f"{node.name}$ {line}\n{screen}", flush=True)
    return screen


def _follow_words(screen: Session, awaited: list[InWords]) -> bool:
    """Follows the first awaited advice that is on the screen, and removes it from the list."""
    text = screen.text.replace(" \\ ", " ")
    for words in awaited:
        if match := re.search(words.pattern, text):
            awaited.remove(words)
            words.act(match)
            return True
    return False


def _type_steps(cluster: Cluster, node: Node, screen: Session) -> bool:
    """Types the steps by hand. Commands above a question belong to a change that hadoctor has offered."""
    # The command after "next" gets a terminal.
    below_questions = re.sub(
        r"(?m)^next.*:\n +\$ (sudo )?hadoctor .*", "", _below_questions(screen)
    )
    steps = re.findall(r"(?m)^ *\$ ((?:.*\\\n)*.+)", below_questions)
    if place := re.search(r"(?m)^next on (n\d+), as root:", below_questions):
        node = cluster[place[1]]
    lines = [line[5:] for line in unwrapped(below_questions.splitlines()) if line[:5].isspace()]
    if any(line.startswith(("Run this, on ", "Copy it from ")) for line in lines):
        done = list(by_hand.follow_lines(Reader(cluster, node), lines))
    else:
        done = by_hand.type_in(cluster, node, steps) if steps else []
    for typed in done:
        print(f"{typed.node}$ {typed.command}\n{typed.result}", flush=True)
    return bool(done)


def _state(cluster: Cluster) -> tuple[str, ...]:
    return tuple(node.sh(_STATE, timeout=30).out if node.pid else "off" for node in cluster.nodes)
