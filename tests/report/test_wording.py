"""Each thing is where the reader looks for it."""

import io
import re
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.finding import Severity
from hadoctor.report.node_messages import finding_with_nodes
from hadoctor.report.terminal import write_terminal
from tests.diagnosis.recorded import board_of, with_causes
from tests.diagnosis.test_cause import found
from tests.report.html.pages import html

FIXTURES = Path(__file__).parents[2] / "fixtures"


def board(*findings, verbose=False):
    """The layers, and the list."""
    report = with_causes(*findings)._replace(checked=frozenset(one.code for one in findings))
    stream = io.StringIO()
    write_terminal(board_of(report, verbose), stream)
    return stream.getvalue().split("\n\n", 1)


def test_a_wrong_clock_is_not_in_the_configuration():
    _, listed = board(found("SEC003"), found("TIM008", severity=Severity.ERROR), found("RUN029"))
    assert re.findall(r"(?m)^(?!more:|next:)\w[\w ]+:$|(?<=error )[A-Z]+\d+", listed) == [
        *("found:", "RUN029"),
        *("in the current state:", "TIM008"),
        *("in the configuration:", "SEC003"),
    ]


@pytest.mark.parametrize("codes", ["SEC013 SEC001", "PCM010 FEN001 FEN027", "COR024"])
def test_the_board_names_only_what_the_list_shows(codes):
    layers, _ = board(*map(found, codes.split()), verbose=True)
    _, listed = board(*map(found, codes.split()))
    named = set(re.findall(r"[A-Z]{3}\d{3}", layers))
    assert named == set(re.findall(r"(?:error|warning|info) ([A-Z]{3}\d{3})", listed)) != set()


@pytest.mark.real
def test_the_page_of_a_bundle_has_the_info_findings_last():
    page = html("diagnose", FIXTURES / "bundles/fenced-crmsh4.tar.xz")
    infos = page.index("<h3>For information")
    assert page.index('class="steps"') < infos > page.index('id="pictures"')


def test_the_timeline_has_the_names_of_a_pasted_nodelist(tmp_path, capsys):
    log = tmp_path / "log.txt"
    log.write_text("Mar 03 10:15:20 node1 corosync[700]:   [CFG   ] Killed by node 2: dead\n")

    def timeline(*paths):
        with pytest.raises(SystemExit):
            run_diagnose(Options(), bundles=[str(one) for one in paths])
        return capsys.readouterr().out.partition("according to the logs:")[2]

    assert "told to exit by node ID 2" in timeline(log)
    conf = FIXTURES / "incidents/network-cut/node1/corosync.conf"
    assert "told to exit by node2" in timeline(log, conf)


@pytest.mark.parametrize(
    ("code", "on", "prefix"),
    [
        ("RUN445", ("n1", "n2"), ""),
        ("CLU011", ("n1", "n2"), ""),
        ("CLU011", ("n2",), "on n2: "),
        ("RUN002", ("n1", "n2"), "on each node: "),
        ("RUN002", ("n1",), "on n1: "),
    ],
)
def test_a_finding_is_put_only_on_nodes_that_are_known_to_have_it(code, on, prefix):
    reported = found(code)._replace(on=on)
    shown = finding_with_nodes(reported, ("n1", "n2"))
    assert shown.finding.message == prefix + reported.finding.message
