"""Reads a template several times, each time filled in differently, and returns one subject with all these
readings."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from itertools import islice

from hadoctor.collect.inputs.local_files import is_local_file
from hadoctor.collect.inputs.notations import CONF, is_template
from hadoctor.collect.inputs.templates.branches import (
    MAX_NESTING,
    TemplateBlock,
    conditions_by_reading,
    flatten,
    parse_blocks,
    selected_blocks,
    unmatched_tag,
)
from hadoctor.collect.inputs.templates.doubts import ANYTHING, doubt_about, is_loss_limited
from hadoctor.collect.inputs.templates.jinja_files import is_jinja_template
from hadoctor.collect.inputs.templates.loops import ranges_of_every_round
from hadoctor.collect.inputs.templates.placeholders import (
    CONTROL_MARK,
    PLACEHOLDER_MARK,
    PlaceholderWord,
    Role,
)
from hadoctor.collect.inputs.templates.stand_ins import StandIns
from hadoctor.collect.inputs.templates.tags import Tag, bare_ansible_managed
from hadoctor.collect.inputs.templates.template_text import TemplateText, is_secret_word
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.input_facts import AlteredConf
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Doubt, Reading, Template, Topic
from hadoctor.finding import Blocks, Finding, Occurrence, Unchecked, guided
from hadoctor.source import Source, Span, TooLargeError, decode_for_display
from hadoctor.syntax.derived import DerivedSource, changes_only_words, original_span
from hadoctor.syntax.jinja import JinjaError, parse_jinja
from hadoctor.target import Targets

Read = Callable[[Source], Subject | Input]
MAX_TEMPLATE_SIZE = 512 * 1024
"""A larger template is not checked, because it would have to be read several times."""
NOT_FILLED = Unknown("it has placeholders, whose values are unknown")
_MAX_LISTED = 6
_WITHOUT_NODES = ("QUO015", "SEC011", "SEC012", "SEC013", "TOT001", "TOT005", "TOT011")
"""The rules that compare settings of corosync, and whose findings hold for any nodes."""
_REFERRING_OPTIONS = r"pcmk_host_\w+|hostlist|plug|port|node|devices|target|rsc-pattern|remote-node"
"""Options that refer to nodes or resources."""


def subject_of_template(
    source: Source,
    kind: str,
    targets: Targets,
    read: Read,
    unknown: Sequence[tuple[int, int]] = (),
    *,
    pasted: bool = False,
    is_filled: bool = False,
) -> Subject | Input | None:
    """Returns the subject for a text with placeholders; None if it has none. `read` reads a plain text.

    `unknown` has further ranges to treat as placeholders. `pasted` says that the text is a published copy,
    so that its blanked values are not mistakes. `is_filled` says that it is a template in which known values
    have replaced tags. Raises TooLargeError."""
    # This node's daemons read their files literally, so those are checked literally.
    if is_local_file(source.name) and not is_template(source.name):
        return None
    text = TemplateText(source, kind, unknown, pasted=pasted)
    has_unknown_text = text.placeholder_words or (text.control_tags and not text.is_ready_to_load)
    # A template stays one even if all its values are known, so that it is not compared with other files.
    if not (has_unknown_text or is_filled):
        return None
    is_readable = len(source.data) <= MAX_TEMPLATE_SIZE and not _jinja_error(text)
    blocks = parse_blocks(text.tags, len(source.data)) if is_readable else None
    if not blocks and text.only_blanked:
        return None
    if not (blocks or pasted or text.is_ready_to_load) and (limit := _exceeded_limit(text)):
        raise TooLargeError(limit)
    readings = []
    # There are at least four readings, even without conditions, so that the stand-in values vary.
    all_conditions = conditions_by_reading(blocks, 4, len(source.data)) if blocks else []
    for number, holds in enumerate(all_conditions):
        stand_ins = StandIns(number)
        chosen = list(selected_blocks(blocks or [], holds, number))
        filled = DerivedSource(source, text.pieces(chosen, stand_ins))
        parsed = read(filled)
        if isinstance(parsed, Input):
            return parsed
        parsed = _without_limited_losses(parsed, filled, text)
        has_nodes = any(word.role is Role.NODES for word in text.placeholder_words)
        if kind != CONF and (has_nodes or text.has_unknown_lines):
            from hadoctor.collect.inputs.partial_configs import as_partial

            parsed = as_partial(parsed, hides_statements=text.has_unknown_lines)
        if has_nodes:
            # A placeholder may stand for any number of nodes. So of the corosync.conf that pcs would write,
            # which is in `parts`, only the settings are known.
            parts = (
                part._replace(excerpt=True, complete_for=_WITHOUT_NODES) for part in parsed.parts
            )
            parsed = parsed._replace(parts=tuple(parts))
        included = [(block.start, block.end) for block, _ in chosen]
        readings.append(Reading(parsed, filled, included, stand_ins.names))
    return _template_subject(text, targets, readings, read, blocks or [])


def _jinja_error(text: TemplateText) -> JinjaError | None:
    source = text.source
    if source.file is not source or not is_jinja_template(source):
        return None
    return parse_jinja(source).error


def _without_limited_losses(subject: Subject, filled: DerivedSource, text: TemplateText) -> Subject:
    """Returns a reading as fully parsed if the doubts of the template cover all its unread statements."""
    if text.kind == CONF:
        return subject
    from hadoctor.facts.pacemaker_file import PacemakerFile
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    file, pacemaker = subject.facts.get(PacemakerFile), subject.facts.get(Pacemaker)
    if isinstance(file, Unknown) or isinstance(pacemaker, Unknown) or not file.unread_statements:
        return subject
    places = map(filled.place_in_base, file.unread_statements)
    if not all(at and is_loss_limited(text.statement_at(at.start), text.kind) for at in places):
        return subject
    parsed = Pacemaker(
        pacemaker.configuration,
        pacemaker.target,
        notation=pacemaker.notation,
        is_partial=pacemaker.is_partial,
        hidden_parts=pacemaker.hidden_parts,
    )
    return subject._replace(facts=subject.facts.with_({Pacemaker: parsed}))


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
    undefined, doubts = _find_uncertainties(text, readings)
    header = bare_ansible_managed(text.tags, source.text)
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
        setting_ranges=[
            word.enclosing_range for word in text.placeholder_words if word.role is Role.VALUE
        ],
        repeated_ranges=list(ranges_of_every_round(source.text, text.tags, blocks)),
        open_ranges=[
            (word.start, word.end) for word in text.placeholder_words if not text.is_one_word(word)
        ],
        unknown_values=text.unknown_values(),
        bare_header=header and source.span(header.start, header.end),
        incomplete=bool(doubts),
        doubts=doubts,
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
        from hadoctor.facts.pacemaker_file import PacemakerFile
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
) -> tuple[list[tuple[int, int]], frozenset[Doubt]]:
    """Returns the places of the undefined names that a placeholder may define, and what may be different
    from the readings."""
    may_have_more = text.has_unknown_lines
    doubts = {_doubt_from(word, text) for word in text.placeholder_words}
    doubts.add(ANYTHING if may_have_more else None)
    if text.kind == CONF:
        return [], frozenset(filter(None, doubts))
    from hadoctor.facts.pacemaker_file import PacemakerFile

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
            if PLACEHOLDER_MARK in text.masked_text[at.start : min(at.end, at.start + 1000)]:
                statement = text.statement_at(at.start)
                doubt = doubt_about(statement, text.kind)
                may_have_more |= doubt is not None and not is_loss_limited(statement, text.kind)
                doubts.add(doubt)
        names = (
            *file.undefined_names,
            *(refusal.at for refusal in file.refusals if refusal.is_undefined_name),
        )
        undefined += filter(None, map(reading.place, names))
    may_define = text.may_define()
    uncertain = [(at.start, at.end) for at in undefined if may_have_more or may_define(at.text)]
    for start, _ in set(uncertain):
        # The statement may be about any resource whose id has a placeholder.
        if doubt := doubt_about(text.statement_at(start), text.kind):
            doubts.add(Doubt(doubt.topics))
    return uncertain, frozenset(filter(None, doubts))


def _doubt_from(word: PlaceholderWord, text: TemplateText) -> Doubt | None:
    """Returns what the value of a placeholder can change in the meaning of other statements, if anything."""
    if word.role is Role.WORD:
        affects_others = not text.is_defined(word)
    elif word.role is Role.PAIRS:
        start = text.masked_text[word.enclosing_range[0] : word.enclosing_range[0] + 80].lstrip(
            CONTROL_MARK
        )
        affects_others = bool(
            re.search(r"property|defaults|stonith|^(?:clone|ms|master|group) ", start)
        )
    else:
        affects_others = text.kind != CONF and bool(re.fullmatch(_REFERRING_OPTIONS, word.key))
    if not affects_others:
        return None
    if word.key == "remote-node" or text.kind == CONF:
        return ANYTHING
    doubt = doubt_about(text.statement_at(word.start), text.kind)
    # In the parameters of a service, `port` or `target` does not name a node.
    is_plain_value = word.role is Role.VALUE and doubt and Topic.SETTINGS in doubt.topics
    return None if is_plain_value else doubt


def _report_placeholders(text: TemplateText, *, complete: bool) -> Finding | Unchecked | None:
    """Returns a finding for the placeholders in a configuration that is ready to load, or else what was not
    checked."""
    if not (text.placeholder_words or text.control_tags):
        return None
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
            why="placeholders are not replaced when the file is loaded",
            fix=guided(
                "replace them with the real values" if others else "replace it with the real value"
            ),
        )
    if not complete:
        return Unchecked(_why_unreadable(text), at)
    return Unchecked(f"what depends on {listed or 'the tags and variables of the template'}", at)


def _exceeded_limit(text: TemplateText) -> str:
    """Returns the limit that a template without blocks exceeds; empty if its tags are the reason."""
    if len(text.source.data) > MAX_TEMPLATE_SIZE:
        return f"the template is larger than {MAX_TEMPLATE_SIZE // 1024} KiB"
    if _jinja_error(text) or unmatched_tag(text.tags, text.source.text):
        return ""
    return f"the template is nested too deeply; the limit is {MAX_NESTING} blocks and conditions"


def _why_unreadable(text: TemplateText) -> str:
    if limit := _exceeded_limit(text):
        return limit
    tag = unmatched_tag(text.tags, text.source.text)
    if tag is None or _jinja_error(text):
        return "the template is not valid Jinja"
    line = original_span(text.source.span(tag.start, tag.end)).line
    if tag.kind in ("elif", "else", "end"):
        return f"the tag in line {line} belongs to no open block"
    block = f"'{tag.kind}'" if tag.kind in ("if", "for") else "block"
    return f"the {block} in line {line} is not closed"


def _as_in_baselines(finding: Finding, text: TemplateText, targets: Targets) -> Finding:
    """Returns the finding in the form that existing baseline files have recorded, so that they still match
    it. That concerns its place, and whether it says that corosync rejects the file."""
    from hadoctor.collect.inputs.alteration_finding import is_rejected_by_corosync

    source, start = text.source, finding.at.start
    if text.kind != CONF or not source.name.endswith(".conf"):
        # The place is only the two characters that open the tag.
        return finding._replace(at=source.span(start, start + 2))
    return finding._replace(
        blocks=Blocks.LOAD if is_rejected_by_corosync(source, targets.corosync) else None
    )
