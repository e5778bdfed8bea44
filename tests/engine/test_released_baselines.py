"""A baseline of any release still accepts the files that it was written for."""

import lzma
import os
import tarfile
from collections import Counter
from pathlib import Path

import pytest

import hadoctor
from hadoctor.engine.baseline import dump, entries_of, load, without_known
from hadoctor.finding import Note

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"
RELEASES = (
    "5dcbf26",
    "ad235615",
    "e9fa5d6a",
    "v0.4.0",
    "v0.5.0",
    "v0.6.0",
    "v0.7.0",
    "v0.8.0",
    "v0.9.0",
    "v0.10.0",
    "v0.11.0",
)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("baselines")
    with tarfile.open(RELEASED / "baseline-inputs.tar.xz") as archive:
        for item in archive:
            if item.isfile():
                (folder / item.name).parent.mkdir(parents=True, exist_ok=True)
                (folder / item.name).write_bytes(archive.extractfile(item).read())
    for release in RELEASES:
        packed = (RELEASED / release / "baseline-of-inputs.json.xz").read_bytes()
        (folder / release).write_bytes(lzma.decompress(packed))
    return folder


@pytest.fixture(scope="module")
def reports(folder):
    """Today's report on each folder of the inputs. Checking saved facts starts `crm_simulate`."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        return {name: hadoctor.check(name) for name in os.listdir() if os.path.isdir(name)}


@pytest.fixture(autouse=True)
def in_folder(folder, monkeypatch):
    monkeypatch.chdir(folder)


def count_by_file_and_rule(entries):
    return Counter((entry.path, entry.code) for entry in entries)


def new_entries(report, known, release):
    return entries_of(without_known(report, known, release, []), release)


def entries_in(known, name):
    return [entry for entry in known if entry.path.startswith(f"{name}/")]


def with_a_further_note(report):
    def annotated(reported):
        notes = (*reported.finding.notes, Note(reported.finding.at, "more help"))
        return reported._replace(finding=reported.finding._replace(notes=notes))

    return report._replace(findings=tuple(map(annotated, report.findings)))


@pytest.mark.real
@pytest.mark.parametrize("release", RELEASES)
def test_only_what_the_release_did_not_find_is_new(release, reports):
    """A new or corrected rule can find more in a file than the release did. Only that surplus may be new:
    any other new finding is a recorded one that was not recognised."""
    known = load(release)
    today = [entry for report in reports.values() for entry in entries_of(report, release)]
    surplus = count_by_file_and_rule(today) - count_by_file_and_rule(known)
    new = [
        entry
        for name, report in reports.items()
        for entry in new_entries(report, entries_in(known, name), release)
    ]
    assert count_by_file_and_rule(new) == surplus
    # If paths or codes changed, everything would count as surplus.
    assert len(today) - len(new) > 0.95 * len(known) > 1500


@pytest.mark.real
@pytest.mark.parametrize("release", RELEASES)
def test_a_rule_may_gain_a_note(release, reports):
    known = load(release)
    for name, report in reports.items():
        recorded = entries_in(known, name)
        before = without_known(report, recorded, release, [])
        after = without_known(with_a_further_note(report), recorded, release, [])
        assert after.baseline == before.baseline, name


@pytest.mark.parametrize("release", RELEASES)
def test_a_finding_that_has_become_an_info_is_still_known(release):
    report = hadoctor.check("PCM033-1", settings={"select": ["PCM033"]})
    assert [reported.severity.word for reported in report.findings] == ["info"]
    assert new_entries(report, entries_in(load(release), "PCM033-1"), release) == []


SPREADS = {
    "COR015-1/corosync.conf": ("token: 3000\n", "token: 4000\n"),
    "COR030-1/corosync.conf": ("debug: on\n", "logger_subsys {\nsubsys: QUORUM\ndebug: on\n}\n"),
    "CON003-1/example.crm": ("100: alcie\n", "location again web 50: alcie\n"),
}
"""For some inputs: a line, and the text to add after it so that the finding has a further place."""


def spread_report(path):
    line, added = SPREADS[path]
    text = Path(path).read_text().replace(line, line + added)
    return hadoctor.check(text=text, name=path, settings={"select": [path[:6]]})


@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("path", SPREADS)
def test_a_finding_that_has_spread_is_new(release, path):
    (known,) = [entry for entry in load(release) if (entry.path, entry.code) == (path, path[:6])]
    (new,) = new_entries(spread_report(path), [known], release)
    # Only the number of places tells them apart.
    assert new.fingerprint == known.fingerprint


@pytest.mark.parametrize("path", SPREADS)
def test_an_explanation_leaves_no_room_for_a_further_place(path):
    report = with_a_further_note(hadoctor.check(path, settings={"select": [path[:6]]}))
    Path("today").write_bytes(dump(entries_of(report, "today")))
    assert new_entries(report, load("today"), "today") == []
    assert len(new_entries(spread_report(path), load("today"), "today")) == 1
