"""In a terminal of 80 columns and 24 lines, a diagnosis has the services, the cause and the next command."""

import io
import json
import re
from functools import cache, partial
from statistics import median

import pytest

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.diagnosis.harm import is_harmless, is_outage
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Cause
from hadoctor.engine.registry import select_rules
from hadoctor.finding import Severity
from hadoctor.report.causes import fold_causes, merge_repeats
from hadoctor.report.diagnosis import render_diagnosis
from hadoctor.report.html import render as render_page
from hadoctor.source import Evidence
from hadoctor.thing import address, resources
from tests.report.html.pages import parsed, words

from .recorded import FOLDER, alone, diagnosed, recorded
from .test_cause import found

FIXTURES = FOLDER.parent
COLUMNS = 80
LINES = 23
"""The last of the 24 lines has the next prompt."""


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture(autouse=True)
def terminal_size(monkeypatch):
    monkeypatch.setenv("COLUMNS", str(COLUMNS))


def of_files(*paths):
    return Collector(Options(no_config=True), None, list(map(str, paths)), account=True).poll()


def of_paste(folder):
    """Names the files as a user would, so that no row depends on the path of the checkout."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        return of_files(*sorted({path.name for path in folder.iterdir()} - {"expected"}))


def of_cluster(name):
    return diagnosed(recorded(name))


def of_node(name, node):
    return alone(load_facts(json.dumps(recorded(name)[node]).encode()))


def of_saved_node(path):
    return alone(load_facts(path.read_bytes()))


CLUSTERS = sorted(path.stem for path in FOLDER.glob("*.json") if path.stem != "healthy")
SOURCES = {
    "cluster": {name: partial(of_cluster, name) for name in CLUSTERS}
    | {
        name: partial(of_files, FIXTURES / name)
        for name in ("cut-off", "demo/facts", "demo/before")
    },
    "node": {name: partial(of_node, name, "n1") for name in CLUSTERS}
    | {path.stem: partial(of_saved_node, path) for path in FIXTURES.glob("cut-off/*.json")},
    "bundle": {
        path.name: partial(of_files, path) for path in sorted(FIXTURES.glob("bundles/[df]*.tar.xz"))
    },
    "paste": {
        path.parent.name: partial(of_paste, path.parent)
        for path in sorted(FIXTURES.glob("pasted/*/expected"))
        if not path.read_text().startswith("normal")
    },
}
NODES = [(kind, name) for kind in SOURCES if kind != "paste" for name in SOURCES[kind]]


@cache
def diagnosis(kind, name):
    return SOURCES[kind][name]()


def rows(made, *, verbose=False):
    """The rows of the terminal, which breaks a line that is too long."""
    render_diagnosis(made, stream := Terminal(), verbose=verbose)
    return [
        line[start : start + COLUMNS]
        for line in stream.getvalue().splitlines()
        for start in range(0, len(line) or 1, COLUMNS)
    ]


def squeezed(text):
    """Returns the text without what depends on its rows, such as the punctuation around a command."""
    return re.sub(r"[\s\\$;,.:']", "", text)


def mentions(words, shown):
    """Counts the words in the rows, except in parentheses, where they say why something was not checked."""
    text = squeezed("".join(shown))
    return text.count(squeezed(words)) - text.count(squeezed(f"({words})"))


def answer(finding):
    """Yields the cause, the beginning of its evidence, and the next step."""
    yield finding.message
    at = finding.at
    if isinstance(at.source, Evidence):
        # A bare ID is no evidence, but the first note is.
        bare = at.text.startswith('id="') and finding.notes
        yield (finding.notes[0].at if bare else at).text[:30]
    elif at.source.data and not at.source.name.endswith("cibadmin --query"):
        yield f"{at.line} │"
    if finding.fix and not finding.fix.edits:
        yield from finding.fix.alternatives


@pytest.mark.real
@pytest.mark.parametrize(("kind", "name"), [(k, name) for k in SOURCES for name in SOURCES[k]])
def test_a_report_has_cause_and_evidence_and_cuts_no_message(kind, name):
    made = diagnosis(kind, name)
    cause, text = made.report.causes[0], "\n".join(rows(made))
    for part in (cause.finding.code, *answer(cause.finding.finding)):
        assert squeezed(part) in squeezed(text), text
    assert not re.search(r"(?m)^ *(?:error|warning) .* …", text)
    for other in merge_repeats(fold_causes(made.report.causes)):
        if other.shown.reported.severity is Severity.ERROR or is_current_problem(other.findings):
            assert squeezed(other.shown.reported.finding.message) in squeezed(text), text


@pytest.mark.real
@pytest.mark.parametrize(("kind", "name"), NODES)
def test_the_three_parts_come_in_order(kind, name):
    made = diagnosis(kind, name)
    first = made.report.causes[0]
    for verbose in (False, True):
        render_diagnosis(made, stream := io.StringIO(), verbose=verbose)
        text = stream.getvalue()
        parts = re.findall(r"(?m)^(services|probable cause|found|in the [a-z ]+|next)[:,]", text)
        assert (parts[0], parts[-1], len(parts) > 2) == ("services", "next", True), text
        last = " ".join(text[text.rindex("\nnext") :].split())
        assert re.fullmatch(r"next(, manually)?(, on [^:]+)?: (\$ )?[a-z].*", last), text
        assert not re.search("--fix-cluster|--allow|--dry-run", last)
    overview = service_overview(made.snapshots)
    if any(is_outage(cause, overview) for cause in made.report.causes):
        assert is_outage(first, overview) or not is_harmless(first)


@pytest.mark.real
@pytest.mark.parametrize(("kind", "name"), NODES)
def test_the_page_agrees_with_the_terminal(kind, name):
    made = diagnosis(kind, name)
    text = "\n".join(rows(made))
    render_page(made.report, stream := io.StringIO(), made)
    page = parsed(stream.getvalue())
    header = [words(part) for part in page.find("header")]
    assert squeezed(header[0].removeprefix("Services")) in squeezed(text)
    assert squeezed(text).endswith(squeezed(next(line for line in header if line[:4] == "next")))
    for count in re.findall(
        r"\d+ (?:error|warning)s?", re.search(r"(?m)^\d+ (?:err|warn).*", text)[0]
    ):
        assert count in " ".join(header)
    code = re.search(r"(?:error|warning) ([A-Z]+\d{3})", text)[1]
    assert page.find(".//article").get("id") == f"{code}-1"


@pytest.mark.real
@pytest.mark.parametrize(("kind", "name"), [(k, name) for k in SOURCES for name in SOURCES[k]])
def test_the_first_cause_and_its_reason_are_printed_once(kind, name):
    made = diagnosis(kind, name)
    shown, (first, *others) = rows(made), made.report.findings
    for part in filter(None, (first.finding.message, first.finding.why)):
        alike = sum(part in other.finding.message + other.finding.why for other in others)
        assert mentions(part, shown) <= 1 + alike, "\n".join(shown)


def listed_causes(*causes):
    return [cause.shown.reported.code for cause in merge_repeats(fold_causes(causes))]


@pytest.mark.parametrize(("other", "codes"), [("10.0.0.2", []), ("10.0.0.3", ["NET343"])])
def test_an_address_that_two_nodes_report_is_one_cause(other, codes):
    taken = Cause(found("NET021"), (found("CLU026", address("10.0.0.2")),))
    assert listed_causes(taken, Cause(found("NET343", address(other)), ())) == ["NET021", *codes]


@pytest.mark.parametrize("code", ["NET009", "SYS019"])
@pytest.mark.parametrize(("why", "count"), [("it stops", 1), ("it is slow", 2)])
def test_findings_of_one_rule_with_one_reason_are_one_cause(code, why, count):
    def with_reason(why):
        reported = found(code)
        return reported._replace(finding=reported.finding._replace(why=why), on=("n1",))

    first = Cause(with_reason("it stops"), (found("RUN017"),))
    assert listed_causes(first, Cause(with_reason(why), ())) == [code] * count


def test_the_first_cause_stays_first_if_a_later_one_covers_it():
    missing = Cause(found("QUO001"), (found("RUN002"),))
    causes = fold_causes([missing, Cause(found("RUN017"), ()), Cause(found("COR005"), ())])
    assert [cause.shown.reported.code for cause in causes] == ["COR005", "RUN017"]


def test_a_warning_that_stops_a_resource_gets_a_cross():
    made, web = diagnosed(recorded("healthy")), resources("web")
    cause, stopped = (found(code, *web)._replace(on=("n1",)) for code in ("CON014", "RUN048"))
    report = made.report._replace(findings=(cause, stopped), causes=(Cause(cause, (stopped,)),))
    assert rows(made._replace(report=report))[1].split() == ["n1", "✗", "resources"]


@pytest.mark.real
@pytest.mark.parametrize("kinds", [["cluster"], ["node"], ["bundle", "paste"]], ids="-".join)
def test_most_answers_need_no_scrolling(kinds):
    lengths = (len(rows(diagnosis(kind, name))) for kind in kinds for name in SOURCES[kind])
    assert median(lengths) <= LINES


@pytest.mark.real
def test_a_running_failover_is_the_first_line():
    made, headline = diagnosis("cluster", "cut-off"), "n3 was lost; 'vip' is moving to n1"
    account = made.report.account._replace(headline=headline)
    made = made._replace(report=made.report._replace(account=account))
    for verbose in (False, True):
        shown = rows(made, verbose=verbose)
        assert shown[0] == headline


@pytest.mark.real
def test_the_evidence_that_is_left_out_is_shown_with_verbose():
    made = diagnosis("node", "n1")
    short, whole = ("\n".join(rows(made, verbose=verbose)) for verbose in (False, True))
    assert "unknown key 'ring1_adr'" in short
    assert "unknown key 'ring1_adr'" in whole
    assert 0 < short.count("= seen:") <= 4 < whole.count("= seen:")


@pytest.mark.real
def test_a_live_cib_is_quoted_only_with_verbose():
    made = alone(load_facts((FIXTURES / "cut-off/n1.json").read_bytes()), select_rules(("CON002",)))
    short, whole = ("\n".join(rows(made, verbose=verbose)) for verbose in (False, True))
    assert "cli-ban-web-on-n1" in short
    for text in ("cibadmin --query:", "<rsc_location"):
        assert (text in short, text in whole) == (False, True)


def test_a_broken_invariant_has_no_tick_even_if_its_rule_is_ignored():
    node = load_facts(json.dumps(recorded("cut-off")["n3"]).encode())
    _, layers, *_, verdict = rows(alone(node, select_rules(ignore=("RUN", "NET"))))
    assert layers.startswith("  ! corosync quorum  ")
    assert verdict.startswith("no findings, but the cluster is not healthy: ")
