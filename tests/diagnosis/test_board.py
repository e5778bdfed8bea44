"""The board of a whole cluster."""

import io

import pytest

from hadoctor.report.cluster_board import document
from hadoctor.report.grid import grid
from hadoctor.report.short_report import short_report
from hadoctor.report.terminal import write_terminal
from hadoctor.report.text import width

from .recorded import diagnosed, recorded


def text(lines):
    stream = io.StringIO()
    write_terminal(lines, stream, color=False)
    return stream.getvalue()


def board(name, off=(), *, verbose=False):
    made = diagnosed(recorded(name), off)
    return text(document(made, short_report(made, verbose=verbose), 80, verbose=verbose))


def test_only_causes_get_a_cross():
    shown = board("firewall-and-stopped")
    assert "  n2  ✗ firewall  ~ affected: network corosync" in shown
    assert "\n  n3  ✗ corosync  " in shown
    assert "✓" not in shown
    assert "FW001 on n2: the firewall blocks udp/5405" in shown
    assert shown.count("missing from the cluster") == 1
    whole = board("firewall-and-stopped", verbose=True)
    assert "  firewall   ✓   ✗   ✓\n  corosync   ~   ~   ✗\n" in whole


def test_a_healthy_board_is_one_line():
    _, *layers, _ = board("healthy").partition("\n\n")[0].splitlines()
    assert layers == ["  – not checked: time  ✓ host names network firewall corosync quorum"]


def test_a_finding_is_shown_once_for_all_peers_and_directions():
    shown = board("firewall-one-peer")
    assert (shown.count("error FW001"), shown.count("error RUN029")) == (1, 1)
    assert "= likewise: on n2: the firewall blocks udp/5406 from 10.10.1.1" in shown
    whole = board("firewall-one-peer", verbose=True)
    assert (whole.count("error FW001"), whole.count("error RUN029")) == (2, 2)


def test_not_healthy_with_an_unreachable_node():
    assert "healthy: 3 of 3" in board("healthy")
    shown = board("healthy", ["n3"])
    assert "healthy" not in shown
    assert "  n3  ? unreachable\n" in shown
    assert "  corosync   ✓   ✓   ?\n" in board("healthy", ["n3"], verbose=True)
    assert "n3: not checked: no answer" in shown


@pytest.mark.parametrize("count", [1, 2, 16, 64])
@pytest.mark.parametrize(
    "name", ["n{0}", "db-{0:02}.example.com", "{0}-rack-{0}", "节点{0}", "\x1b[2J{0}"]
)
def test_the_grid_fits(name, count):
    names = [name.format(number) for number in range(count)]
    shown = text(grid(names, {"host": [("good", "✓")] * count}, 80))
    assert shown.count("✓") == count
    assert "\x1b" not in shown
    # The key is wrapped like any other text.
    assert max(map(width, shown.partition("  nodes:")[0].splitlines())) <= 80
    assert count > 16 or shown.count("host") == 1


def test_long_names_keep_what_differs():
    shown = text(grid([f"db-{n}.example.com" for n in range(101, 117)], {}, 80))
    assert shown.split() == [*map(str, range(101, 117)), "nodes:", "db-*.example.com"]
