"""The corosync.conf that pcs writes, while commands change it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.finding import Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.model.pcs.arguments import NotUnderstoodError, command_name_span
from hadoctor.source import Span
from hadoctor.syntax import corosync_tree
from hadoctor.syntax.derived import DerivedSource, Piece
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

LINK_NUMBERS = range(8)
"""The link numbers that corosync allows."""
MAX_NODES = 400
"""The maximum number of nodes that are read. Corosync itself allows 384."""
UNKNOWN_VALUE = "unknown"
"""A placeholder for a value that the cluster must already have, in a partial corosync.conf."""
_SUBSECTIONS = {
    "totem": ("interface",),
    "interface": ("member",),
    "nodelist": ("node",),
    "quorum": ("device",),
    "device": ("net", "heuristics"),
}
"""The subsections that `CorosyncConf.of` copies from each section."""


def generated_setting(name: str, value: str, at: Span) -> PcsPair:
    """Returns a setting that pcs adds by itself because of the words at `at`."""
    return PcsPair(Word(name, at), Word(value, at), at)


def setting_from_word(name: str, value: Word) -> PcsPair:
    """Returns a setting whose value is a word of the command."""
    return PcsPair(Word(name, value.at), value, value.at)


class ConfSection:
    """A section of corosync.conf. `at` is the part of a command that the section comes from."""

    def __init__(self, name: str, at: Span, settings: Iterable[PcsPair] = ()) -> None:
        self.name = name
        self.at = at
        self.settings: dict[str, PcsPair] = {}
        self.sections: list[ConfSection] = []
        for setting in settings:
            self.set(setting)

    def get(self, name: str) -> str:
        return self.settings[name].value.text if name in self.settings else ""

    def set(self, pair: PcsPair) -> None:
        """Stores a setting, or removes it if its value is empty."""
        name, value = pair.name.text, pair.value.text
        if not re.fullmatch(r"[\w/-]+", name, re.ASCII) or re.search(r"[{}\r\n]", value):
            raise NotUnderstoodError("a corosync.conf cannot hold this name or value", pair.at)
        if value:
            self.settings[name] = pair
        else:
            self.remove(name)

    def update(self, settings: Iterable[PcsPair], prefix: str = "") -> None:
        """Stores the settings in the order of their names, with `prefix` before each name."""
        for pair in sorted(settings, key=lambda setting: setting.name.text):
            self.set(pair._replace(name=pair.name.with_text(prefix + pair.name.text)))

    def remove(self, *names: str) -> None:
        for name in names:
            self.settings.pop(name, None)

    def section(self, name: str, at: Span) -> ConfSection:
        """Returns the subsection with this name, and adds it if there is none."""
        if not any(section.name == name for section in self.sections):
            self.sections.append(ConfSection(name, at))
        return next(section for section in self.sections if section.name == name)

    def pieces(self, indent: str = "") -> Iterator[Piece]:
        """Yields the text of the section in pieces, each with its origin in the commands. An empty section
        yields nothing.

        Only the values are verbatim copies of text in the command, as many names are spelt differently there.
        So a fix for the generated file can only change values in the command."""
        # An interface section with nothing but its link number counts as empty.
        if not self.sections and self.settings.keys() <= {"linknumber"}:
            return
        yield Piece(f"{indent}{self.name} {{\n", self.at.start, self.at.end)
        for name, (key, word, _) in self.settings.items():
            value = word.value
            yield Piece(f"{indent}    {name}: ", key.at.start, key.at.end)
            # A Piece has one character per byte.
            yield Piece(word.text.encode().decode("latin-1"), value.start, value.end)
            yield Piece("\n", value.end, value.end)
        for section in self.sections:
            yield from section.pieces(f"{indent}    ")
        yield Piece(f"{indent}}}\n", self.at.start, self.at.end)


class CorosyncConf:
    """The corosync.conf that one `pcs cluster setup` creates. `at` is the span of that command's name."""

    def __init__(self, at: Span, name: Word, *, corosync_2: bool) -> None:
        self.at = at
        self.corosync_2 = corosync_2
        """Whether the file is for corosync 2, as pcs 0.9 writes it."""
        self.diskless_sbd = False
        """Whether a command has enabled SBD without a device."""
        self.totem = ConfSection(
            "totem",
            at,
            (generated_setting("version", "2", at), setting_from_word("cluster_name", name)),
        )
        self.nodelist = ConfSection("nodelist", at)
        self.quorum = ConfSection(
            "quorum", at, (generated_setting("provider", "corosync_votequorum", at),)
        )

    @staticmethod
    def of(file: Corosync, at: Span) -> CorosyncConf:
        """Converts an existing corosync.conf so that commands can change it. All its settings get the
        position `at`."""

        def fill(section: ConfSection, written: corosync_tree.Section) -> None:
            for child in written.children:
                if isinstance(child, corosync_tree.Pair):
                    section.settings[child.key] = generated_setting(
                        child.key, child.value_span.text, at
                    )
                elif isinstance(child, corosync_tree.Section) and child.name in _SUBSECTIONS.get(
                    section.name, ()
                ):
                    section.sections.append(ConfSection(child.name, at))
                    if child.name == "interface" and not conf.corosync_2:
                        section.sections[-1].set(generated_setting("linknumber", "0", at))
                    fill(section.sections[-1], child)

        conf = CorosyncConf(at, Word(UNKNOWN_VALUE, at), corosync_2=file.target.before("3.0"))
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
        """Returns the numbers of the links on which the first node has an address."""
        first = self.nodelist.sections[:1]
        return [
            number for number in LINK_NUMBERS for node in first if node.get(f"ring{number}_addr")
        ]

    def add_node(self, name: Word, addresses: Iterable[Word]) -> None:
        if len(self.nodelist.sections) >= MAX_NODES:
            raise NotUnderstoodError(f"it has more than {MAX_NODES} nodes", name.at)
        links = zip(self.links or LINK_NUMBERS, addresses, strict=False)
        node = ConfSection(
            "node", name.at, (setting_from_word(f"ring{n}_addr", word) for n, word in links)
        )
        if not self.corosync_2:
            node.set(setting_from_word("name", name))
        # pcs 0.9 continues after the highest id; later releases fill gaps.
        used = {section.get("nodeid") for section in self.nodelist.sections}
        number = 1 + max(map(int, filter(str.isdecimal, used)), default=0) if self.corosync_2 else 1
        while str(number) in used:
            number += 1
        node.set(generated_setting("nodeid", str(number), name.at))
        self.nodelist.sections.append(node)

    def node(self, name: str) -> ConfSection | None:
        key = "ring0_addr" if self.corosync_2 else "name"
        return next(
            (section for section in self.nodelist.sections if section.get(key) == name), None
        )

    def update_two_node(self) -> None:
        """Sets or removes `two_node`, as pcs does."""
        tie_breaker = self.quorum.get("auto_tie_breaker") == "1"
        wanted = len(self.nodelist.sections) == 2 and not tie_breaker and not self.has_device
        self.quorum.set(generated_setting("two_node", "1" if wanted else "", self.at))

    def update_votes(self, at: Span) -> None:
        """Updates the quorum options after the number of votes has changed. Diskless SBD needs
        `auto_tie_breaker` if that number is even."""
        even = len(self.nodelist.sections) % 2 == 0 and not self.has_device
        if self.diskless_sbd and even and self.quorum.get("auto_tie_breaker") != "1":
            self.quorum.set(generated_setting("auto_tie_breaker", "1", at))
        self.update_two_node()

    def text(self) -> DerivedSource:
        """Returns the text of the file without the logging section, which no command can change."""
        top_sections = self.totem, self.nodelist, self.quorum
        return DerivedSource(
            self.at.source, (piece for section in top_sections for piece in section.pieces())
        )


class CorosyncConfs:
    """The corosync.conf files that the commands of a text have created.

    A guide may show several ways to set up a cluster. Later commands change the last of these files."""

    def __init__(self, unchecked: list[Unchecked]) -> None:
        self._unchecked = unchecked
        self.files: list[CorosyncConf] = []
        """One file for each `cluster setup`. If the caller gave an existing file, that comes first."""
        self.excerpt: CorosyncConf | None = None
        """A partial file with the options that are set before any `cluster setup`."""
        self.addresses: dict[str, Word] = {}
        """The default address of each node, from `pcs host auth`."""

    def latest_file(self, invocation: Invocation) -> list[CorosyncConf]:
        """Returns a list with the most recent file. If the text has not set up a cluster, the list is empty
        and the command is recorded as not checked."""
        if not self.files:
            why = "the effect on corosync.conf, as no 'pcs cluster setup' comes before it"
            self._unchecked.append(Unchecked(why, invocation.at))
        return self.files[-1:]

    def last_or_excerpt(self, invocation: Invocation) -> CorosyncConf:
        """Returns the most recent file, or else the partial one. This suits commands whose names and values
        can be checked without the rest of the file."""
        for conf in self.latest_file(invocation):
            return conf
        at = command_name_span(invocation)
        self.excerpt = self.excerpt or CorosyncConf(at, Word(UNKNOWN_VALUE, at), corosync_2=False)
        return self.excerpt
