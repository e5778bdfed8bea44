"""A baseline records the findings that a team has accepted for now, so that only new ones are reported.

A finding stays hidden if its line moves, its file is renamed, or a later release explains it differently.
It returns if the marked text changes, or if the defect spreads to more places. After an upgrade of hadoctor,
new and corrected rules can report more. A secret that is about to be committed is never hidden.
"""

from __future__ import annotations

import json
import os
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple

from hadoctor.collect.inputs.file_content import read_bytes
from hadoctor.engine import Baselined, Report
from hadoctor.engine.fingerprint import finding_objects, fingerprint, surroundings
from hadoctor.engine.new_secrets import about_new_secrets
from hadoctor.engine.settings import BaselineError
from hadoctor.finding import Occurrence, Reported
from hadoctor.rule import FAMILIES
from hadoctor.util.encoding import decode_text
from hadoctor.util.formats import BASELINE


class DamagedError(BaselineError):
    """The file is a damaged baseline, so `--write-baseline` may overwrite it."""


class BaselineEntry(NamedTuple):
    """One accepted finding, as the baseline stores it."""

    path: str
    """The file, relative to the baseline, so that the entry works in every checkout and from every
    folder."""
    code: str
    message: str
    """The message, which is only for people who read the file."""
    about: list[str]
    """The objects that the finding is about, from `finding_objects`."""
    places: int
    """The number of places that the finding points to. Releases up to 0.3 read this instead of
    `occurrences`."""
    fingerprint: str
    """A hash that identifies the finding, from the function `fingerprint`."""
    surroundings: str
    """A hash of the lines around the finding, from the function `surroundings`."""
    occurrences: int
    """The number of places that have the defect. A finding that has spread to more places is new."""


def dump(entries: Iterable[BaselineEntry]) -> bytes:
    """Returns the text of a baseline: sorted, with one line for each finding, so that a change is easy to
    review."""
    lines = ",\n".join(json.dumps(entry._asdict()) for entry in sorted(entries))
    return f'{{"format": "{BASELINE.mark}", "findings": [\n{lines}\n]}}\n'.encode()


def load(path: str) -> list[BaselineEntry]:
    if not os.path.isfile(path):
        raise BaselineError(f"{path}: no such baseline; create it with --write-baseline")
    data = read_bytes(path)
    if not isinstance(data, bytes):
        raise BaselineError(f"{path}: {data.error}")
    text = decode_text(data, "replace")
    mark = re.search(r'(?m)^[ \t{]*"format"\s*:\s*"(hadoctor-[\w-]+)"', text)
    if why := BASELINE.refusal(mark and mark[1]):
        raise BaselineError(f"{path}: {why}")
    place, problem = path, "a finding lacks a field, or has one of the wrong type"
    try:
        document = json.loads(text)
        if document["format"] == BASELINE.mark:
            return [_parse_entry(fields) for fields in document["findings"]]
    except json.JSONDecodeError as error:
        conflict = re.search(r"(?m)^(<<<<<<<|=======|>>>>>>>)", text)
        line = text.count("\n", 0, conflict.start()) + 1 if conflict else error.lineno
        place = f"{path}:{line}"
        problem = "unresolved merge conflict" if conflict else _json_problem(error)
    except (ValueError, KeyError, TypeError, RecursionError):
        pass
    if mark and mark[1] == BASELINE.mark:
        raise DamagedError(f"{place}: {problem}; correct it, or use --write-baseline")
    raise BaselineError(f"{path}: not a baseline in the format {BASELINE.mark}")


def _json_problem(error: json.JSONDecodeError) -> str:
    before, after = error.doc[: error.pos].rstrip(), error.doc[error.pos :].lstrip(", \r\n")
    stray = before.endswith(",") or error.doc.startswith(",", error.pos)
    if stray and after.startswith(("]", "}")):
        return f"stray comma before '{after[0]}'"
    return f"not valid JSON: {error.msg.lower()}"


def _parse_entry(fields: Mapping[str, Any]) -> BaselineEntry:
    # Releases up to 0.3 wrote only `places`, which includes the occurrences.
    fields = {"occurrences": fields["places"], **fields}
    entry = BaselineEntry(*(fields[name] for name in BaselineEntry._fields))
    # The types of the fields in their order, and then of each item of `about`.
    kinds = (str, str, str, list, int, str, str, int, *(str for _ in entry.about))
    if not all(map(isinstance, (*entry, *entry.about), kinds)):
        raise TypeError
    return entry


def entries_of(report: Report, path: str) -> list[BaselineEntry]:
    """Returns an entry for each finding of a report, in the same order, for the baseline at `path`."""
    relative = _relative_to(path)
    return [
        BaselineEntry(
            path=relative(reported.finding.at.source.name),
            code=reported.code,
            message=reported.finding.message,
            about=finding_objects(reported.finding),
            places=1 + len(reported.finding.notes),
            fingerprint=fingerprint(reported),
            surroundings=surroundings(reported.finding.at),
            occurrences=_count_occurrences(reported),
        )
        for reported in report.findings
    ]


def _count_occurrences(reported: Reported) -> int:
    """Counts the places that have the defect. Notes that only explain it are left out, as a later release may
    add some."""
    notes = reported.finding.notes
    # A site rule need not mark its occurrences, and its notes do not change with an upgrade.
    if not reported.code.startswith(tuple(FAMILIES)):
        return 1 + len(notes)
    return 1 + len(reported.copies) + sum(isinstance(note, Occurrence) for note in notes)


def without_known(
    report: Report, known: Sequence[BaselineEntry], path: str, checked_paths: Iterable[str]
) -> Report:
    """Returns the report with only its new findings. `checked_paths` are the files and folders that were
    checked."""
    current = entries_of(report, path)
    renamed = _find_renamed_files(known, current, os.path.dirname(path))
    unmatched = [entry._replace(path=renamed.get(entry.path, entry.path)) for entry in known]
    new = dict(enumerate(current))
    never_known = about_new_secrets(report.findings)
    for key, matches in _MATCHING_PASSES:
        candidates = defaultdict(list)
        for entry in unmatched:
            candidates[key(entry)].append(entry)
        for number, entry in list(new.items()):
            if number in never_known:
                continue
            alike = candidates[key(entry)]
            if match := next((old for old in alike if matches(entry, old)), None):
                alike.remove(match)
                del new[number]
        unmatched = [entry for alike in candidates.values() for entry in alike]
    # An entry whose finding is still there, but has spread and so counts as new, is not gone.
    spread = {(entry.path, entry.fingerprint) for entry in new.values()}
    missing = (entry for entry in unmatched if (entry.path, entry.fingerprint) not in spread)
    gone = _checked_entries(missing, report, _relative_to(path), checked_paths)
    return report._replace(
        findings=tuple(report.findings[number] for number in new),
        baseline=Baselined(path, len(current) - len(new), gone),
    )


def _has_not_spread(new: BaselineEntry, old: BaselineEntry) -> bool:
    return new.occurrences <= old.occurrences


def _is_partly_fixed(new: BaselineEntry, old: BaselineEntry) -> bool:
    """Returns whether `new` is about only some of the objects of `old`.

    One finding can list several resources. Fixing one of them must not fail the build."""
    return bool(new.about) and set(new.about) < set(old.about) and _has_not_spread(new, old)


_MATCHING_PASSES: tuple[
    tuple[Callable[[BaselineEntry], object], Callable[[BaselineEntry, BaselineEntry], bool]], ...
] = (
    (lambda entry: (entry.path, entry.fingerprint, entry.surroundings), _has_not_spread),
    (lambda entry: (entry.path, entry.fingerprint), _has_not_spread),
    (lambda entry: (entry.path, entry.code), _is_partly_fixed),
)
"""The ways to match a finding with an entry, from the closest to the loosest. Each is a key that must be
equal for both, and a further test. Each entry hides one finding."""


def _relative_to(baseline: str) -> Callable[[str], str]:
    folder = os.path.realpath(os.path.dirname(baseline))

    @cache
    def relative(name: str) -> str:
        return os.path.relpath(os.path.realpath(name), folder)

    return relative


def _find_renamed_files(
    known: Sequence[BaselineEntry], current: Sequence[BaselineEntry], folder: str
) -> dict[str, str]:
    """Maps each file that no longer exists to the new file that shares most of its findings."""
    old_paths, new_paths = {entry.path for entry in known}, {entry.path for entry in current}
    vanished = {
        path
        for path in old_paths - new_paths
        # A place inside a file of saved facts has the path FILE:ORIGIN, of which only FILE is on disk.
        if not any(
            os.path.exists(os.path.join(folder, name)) for name in (path, path.partition(":")[0])
        )
    }
    paths_by_fingerprint = defaultdict(set)
    for entry in known:
        if entry.path in vanished:
            paths_by_fingerprint[entry.fingerprint].add(entry.path)
    in_new_files = {
        (entry.path, entry.fingerprint) for entry in current if entry.path not in old_paths
    }
    shared = Counter(
        (old, new) for new, identity in in_new_files for old in paths_by_fingerprint[identity]
    )
    sizes = Counter(entry.path for entry in (*known, *current))

    def distance(pair: tuple[str, str]) -> tuple[int, int, tuple[str, str]]:
        # The best pair of old and new path shares the most findings, and then differs least in their
        # number.
        return -shared[pair], abs(sizes[pair[0]] - sizes[pair[1]]), pair

    renamed: dict[str, str] = {}
    taken = set()
    for old, new in sorted(shared, key=distance):
        if old not in renamed and new not in taken:
            renamed[old] = new
            taken.add(new)
    return renamed


def _checked_entries(
    entries: Iterable[BaselineEntry],
    report: Report,
    relative: Callable[[str], str],
    checked_paths: Iterable[str],
) -> tuple[tuple[str, str, str], ...]:
    """Returns the path, code and message of those entries that this run could have found.

    A finding is not gone just because its file or rule was not part of this run."""
    # A checked path covers the files below it (`PATH/`), and the places in saved facts (`PATH:`).
    roots = tuple(f"{relative(path)}{end}" for path in checked_paths for end in "/:")
    uncounted = report.uncounted.inputs if report.uncounted else ()
    unread = {relative(item.path) for item in (*report.unreadable, *uncounted)}
    unread |= {relative(item.path) for item in report.unread}
    skipped = {(relative(skip.input), skip.code) for skip in report.skipped}
    return tuple(
        (entry.path, entry.code, entry.message)
        for entry in sorted(entries)
        if (f"{entry.path}/".startswith(roots) or _is_below_root(roots, entry.path))
        and entry.code in report.checked
        and entry.path not in unread
        and (entry.path, entry.code) not in skipped
    )


def _is_below_root(roots: tuple[str, ...], path: str) -> bool:
    """Returns whether a root such as `./` or `../` contains the path. A relative path need not begin with
    such a root, so this compares how many folders each goes up."""
    return any(not root.strip("./") and root.count("../") >= path.count("../") for root in roots)
