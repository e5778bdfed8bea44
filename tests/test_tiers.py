"""`make test` runs a sample of each sweep, and CI still runs every case."""

import re
import shlex
from collections import Counter
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
pytest_plugins = ["pytester"]
TESTS = """
import pytest

@pytest.mark.parametrize("number", range(12))
def test_table(number): pass

@pytest.mark.sweep(always=["7"])
@pytest.mark.parametrize("number", range(50))
def test_corpus(number): pass

@pytest.mark.sweep
@pytest.mark.parametrize("number", range(3))
def test_releases(number): pass

@pytest.mark.slow
def test_large(): pass

@pytest.mark.real
def test_program(): pass
"""


@pytest.fixture
def cases_of(pytester):
    """Returns the names of the cases above that a target of the Makefile runs."""
    pytester.makepyprojecttoml((ROOT / "pyproject.toml").read_text())
    pytester.makeconftest(
        "from tests.conftest import pytest_addoption, pytest_collection_modifyitems"
    )
    file = pytester.makepyfile(TESTS)

    def collect(target):
        recipe = (ROOT / "Makefile").read_text().partition(f"\n{target}:")[2]
        options = re.search(r'(--sample )?-m "[^"]+"', recipe)[0]
        run = pytester.inline_run("--collect-only", file, *shlex.split(options))
        return {item.name for item in run.getcall("pytest_collection_finish").session.items}

    return collect


def test_make_test_has_a_fixed_sample_of_each_sweep(cases_of):
    cases = cases_of("test")
    tests = Counter(case.partition("[")[0] for case in cases)
    assert tests == {"test_table": 12, "test_corpus": 6, "test_releases": 1}
    assert "test_corpus[7]" in cases
    assert cases_of("quick") == cases


def test_ci_runs_every_case(cases_of):
    assert len(cases_of("test") | cases_of("test-real")) == 12 + 50 + 3 + 1 + 1


def test_a_case_that_must_always_run_cannot_vanish(cases_of, pytester):
    renamed = pytester.makepyfile(test_renamed=TESTS.replace('always=["7"]', 'always=["77"]'))
    run = pytester.inline_run("--collect-only", "--sample", renamed)
    assert run.ret == pytest.ExitCode.USAGE_ERROR
