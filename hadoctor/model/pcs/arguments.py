"""The words of a pcs command, and the corosync.conf that commands change."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.finding import Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.source import Span
from hadoctor.syntax import tree
from hadoctor.syntax.derived import Derived, Piece
from hadoctor.syntax.pcs import Invocation, Pair, Word, unquoted

# The words of a command after its name, and what can be wrong with them.

_WORD = re.compile(r"[^\s\\]+")
MADE_UP = -2
"""The `name_start` of a word that is not in the text."""


class NotUnderstoodError(Exception):
    """The command is skipped and listed as not checked. `why` is for the user."""

    def __init__(self, why: str, at: Span) -> None:
        super().__init__(why)
        self.why = why
        self.at = at


def needed(command: Invocation, number: int, what: str) -> Word:
    """An argument without which the command means nothing."""
    if number >= len(command.words):
        raise NotUnderstoodError(f"{what} is missing", command.at)
    return command.words[number]


def pairs(words: Iterable[Word]) -> list[Pair]:
    found = []
    for word in words:
        pair = word.pair()
        if pair is None or not pair.name.text:
            raise NotUnderstoodError("expected NAME=VALUE", word.at)
        found.append(pair)
    return found


def sections(words: Sequence[Word], *keywords: str) -> list[tuple[Word | None, list[Word]]]:
    """The words before the first keyword, then each keyword with the words after it."""
    found: list[tuple[Word | None, list[Word]]] = [(None, [])]
    for word in words:
        if word.text in keywords:
            found.append((word, []))
        else:
            found[-1][1].append(word)
    return found


def in_order(given: Iterable[Pair]) -> list[Pair]:
    """By name, as most commands store them. Of two with the same name, the later one is left."""
    by_name = {one.name.text: one for one in given}
    return [by_name[name] for name in sorted(by_name)]


def implied(name: str, value: str, at: Span) -> Pair:
    """The setting that a keyword or option implies, e.g. `target-role` for `--disabled`."""
    return Pair(Word(name, at, MADE_UP), Word(value, at, MADE_UP), at)


def option(command: Invocation, name: str) -> Word | None:
    """The value of an option."""
    found = command.options.get(name)
    if found is not None and found.value is None:
        raise NotUnderstoodError(f"{name} needs a value", found.at)
    return None if found is None else found.value


def spanning(first: Word, rest: Sequence[Word | Pair]) -> Span:
    return Span(first.at.source, first.at.start, (rest[-1] if rest else first).at.end)


def name_of(command: Invocation) -> list[Word]:
    """The words before the first argument, such as `resource op add`."""
    source, options = command.at.source, [one.at for one in command.options.values()]
    end = command.words[0].at.start if command.words else command.at.end
    found = _WORD.finditer(source.text, command.program.at.end, end)
    return [
        Word(unquoted(one[0]), Span(source, *one.span()))
        for one in found
        if not any(at.start <= one.start() < at.end for at in options)
    ]


# The corosync.conf that pcs writes, while commands change it.

LINKS = range(8)
MOST_NODES = 400
"""Corosync allows 384."""
UNKNOWN = "unknown"
"""In an excerpt, a placeholder for a value that the cluster must already have."""
_INSIDE = {
    "totem": ("interface",),
    "interface": ("member",),
    "nodelist": ("node",),
    "quorum": ("device",),
    "device": ("net", "heuristics"),
}


def head(given: Invocation) -> Span:
    """The name of a command: the place of what pcs adds because of it."""
    source, start, end = given.at
    arguments = *(word.at for word in given.words), *(one.at for one in given.options.values())
    end = min((at.start for at in arguments), default=end)
    return Span(source, start, start + len(source.data[start:end].rstrip(b" \t\r\n\\")))


def by_keyword(words: Sequence[Word], *keywords: str) -> dict[str, list[Word]]:
    """The words after each keyword. Those before the first have the empty key."""
    found: dict[str, list[Word]] = {name: [] for name in ("", *keywords)}
    for keyword, after in sections(words, *keywords):
        found[keyword.text if keyword else ""] += after
    return found


def made(name: str, value: str, at: Span) -> Pair:
    """A setting that pcs adds by itself, because of the words at `at`."""
    return Pair(Word(name, at), Word(value, at), at)


def named(name: str, value: Word) -> Pair:
    """A setting whose value is a word of the command."""
    return Pair(Word(name, value.at), value, value.at)


class Section:
    """`at` is the part of a command that the section comes from."""

    def __init__(self, name: str, at: Span, settings: Iterable[Pair] = ()) -> None:
        self.name = name
        self.at = at
        self.settings: dict[str, Pair] = {}
        self.sections: list[Section] = []
        for setting in settings:
            self.set(setting)

    def get(self, name: str) -> str:
        return self.settings[name].value.text if name in self.settings else ""

    def set(self, pair: Pair) -> None:
        """An empty value removes the setting."""
        name, value = pair.name.text, pair.value.text
        if not re.fullmatch(r"[\w/-]+", name, re.ASCII) or re.search(r"[{}\r\n]", value):
            raise NotUnderstoodError("a corosync.conf cannot hold this name or value", pair.at)
        if value:
            self.settings[name] = pair
        else:
            self.remove(name)

    def update(self, pairs: Iterable[Pair], prefix: str = "") -> None:
        for pair in sorted(pairs, key=lambda one: one.name.text):
            self.set(pair._replace(name=pair.name.with_text(prefix + pair.name.text)))

    def remove(self, *names: str) -> None:
        for name in names:
            self.settings.pop(name, None)

    def section(self, name: str, at: Span) -> Section:
        """Adds it if there is none."""
        if not any(section.name == name for section in self.sections):
            self.sections.append(Section(name, at))
        return next(section for section in self.sections if section.name == name)

    def pieces(self, indent: str = "") -> Iterator[Piece]:
        """Names never count as copied, because many have another spelling in the command. So a fix
        can only change values."""
        if not self.sections and self.settings.keys() <= {"linknumber"}:
            return
        yield Piece(f"{indent}{self.name} {{\n", self.at.start, self.at.end)
        for name, (key, word, _) in self.settings.items():
            value = word.value
            yield Piece(f"{indent}    {name}: ", key.at.start, key.at.end)
            yield Piece(word.text.encode().decode("latin-1"), value.start, value.end)
            yield Piece("\n", value.end, value.end)
        for section in self.sections:
            yield from section.pieces(f"{indent}    ")
        yield Piece(f"{indent}}}\n", self.at.start, self.at.end)


class Conf:
    """The file of one `pcs cluster setup`, whose first words are at `at`."""

    def __init__(self, at: Span, name: Word, *, corosync_2: bool) -> None:
        self.at = at
        self.corosync_2 = corosync_2
        self.diskless_sbd = False
        self.totem = Section("totem", at, (made("version", "2", at), named("cluster_name", name)))
        self.nodelist = Section("nodelist", at)
        self.quorum = Section("quorum", at, (made("provider", "corosync_votequorum", at),))

    @staticmethod
    def of(file: Corosync, at: Span) -> Conf:
        """An existing file, for commands to change. All that it has gets the place `at`."""

        def fill(section: Section, written: tree.Section) -> None:
            for child in written.children:
                if isinstance(child, tree.Pair):
                    section.settings[child.key] = made(child.key, child.value_span.text, at)
                elif isinstance(child, tree.Section) and child.name in _INSIDE.get(
                    section.name, ()
                ):
                    section.sections.append(Section(child.name, at))
                    if child.name == "interface" and not conf.corosync_2:
                        section.sections[-1].set(made("linknumber", "0", at))
                    fill(section.sections[-1], child)

        conf = Conf(at, Word(UNKNOWN, at), corosync_2=file.target.before("3.0"))
        for top in (conf.totem, conf.nodelist, conf.quorum):
            top.settings.clear()
            for written in file.sections(top.name):
                fill(top, written)
        return conf

    @property
    def has_device(self) -> bool:
        return bool(self.quorum.sections)

    @property
    def links(self) -> list[int]:
        first = self.nodelist.sections[:1]
        return [number for number in LINKS for one in first if one.get(f"ring{number}_addr")]

    def add_node(self, name: Word, addresses: Iterable[Word]) -> None:
        if len(self.nodelist.sections) >= MOST_NODES:
            raise NotUnderstoodError(f"it has more than {MOST_NODES} nodes", name.at)
        links = zip(self.links or LINKS, addresses, strict=False)
        node = Section("node", name.at, (named(f"ring{n}_addr", word) for n, word in links))
        if not self.corosync_2:
            node.set(named("name", name))
        # pcs 0.9 counts on from the highest id; later releases fill gaps.
        used = {section.get("nodeid") for section in self.nodelist.sections}
        number = 1 + max(map(int, filter(str.isdecimal, used)), default=0) if self.corosync_2 else 1
        while str(number) in used:
            number += 1
        node.set(made("nodeid", str(number), name.at))
        self.nodelist.sections.append(node)

    def node(self, name: str) -> Section | None:
        key = "ring0_addr" if self.corosync_2 else "name"
        return next(
            (section for section in self.nodelist.sections if section.get(key) == name), None
        )

    def update_two_node(self) -> None:
        tie_breaker = self.quorum.get("auto_tie_breaker") == "1"
        wanted = len(self.nodelist.sections) == 2 and not tie_breaker and not self.has_device
        self.quorum.set(made("two_node", "1" if wanted else "", self.at))

    def update_votes(self, at: Span) -> None:
        """After a change in the number of votes. SBD without disks needs a tie breaker if it is even."""
        even = len(self.nodelist.sections) % 2 == 0 and not self.has_device
        if self.diskless_sbd and even and self.quorum.get("auto_tie_breaker") != "1":
            self.quorum.set(made("auto_tie_breaker", "1", at))
        self.update_two_node()

    def text(self) -> Derived:
        """Without the logging section, which no command can change."""
        top = self.totem, self.nodelist, self.quorum
        return Derived(self.at.source, (piece for one in top for piece in one.pieces()))


class Confs:
    """What the commands of a text have done to corosync. A guide may show several ways to set up a
    cluster, and the commands after them change the last."""

    def __init__(self, unchecked: list[Unchecked]) -> None:
        self._unchecked = unchecked
        self.written: list[Conf] = []
        self.excerpt: Conf | None = None
        """The options that are set before any `cluster setup`."""
        self.addresses: dict[str, Word] = {}
        """The default address of each node, from `pcs host auth`."""

    def last(self, given: Invocation) -> list[Conf]:
        """Empty if the cluster was set up elsewhere. The command is then listed as not checked."""
        if not self.written:
            why = "the effect on corosync.conf, as no 'pcs cluster setup' comes before it"
            self._unchecked.append(Unchecked(why, given.at))
        return self.written[-1:]

    def for_options(self, given: Invocation) -> Conf:
        """For a command whose names and values can be checked without the rest of the file."""
        for conf in self.last(given):
            return conf
        at = head(given)
        self.excerpt = self.excerpt or Conf(at, Word(UNKNOWN, at), corosync_2=False)
        return self.excerpt
