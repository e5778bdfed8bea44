"""The commands of a script, playbook, guide or crm file, and which of them are alternatives."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import combinations, product
from typing import NamedTuple

from hadoctor.source import Span

DELETES = (
    r"(?:delete|erase|rm|remove)\b|cluster destroy"
    r"|(?:resource|stonith|constraint|tag|alert|acl|quorum) (?:\S+ ){0,2}?"
    r"(?:delete|remove|rm|clear|unclone|ungroup)\b"
)
DEFINES = (
    r"(?:(?:resource|stonith) create|primitive|group|clone|ms|location|colocation|order)"
    r" ((?:\{\{[^{}]*\}\}|\S)+)"
    r"|(cluster setup)|(?:constraint|stonith level|resource (?:clone|promotable|master|op add)) .*"
)
"""A command that must not be given twice. Group 1 is the id that it defines, if it has one."""
_DECLARED_NAME = (
    r"(?=(?:\b(?:create|primitive|group(?: add)?|clone|ms|master|promotable|tag|rsc_template) "
    r"""|\b(?:id|name)(?:=|: ))["']?(\w[\w.-]*))"""
)
"""A word that may be the name of a new resource, in any notation."""
_VARIABLE_ID = (
    r"""\b(?:create|primitive|group(?: add)?|clone|ms|master|tag)[ =]+["']?[\w.-]*[${<`]"""
)
_LOADS_FILE = r"\bcib-push\b|\bcibadmin\b|\bload (?:update|replace|push)\b"
_CONFIGURING_WORDS = frozenset(
    "create primitive constraint colocation order location property defaults update meta level clone"
    " promotable group fencing_topology".split()
)


class Guard(NamedTuple):
    """One condition under which a command runs."""

    text: str
    variables: frozenset[str] = frozenset()
    """What it tests. Empty for a step that may replace any other, such as a block of a guide."""
    is_negative: bool = False
    """Whether it only rules a case out, as in "unless the resource exists". Two such guards can both hold."""


Guards = tuple[Guard, ...]


def may_create_any_name(text: str) -> bool:
    """Returns whether commands may create resources whose names their text does not show."""
    return re.search(f"{_VARIABLE_ID}|{_LOADS_FILE}", text) is not None


def without_clone_suffix(name: str) -> str:
    """pcs makes up the name of a clone from that of its resource."""
    return re.sub(r"-(?:clone|master)$", "", name)


def separate_step(at: Span) -> Guard:
    """Returns the guard of a step about which nothing says when it runs."""
    return Guard(f"{at.source.name}:{at.start}")


def exclude_each_other(commands: Iterable[Guards]) -> bool:
    """Returns whether any two commands with these guards are separate steps, or branches of one condition:
    they test the same variable in different ways."""
    return any(
        any(not guard.variables for guard in first ^ second)
        or any(
            own.variables & other.variables and not (own.is_negative and other.is_negative)
            for own, other in product(first - second, second - first)
        )
        for first, second in combinations(set(map(frozenset, commands)), 2)
    )


class ScriptCommand(NamedTuple):
    """A pcs command or a crm statement, at its place in the user's file."""

    at: Span
    words: str
    """Its arguments after `pcs` or `crm configure`, without the program's options."""
    guards: Guards = ()
    call: Span | None = None
    """The call that runs it, which the statements of a here-document share. None in plain crm text."""
    words_with_options: str = ""
    """For pcs: all its arguments, such as `--group web`."""

    @property
    def defined_id(self) -> str:
        match = re.match(DEFINES, self.words)
        return (match[1] or "") if match else ""


class CommandList:
    """The commands of a text in the order in which they run, including those of all branches."""

    def __init__(self, commands: Sequence[ScriptCommand]) -> None:
        self.commands = commands

    @cached_property
    def creates_resources(self) -> bool:
        starts = "primitive ", "<primitive ", "resource create "
        return any(command.words.startswith(starts) for command in self.commands)

    @property
    def configures(self) -> bool:
        """Returns whether they change the configuration, and do not merely operate the cluster."""
        words = (word for command in self.commands for word in re.findall(r"\w+", command.words))
        return not _CONFIGURING_WORDS.isdisjoint(words)

    @property
    def creates_one_set_of_resources(self) -> bool:
        """Returns whether pcs creates resources, none of which is an alternative to another."""
        starts = "resource create ", "stonith create "
        creations = {item.words: item for item in self.commands if item.words.startswith(starts)}
        ids = {command.defined_id for command in creations.values()}
        guards = (command.guards for command in creations.values())
        return 0 < len(ids) == len(creations) and not exclude_each_other(guards)

    @cached_property
    def declared_names(self) -> list[str]:
        """The words that may be the names of new resources, as often as they occur."""
        return re.findall(_DECLARED_NAME, self._text)

    @cached_property
    def names(self) -> set[str]:
        """All words that may be names."""
        return set(re.findall(r"\w[\w.-]*", self._text))

    @cached_property
    def may_create_any_name(self) -> bool:
        return may_create_any_name(self._text)

    def may_promote(self, resource: str) -> bool:
        name = rf"{re.escape(resource)}(?![\w.-])"
        promotion = rf"\b(?:promotable|master|ms) (?:\S+ )?{name}|{name}.*\bpromotable\b"
        return re.search(promotion, self._text) is not None

    @property
    def ends_with_fencing_on(self) -> bool:
        switch = r"""\b(?:stonith|fencing)-enabled=["']?(\w+)"""
        values = [value for command in self.commands for value in re.findall(switch, command.words)]
        return values[-1:] == ["true"]

    def command_at(self, at: Span) -> ScriptCommand | None:
        number = bisect_left(self._by_end, (at.source.name, at.start), key=_end_of)
        for command in self._by_end[number : number + 1]:
            if command.at.source.name == at.source.name and command.at.start <= at.start:
                return command
        return None

    def span_at(self, at: Span) -> Span:
        """Returns the command at a place, or else its line. The rest of the last line is included, as a
        shell takes the `<value>` and `|` of a synopsis for operators."""
        source = at.source
        # A place may begin before its command, at a prompt or `sudo`.
        command = self.command_at(at) or self.command_at(source.span(at.end, at.end))
        start = command.at.start if command else source.line_starts[at.line - 1]
        last = command.at.last.line if command else at.line
        return source.span(start, source.line_starts[last - 1] + len(source.line_bytes(last)))

    def are_in_several_calls(self, places: Iterable[Span]) -> bool:
        return len({command.call for command in map(self.command_at, places) if command}) > 1

    def may_be_alternatives(self, places: Sequence[Span]) -> bool:
        """Returns whether the commands at these places may never be in force together: they are branches of
        one condition, one has a rival that defines the same id, or something is deleted between them."""
        commands = set(filter(None, map(self.command_at, places)))
        own_words = {command.words for command in commands}
        has_rival = len(commands) > 1 and any(
            self._definitions.get(command.defined_id, set()) - own_words for command in commands
        )
        return (
            has_rival
            or exclude_each_other(command.guards for command in commands)
            or any(self._deletions_between(places))
        )

    def deletes_one_of(self, places: Sequence[Span]) -> bool:
        """Returns whether a command between these places deletes what is defined at one of them."""
        ids = {command.defined_id for command in map(self.command_at, places) if command}
        return any(ids & set(command.words.split()) for command in self._deletions_between(places))

    def _deletions_between(self, places: Sequence[Span]) -> Iterator[ScriptCommand]:
        path = places[0].source.name
        starts = [at.start for at in places if at.source.name == path]
        between = range(min(starts) + 1, max(starts))
        for command in self._deletions:
            if command.at.source.name == path and command.at.end in between:
                yield command

    @cached_property
    def _text(self) -> str:
        return "\n".join(command.words_with_options or command.words for command in self.commands)

    @cached_property
    def _by_end(self) -> list[ScriptCommand]:
        return sorted(self.commands, key=_end_of)

    @cached_property
    def _deletions(self) -> list[ScriptCommand]:
        return [command for command in self.commands if re.match(DELETES, command.words)]

    @cached_property
    def _definitions(self) -> dict[str, set[str]]:
        definitions: dict[str, set[str]] = {}
        for command in self.commands:
            if name := command.defined_id:
                definitions.setdefault(name, set()).add(command.words)
        return definitions


def _end_of(command: ScriptCommand) -> tuple[str, int]:
    """Returns the key by which commands are found. All that a function runs may begin at one place."""
    return command.at.source.name, command.at.end
