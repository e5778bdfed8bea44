"""Decides which words of a template are unknown, and fills them in for one reading."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from itertools import filterfalse

from hadoctor.collect.inputs.notations import CIB, CONF, CRM, PCS_CONFIG, is_template
from hadoctor.collect.inputs.templates.branches import TemplateBlock
from hadoctor.collect.inputs.templates.doubts import only_operates
from hadoctor.collect.inputs.templates.loops import assigned_names, is_constant
from hadoctor.collect.inputs.templates.placeholders import (
    BLANKED,
    CONTROL_MARK,
    PLACEHOLDER_MARK,
    PlaceholderWord,
    Role,
    cover_control_tags,
    cover_placeholders,
    find_placeholders,
    placeholder_words,
    split_statements,
)
from hadoctor.collect.inputs.templates.salt import is_rendered_by_salt
from hadoctor.collect.inputs.templates.stand_ins import StandIns, sample_values
from hadoctor.collect.inputs.templates.tags import Tag, find_tags
from hadoctor.model.mask import MASK
from hadoctor.source import Source
from hadoctor.syntax.derived import Piece, copied_piece, original_span
from hadoctor.util.secret_names import is_secret_name

_MAX_STATEMENT_LENGTH = 1000
_REFERRING_KEYWORD = r"\b(?:(?:co)?location|order|(?:mod)?group) "
"""The keywords of the statements and commands whose words are mostly names of resources."""


class TemplateText:
    """A text with its tags, and the words and values that have placeholders in them."""

    def __init__(
        self, source: Source, kind: str, unknown: Sequence[tuple[int, int]], *, pasted: bool
    ) -> None:
        self.source, self.kind, self.pasted, self.unknown = source, kind, pasted, unknown
        self.tags = [] if kind == PCS_CONFIG else list(find_tags(source.text))
        bare = cover_control_tags(source.text, self.tags)
        self.control_tags = [tag for tag in self.tags if tag.kind != "value"]
        """The tags that print no value: conditions, loops, comments and the like."""
        # A command that is skipped anyway need not be treated as lines that may define anything.
        unknown = [
            (start, end) for start, end in unknown if not only_operates(bare[start:end], kind)
        ]
        self.places = find_placeholders(bare, kind, self.tags, unknown)
        """The start and end of each placeholder."""
        self.masked_text = cover_placeholders(bare, self.places)
        """The text with placeholders overwritten by PLACEHOLDER_MARK, and control tags by CONTROL_MARK."""
        self.placeholder_words = list(
            filter(
                self._is_unknown, placeholder_words(self.masked_text, kind) if self.places else ()
            )
        )
        # In a configuration that is ready to load, what looks like a placeholder may be a real value. So
        # such words are only treated as placeholders if at least one of them certainly is one.
        if self.is_ready_to_load and not self.pasted and self.kind != CONF:
            self.placeholder_words = list(filterfalse(self._is_mask, self.placeholder_words))
        if self.is_ready_to_load and not any(map(self._is_certain, self.placeholder_words)):
            self.placeholder_words = list(filter(self._is_blanked, self.placeholder_words))
        self.only_blanked = bool(self.placeholder_words) and all(
            map(self._is_blanked, self.placeholder_words)
        )
        self._starts = [word.start for word in self.placeholder_words]
        self.has_unknown_lines = any(
            word.role is Role.LINES for word in self.placeholder_words
        ) or any(tag.kind == "include" for tag in self.control_tags)

    @cached_property
    def is_ready_to_load(self) -> bool:
        """Returns whether the text is presented as a configuration that can be used as it is: it is a plain
        file, and neither a template by name or by its tags, nor a script."""
        source = self.source
        plain = self.kind in (CONF, CRM, CIB) and source.file is source
        has_control = any(map(self._is_statement, self.control_tags))
        return plain and not (
            has_control or self.is_declared_template or self.unknown or source.data[:2] == b"#!"
        )

    @cached_property
    def is_declared_template(self) -> bool:
        """Returns whether its name or a Salt state says that it is a template."""
        name = self.source.name
        if is_template(name):
            return True
        if not self.tags or self.source.file is not self.source:
            return False
        return is_rendered_by_salt(name)

    def _is_statement(self, tag: Tag) -> bool:
        """Returns whether a tag is a statement of a template language. `{% set … %}` selects no lines, but
        it counts at the start of a line, where it cannot be part of a value."""
        if tag.kind != "silent":
            return True
        text = self.source.text
        before = text[max(0, tag.start - 80) : tag.start].rpartition("\n")[2]
        return text.startswith("{%", tag.start) and not before.strip()

    def within(self, start: int, end: int) -> list[tuple[int, int]]:
        """Returns the places of the placeholders that begin in this range."""
        return self.places[bisect_left(self.places, (start,)) : bisect_left(self.places, (end,))]

    def statement_at(self, offset: int) -> str:
        """Returns the masked text of the statement or command at an offset."""
        number = bisect_left(self._statements, (offset + 1,)) - 1
        return self.masked_text[slice(*self._statements[number])] if number >= 0 else ""

    @cached_property
    def _statements(self) -> list[tuple[int, int]]:
        return [
            (words[0].start(), min(words[-1].end(), words[0].start() + _MAX_STATEMENT_LENGTH))
            for words in split_statements(self.masked_text, self.kind)
        ]

    def unknown_values(self) -> frozenset[str]:
        """Returns the different placeholders whose values are unknown."""
        places = (at for word in self.placeholder_words for at in self.within(word.start, word.end))
        # A placeholder without text in the file is hadoctor's own, as for the nodes of an inventory.
        return frozenset(
            _normalise_placeholder(self.source.text[start:end])
            for start, end in places
            if original_span(self.source.span(start, end)).text
        )

    def written(self, word: PlaceholderWord) -> str:
        return self.source.text[word.start : word.end]

    def _is_unknown(self, word: PlaceholderWord) -> bool:
        """Returns whether a word is treated as unknown, and not taken literally. A password may have any
        character, so it is only unknown if all of it is placeholders."""
        if self._is_blanked(word):
            # A blanked secret or description is taken literally: the tools mask secrets themselves, and no
            # rule judges them. Outside pasted text, a value such as `xxx` may be meant literally, unless its
            # option takes a number, an address or a keyword.
            is_free = is_secret_word(word, self.kind) or word.key == "description"
            return not is_free and (
                self.pasted or (self._takes_typed_value(word) and not self._from_cluster)
            )
        fills_word = not self.masked_text[word.start : word.end].strip(PLACEHOLDER_MARK)
        return not is_secret_word(word, self.kind) or fills_word

    def _is_mask(self, word: PlaceholderWord) -> bool:
        """Returns whether a word leaves its value to the cluster."""
        value = self.written(word).rpartition("=")[2].strip("\"'/>")
        return word.role is Role.VALUE and value == MASK

    def _is_blanked(self, word: PlaceholderWord) -> bool:
        """Returns whether a word has only values that somebody has blanked out, such as `10.0.x.x` or `***`.
        In a pasted text, those also include names such as `<ADDRESS>`."""
        pattern = f"{BLANKED}|(?:<|&lt;)[A-Za-z].*" if self.pasted else BLANKED
        places = self.within(word.start, word.end)
        return bool(places) and all(
            re.fullmatch(pattern, self.source.text[start:end]) for start, end in places
        )

    def _takes_typed_value(self, word: PlaceholderWord) -> bool:
        """Returns whether a word is the value of an option that takes a number, an address or a keyword."""
        samples = self._values(word)
        return bool(samples) and "/" not in samples[0]

    def _is_certain(self, word: PlaceholderWord) -> bool:
        """Returns whether a word is certainly a placeholder, as no real configuration has such a word. The
        parameters of agents can hold commands, patterns and prose."""
        text = self.written(word)
        if is_secret_word(word, self.kind) or (self.pasted and self._is_blanked(word)):
            return False
        if re.search(r"\{\{ ?\w|<%=" if self.kind != CONF else r"\{\{|<%|\$\{", text):
            return True
        if word.key == "description" or self._from_cluster:
            return False
        if re.fullmatch(r"<[A-Z][A-Z\d_ -]+>", text) or re.search(r"@@\w+@@", text):
            return True
        # Where an option takes a number, an address or a keyword, a placeholder cannot be meant literally.
        # In a path it can.
        if word.role is Role.VALUE:
            return self._takes_typed_value(word) or (self.kind == CONF and "{" in text)
        # Notes and pasted sessions have all kinds of words, so only an invalid id or a variable in a
        # corosync.conf is certain.
        invalid = word.role is Role.ID and not re.fullmatch(r"[\w.-]+", text)
        return invalid or (self.kind == CONF and text.startswith("${"))

    @cached_property
    def _from_cluster(self) -> bool:
        """Returns whether the text is a CIB that Pacemaker has written."""
        return b"cib-last-written=" in self.source.data

    def pieces(
        self,
        chosen: list[tuple[TemplateBlock, tuple[int, ...]]],
        stand_ins: StandIns,
    ) -> Iterator[Piece]:
        """Yields the text of one reading: the chosen blocks, with stand-ins for their placeholders. Each
        block comes with the iteration numbers of the loops around it."""
        # A placeholder that also occurs outside all loops has the same value in each iteration.
        outside = {
            self.source.text[start:end]
            for block, iterations in chosen
            if not iterations
            for start, end in self.within(block.start, block.end)
        }
        assigned = assigned_names(self.source.text, self.tags)
        for block, iterations in chosen:
            pattern = re.compile(f"[^{CONTROL_MARK}]+")
            for run in pattern.finditer(self.masked_text, block.start, block.end):
                at, end = run.span()
                for start, stop, word in self._ranges_to_replace(at, end):
                    text = self.source.text[start:stop]
                    is_fixed = text in outside
                    if self._identifies_node(word):
                        is_fixed = is_constant(text, assigned)
                    value = self._stand_in(word, text, () if is_fixed else iterations, stand_ins)
                    yield from (copied_piece(self.source, at, start), Piece(value, start, stop))
                    at = stop
                yield copied_piece(self.source, at, end)

    def _identifies_node(self, word: PlaceholderWord) -> bool:
        return self.kind == CONF and word.key in ("name", "nodeid", "ringX_addr")

    def _ranges_to_replace(
        self, start: int, end: int
    ) -> Iterator[tuple[int, int, PlaceholderWord]]:
        """Yields the ranges to replace: each placeholder, or all of a value that has a type."""
        first = max(0, bisect_left(self._starts, start) - 1)
        for word in self.placeholder_words[first : bisect_left(self._starts, end)]:
            begins, ends = max(start, word.start), min(end, word.end)
            places = self.within(begins, ends)
            # The key `ring` marks the link number in `ring{{ n }}_addr`. Only that part of the name is
            # replaced. A path keeps its literal parts too, as they tell which file system it is on.
            if word.key == "ring" or not (word.role is Role.LINES or self._takes_typed_value(word)):
                yield from ((*place, word) for place in places)
            elif places:
                yield begins, ends, word

    def _values(self, word: PlaceholderWord) -> tuple[str, ...]:
        return tuple(sample_values(word.key, self.kind)) if word.role is Role.VALUE else ()

    def _stand_in(
        self,
        word: PlaceholderWord,
        text: str,
        iterations: tuple[int, ...],
        stand_ins: StandIns,
    ) -> str:
        """Returns the text that replaces the placeholder `text` in one reading."""
        if word.role is Role.LINES:
            return ""
        if word.role is Role.VALUE and self.kind != CONF and is_secret_word(word, self.kind):
            return (
                "***"  # The text does not have the secret, and a made-up word would count as one.
            )
        if self._is_blanked(word):
            # Two values that were blanked in the same way need not be the same.
            iterations = (word.start, *iterations)
        choices = self._values(word)
        # Only the beginning of a path gets a sample path.
        if choices and (self._takes_typed_value(word) or self.written(word).startswith(text)):
            return stand_ins.value(choices, _normalise_placeholder(text), iterations)
        made_up = stand_ins.word(
            _normalise_placeholder(text),
            iterations,
            name=word.role in (Role.ID, Role.WORD, Role.NODES) or self._identifies_node(word),
        )
        return f"{made_up}=1" if word.role is Role.PAIRS else made_up

    def is_defined(self, word: PlaceholderWord) -> bool:
        """Returns whether a word refers to an id with the same placeholders."""
        name = re.sub(r"(?:-clone|-master)?(?::\w+)?$", "", self.written(word)[:200])
        return word.role is Role.WORD and _normalise_placeholder(name) in self._ids

    def is_name(self, word: PlaceholderWord) -> bool:
        """Returns whether a word is the name of one resource or constraint, as `ip_{{ sid }}` in a group."""
        if word.role is not Role.WORD:
            return word.role is Role.ID
        statement = self.masked_text[word.enclosing_range[0] : word.start][:200]
        has_literal_part = re.search(r"\w", self.masked_text[word.start : word.end])
        return self.is_defined(word) or bool(
            has_literal_part and re.search(_REFERRING_KEYWORD, statement)
        )

    def is_one_word(self, word: PlaceholderWord) -> bool:
        """Returns whether a word is one name or value: it is in quotes, or joined to literal text, as in
        `g-{{ name }}` and `score={{ score }}`."""
        text = self.source.text
        before, after = text[word.start - 1 : word.start], text[word.end : word.end + 1]
        is_quoted = before == after and before in ("'", '"')
        is_list = re.search(r"""\$\{?@|\[@\]|["']\s""", self.written(word))
        has_literal_part = re.search(r"\w", self.masked_text[word.start : word.end])
        is_joined = before == "=" or has_literal_part is not None
        return (
            (is_quoted or is_joined)
            and not is_list
            and (word.role is Role.VALUE or self.is_name(word))
        )

    @cached_property
    def _ids(self) -> set[str]:
        return {
            _normalise_placeholder(self.written(word))
            for word in self.placeholder_words
            if word.role is Role.ID
        }

    def may_define(self) -> Callable[[str], bool]:
        """Returns a function that tells whether a name may be an id that has placeholders."""
        masks = (
            self.masked_text[word.start : word.end].split(PLACEHOLDER_MARK)
            for word in self.placeholder_words
            if word.role is Role.ID
        )
        ends = {(parts[0], parts[-1]) for parts in masks}
        # An id with placeholders is known by its literal beginning and end. With very many of them, the
        # comparison is skipped and any name may be one.
        return lambda name: (
            len(ends) > 200
            or any(
                name.startswith(first) and name.removesuffix("-clone").endswith(last)
                for first, last in ends
            )
        )


def is_secret_word(word: PlaceholderWord, kind: str) -> bool:
    """Returns whether a word is the value of a secret. In a corosync.conf, `token` is a timeout."""
    return word.key == "key" or (kind != CONF and is_secret_name(word.key.encode("latin-1")))


def _normalise_placeholder(text: str) -> str:
    """Returns a placeholder in a normal form, so that its different spellings are equal."""
    text = re.sub(r"\$\{(\w+)\}", r"$\1", " ".join(text.split()))
    return re.sub(r" ?\}\}", " }}", re.sub(r"\{\{ ?", "{{ ", text))
