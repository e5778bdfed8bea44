"""Compares a corosync.conf that does not parse with that of the other nodes, line by line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher

from hadoctor.collect.inputs.withheld_parts import withhold
from hadoctor.collect.snapshots import Snapshots
from hadoctor.engine import Cause
from hadoctor.facts.file_versions import group_by_conf, has_syntax_error
from hadoctor.hint import Hint, HintKind
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.redaction import NearbySecrets, shown_bytes
from hadoctor.phrase import listed
from hadoctor.source import Source, decode_for_display

MAX_SHOWN_LINES = 8
MAX_COMPARED_LINES = 2000


def with_differing_lines(causes: Sequence[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes, with a hint at the first one that keeps corosync from reading such a file."""
    files = {
        member.name: file
        for member in snapshots.members
        if isinstance(file := member.facts.get(CorosyncFile), CorosyncFile)
    }
    broken = {name: file for name, file in files.items() if has_syntax_error(file)}
    readable = {name: file for name, file in files.items() if name not in broken}
    result = list(causes)
    if not (broken and readable):
        return result
    peers = max(group_by_conf(readable), key=len)
    for names in group_by_conf(broken):
        source = files[names[0]].source
        lines = list(_differing_lines(files[peers[0]].source, source))
        if len(lines) > MAX_SHOWN_LINES:
            lines[MAX_SHOWN_LINES - 1 :] = [f"and {len(lines) - MAX_SHOWN_LINES + 1} more lines"]
        text = f"corosync.conf differs between {listed(peers)} (-) and {listed(names)} (+)"
        hint = Hint(HintKind.DIFFERENCE, text, details=tuple(lines))
        for number, cause in enumerate(result):
            finding = cause.finding.finding
            if lines and finding.blocks and finding.at.source.data == source.data:
                result[number] = cause._replace(leads=(hint, *cause.leads))
                break
    return result


def _differing_lines(readable: Source, broken: Source) -> Iterator[str]:
    old, new = _lines(readable), _lines(broken)
    # A damaged line may have lost the name by which its secret is recognised.
    secrets = NearbySecrets((readable.whole,))
    matcher = SequenceMatcher(None, [text for _, text in old], [text for _, text in new])
    for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        if tag == "equal":
            continue
        for sign, lines in (("-", old[old_start:old_end]), ("+", new[new_start:new_end])):
            for number, text in lines:
                yield f"{sign} line {number}: {secrets.mask_copied_text(text)[:100]}"


def _lines(source: Source) -> list[tuple[int, str]]:
    """Returns the numbered lines, without secrets, indentation, comments and empty lines."""
    lines = withhold(source, 0, shown_bytes(*source.whole)).split(b"\n")[:MAX_COMPARED_LINES]
    return [
        (number, decode_for_display(line))
        for number, line in enumerate(map(bytes.strip, lines), 1)
        if line and not line.startswith(b"#")
    ]
