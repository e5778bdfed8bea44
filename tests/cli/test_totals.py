"""The totals and the advice of a diagnosis agree with the findings above them."""

from pathlib import Path

TUTORIAL = Path(__file__).parents[2] / "fixtures/tutorial"


def test_the_tutorial(cli, monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.simulate._LocalRunner.run", lambda *_: "not installed")
    out = cli(f"diagnose --no-config {TUTORIAL}").out
    assert "2 errors, 6 warnings (4 merged into the findings above)" in out
    # Its corosync.conf already has two_node.
    assert "Then remove no-quorum-policy" in out
    assert "set two_node" not in out
