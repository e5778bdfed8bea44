"""Runs `diagnose` with a fake cluster."""

import pytest

from hadoctor.cli import repair as repair_command

from .fakes import FakePlanner, run_command


@pytest.fixture
def diagnose(monkeypatch):
    def run(cluster, options, typed=None, **how):
        def make_planner(parsed, scope, on, dialogue):
            assert parsed.select == dialogue.report_options.select
            assert on == (["n1"] if "--on n1" in options else [])
            cluster.scopes.append(scope)
            return FakePlanner(cluster, scope)

        monkeypatch.setattr(repair_command, "make_planner", make_planner)
        monkeypatch.setattr(repair_command, "REAL_OPERATIONS", cluster.operations)
        return run_command(f"diagnose --no-config --color never {options}", typed, **how)

    return run
