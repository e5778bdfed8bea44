"""Reads templates, and texts with placeholders: what is literal is checked, the rest is unknown.

No rule knows about unknown values. The text is read several times, each time with other stand-in
values, branches and numbers of loop iterations; `engine/templates.py` keeps what all of these readings
agree on. Everything else that asks for the configuration is told that it is unknown.

* `readings` is the entry point, and `template_text` fills in a text for one reading.
* `find_tags` and `placeholders` find what is not literal, and `salt` finds templates without such a name.
* `branches` follows conditions and loops, and `stand_ins` chooses the values."""

from __future__ import annotations

import os
import re
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from glob import iglob
from itertools import islice

from hadoctor.collect.inputs.folders import head_of, is_local_file
from hadoctor.collect.inputs.language import CIB, CONF, CRM, PCS_CONFIG, is_template
from hadoctor.collect.inputs.templates.placeholders import (
    BLANKED,
    CONTROL_MARK,
    PLACEHOLDER_MARK,
    PlaceholderWord,
    Role,
    StandIns,
    Tag,
    TemplateBlock,
    conditions_by_reading,
    cover_control_tags,
    cover_placeholders,
    find_placeholders,
    find_tags,
    flatten,
    parse_blocks,
    placeholder_words,
    sample_values,
    selected_blocks,
)
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import AlteredConf
from hadoctor.facts.subject import (
    COROSYNC,
    PACEMAKER,
    Input,
    Reading,
    Subject,
    Template,
    with_parts,
)
from hadoctor.finding import Blocks, Finding, Occurrence, Unchecked, guided
from hadoctor.source import Source, Span, decode_for_display
from hadoctor.syntax.derived import DerivedSource, Piece, changes_only_words, copied_piece
from hadoctor.target import Targets
from hadoctor.util.secrets import is_secret_name

Read = Callable[[Source], Subject | Input]
MAX_TEMPLATE_SIZE = 512 * 1024
"""A larger template is not checked, because it would have to be read several times."""
NOT_FILLED = Unknown("it has placeholders, whose values are unknown")
_MAX_LISTED = 6
_REFERRING_OPTIONS = r"pcmk_host_\w+|hostlist|plug|port|node|devices|target|rsc-pattern|remote-node"
"""Options that refer to nodes or resources."""
_REFERRING_KEYWORD = r"\b(?:(?:co)?location|order|(?:mod)?group) "
"""The keywords of the statements and commands whose words are mostly names of resources."""


def subject_of_template(
    source: Source,
    kind: str,
    targets: Targets,
    read: Read,
    unknown: Sequence[tuple[int, int]] = (),
    *,
    pasted: bool = False,
) -> Subject | Input | None:
    """Returns the subject for a text with placeholders; None if it has none. `read` reads a plain text.

    `unknown` has further ranges to treat as placeholders. `pasted` says that the text is a published copy,
    so that its blanked values are no mistake."""
    # This node's daemons read their files literally, so those are checked literally.
    if is_local_file(source.name) and not is_template(source.name):
        return None
    text = TemplateText(source, kind, unknown, pasted=pasted)
    if not text.placeholder_words and (text.is_ready_to_load or not text.control_tags):
        return None
    blocks = (
        parse_blocks(text.tags, len(source.data)) if len(source.data) <= MAX_TEMPLATE_SIZE else None
    )
    if not blocks and text.only_blanked:
        return None
    readings = []
    # There are at least four readings, even without conditions, so that the stand-in values vary.
    all_conditions = conditions_by_reading(blocks, 4) if blocks else []
    for number, holds in enumerate(all_conditions):
        stand_ins = StandIns(number)
        chosen = list(selected_blocks(blocks or [], holds, number))
        filled = DerivedSource(source, text.pieces(chosen, stand_ins))
        parsed = read(filled)
        if isinstance(parsed, Input):
            return parsed
        has_nodes = any(word.role is Role.NODES for word in text.placeholder_words)
        if kind != CONF and (has_nodes or text.has_unknown_lines):
            from hadoctor.collect.inputs.pacemaker import as_partial

            parsed = as_partial(parsed, hides_statements=text.has_unknown_lines)
            # A placeholder may stand for any number of nodes, so the corosync.conf that pcs would write,
            # which is in `parts`, is unknown.
            parsed = parsed._replace(parts=()) if has_nodes else parsed
        included = [(block.start, block.end) for block, _ in chosen]
        readings.append(Reading(parsed, filled, included, stand_ins.names))
    return _template_subject(text, targets, readings, read, blocks or [])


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
        for block, iterations in chosen:
            pattern = re.compile(f"[^{CONTROL_MARK}]+")
            for run in pattern.finditer(self.masked_text, block.start, block.end):
                at, end = run.span()
                for start, stop, word in self._ranges_to_replace(at, end):
                    text = self.source.text[start:stop]
                    value = self._stand_in(
                        word, text, () if text in outside else iterations, stand_ins
                    )
                    yield from (copied_piece(self.source, at, start), Piece(value, start, stop))
                    at = stop
                yield copied_piece(self.source, at, end)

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
            name=word.role in (Role.ID, Role.WORD, Role.NODES),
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


def _template_subject(
    text: TemplateText,
    targets: Targets,
    readings: list[Reading],
    read: Read,
    blocks: list[TemplateBlock],
) -> Subject:
    source, kind = text.source, text.kind
    # The placeholders that are tags of a template language, such as `{{ name }}`.
    tagged = [
        tag
        for tag in text.tags
        if tag.kind == "value" and text.masked_text[tag.start] == PLACEHOLDER_MARK
    ]
    answer = _report_placeholders(text, complete=bool(readings))
    # Existing baseline files record such tags under COR002, PCM001 or PCM007. So the finding is passed to
    # those rules, in `AlteredConf` or `PacemakerFile.copy_or_template_finding`, and the baselines still
    # match.
    baseline_finding = (
        _as_in_baselines(answer, text, targets) if isinstance(answer, Finding) and tagged else None
    )
    raw = read(source) if (text.is_ready_to_load or text.pasted) and not baseline_finding else None
    undefined, incomplete = _find_uncertainties(text, readings)
    template = Template(
        None if baseline_finding else answer,
        tuple(readings),
        raw if isinstance(raw, Subject) else None,
        branches=[(block.start, block.conditions) for block in flatten(blocks)],
        placeholder_ranges=[
            (word.start, word.end) for word in text.placeholder_words if not text.is_name(word)
        ],
        dependent_ranges=[
            word.enclosing_range for word in text.placeholder_words if not text.is_name(word)
        ],
        incomplete=incomplete,
        is_only_loaded_rendered=not text.is_ready_to_load
        and (bool(text.control_tags) or text.is_declared_template),
        name_ranges=[
            *((word.start, word.end) for word in text.placeholder_words if text.is_name(word)),
            *undefined,
        ],
    )
    known: dict[type, object] = {Template: template}
    if kind == CONF:
        from hadoctor.model.corosync import Corosync, CorosyncFile

        known |= {Corosync: NOT_FILLED, CorosyncFile: NOT_FILLED}
        known |= (
            {AlteredConf: AlteredConf("template", baseline_finding)} if baseline_finding else {}
        )
    else:
        from hadoctor.facts.kinds import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        file = PacemakerFile(
            source, kind, (), targets, accepted=False, copy_or_template_finding=baseline_finding
        )
        known |= {PacemakerFile: file, Pacemaker: NOT_FILLED}
    parts = [part for reading in readings for part in with_parts([reading.subject])]
    return Subject(
        Input(source.name, kind),
        Facts(known),
        scope=COROSYNC if kind == CONF else PACEMAKER,
        source=source,
        suppression_comments=tuple(
            remark
            for part in parts
            if isinstance(part, Subject)
            for remark in part.suppression_comments
        ),
        targets=readings[0].subject.targets if readings else None,
        allows_edit=changes_only_words,
    )


def _find_uncertainties(
    text: TemplateText, readings: list[Reading]
) -> tuple[list[tuple[int, int]], bool]:
    """Returns the places of the undefined names that a placeholder may define, and whether the text may
    have more in it than the readings show."""
    may_have_more = text.has_unknown_lines
    affects_others = any(_affects_other_statements(word, text) for word in text.placeholder_words)
    if text.kind == CONF:
        return [], may_have_more or affects_others
    from hadoctor.facts.kinds import PacemakerFile

    undefined: list[Span] = []
    for reading in readings:
        file = reading.subject.facts.get(PacemakerFile)
        if isinstance(file, Unknown):
            continue
        lost = [refusal.at for refusal in file.refusals if not refusal.is_undefined_name]
        for at in filter(
            None, map(reading.place, (*lost, *(item.at for item in file.not_understood)))
        ):
            # A stand-in that does not fit makes its statement fail, so what that defines is missing.
            may_have_more |= (
                PLACEHOLDER_MARK in text.masked_text[at.start : min(at.end, at.start + 1000)]
            )
        names = (
            *file.undefined_names,
            *(refusal.at for refusal in file.refusals if refusal.is_undefined_name),
        )
        undefined += filter(None, map(reading.place, names))
    may_define = text.may_define()
    uncertain = [(at.start, at.end) for at in undefined if may_have_more or may_define(at.text)]
    return uncertain, may_have_more or affects_others or bool(uncertain)


def _affects_other_statements(word: PlaceholderWord, text: TemplateText) -> bool:
    """Returns whether the value of a placeholder can change the meaning of other statements."""
    if word.role is Role.WORD:
        return not text.is_defined(word)
    if word.role is Role.PAIRS:
        start = text.masked_text[word.enclosing_range[0] : word.enclosing_range[0] + 80].lstrip(
            CONTROL_MARK
        )
        return bool(re.search(r"property|defaults|stonith|^(?:clone|ms|master|group) ", start))
    return text.kind != CONF and bool(re.fullmatch(_REFERRING_OPTIONS, word.key))


def _report_placeholders(text: TemplateText, *, complete: bool) -> Finding | Unchecked:
    """Returns a finding for the placeholders in a configuration that is ready to load, or else what was not
    checked."""
    source = text.source
    public = (word for word in text.placeholder_words if not is_secret_word(word, text.kind))
    first_uses: dict[str, Span] = {}
    for start, end in (place for word in public for place in text.within(word.start, word.end)):
        name = " ".join(decode_for_display(source.masked(start, min(end, start + 200))).split())
        first_uses.setdefault(name if len(name) <= 40 else f"{name[:39]}…", source.span(start, end))
    fallback: PlaceholderWord | Tag = (
        text.placeholder_words[0] if text.placeholder_words else text.control_tags[0]
    )
    at, *others = first_uses.values() or [source.span(fallback.start, fallback.start)]
    listed = ", ".join(f"'{name}'" for name in islice(first_uses, _MAX_LISTED))
    listed += f" and {len(first_uses) - _MAX_LISTED} more" if len(first_uses) > _MAX_LISTED else ""
    if text.is_ready_to_load and not (text.pasted and text.only_blanked):
        return Finding(
            f"{'placeholders are' if others else 'a placeholder is'} not filled in: {listed}",
            at,
            tuple(Occurrence(other, "another one") for other in others[: _MAX_LISTED - 1]),
            why="nothing replaces them when the file is loaded",
            fix=guided("replace them with the real values"),
        )
    if not complete:
        return Unchecked("the template is too large, or its tags do not fit together", at)
    return Unchecked(f"what depends on {listed or 'the tags and variables of the template'}", at)


def _as_in_baselines(finding: Finding, text: TemplateText, targets: Targets) -> Finding:
    """Returns the finding in the form that existing baseline files have recorded, so that they still match
    it. That concerns its place, and whether it says that corosync rejects the file."""
    from hadoctor.collect.inputs.altered import is_rejected_by_corosync

    source, start = text.source, finding.at.start
    if text.kind != CONF or not source.name.endswith(".conf"):
        # The place is only the two characters that open the tag.
        return finding._replace(at=source.span(start, start + 2))
    return finding._replace(
        blocks=Blocks.LOAD if is_rejected_by_corosync(source, targets.corosync) else None
    )


_MAX_LEVELS = 4
"""How many folders are searched for state files, going upwards. This is enough for a template in
`files/etc/corosync/`."""
_MAX_STATES = 100
_HEAD_SIZE = 65536


def is_rendered_by_salt(path: str) -> bool:
    """Returns whether Salt renders a file as a template: a state file next to it or above it contains both
    its name and `template: jinja`."""
    name = os.fsencode(os.path.basename(path))
    for state in islice(_salt_state_files(path), _MAX_STATES):
        with suppress(OSError):
            text = head_of(state, _HEAD_SIZE)
            if name in text and re.search(rb"template: *[\"']?jinja", text):
                return True
    return False


def _salt_state_files(path: str) -> Iterator[str]:
    folder = os.path.abspath(path)
    for _ in range(_MAX_LEVELS):
        folder = os.path.dirname(folder)
        yield from (os.path.join(folder, name) for name in iglob("*.sls", root_dir=folder))
