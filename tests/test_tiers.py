"""`make test` runs a sample of each sweep, CI runs the parts in turn, and no case is left out."""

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

@pytest.mark.lab
@pytest.mark.parametrize("number", range(9))
def test_cluster(number): pass

@pytest.mark.lab
@pytest.mark.harm
def test_guard(): pass

@pytest.mark.lab
@pytest.mark.harm(alternates=True)
def test_dear_guard(): pass

@pytest.mark.real
@pytest.mark.every_part
def test_wheel(): pass

@pytest.mark.lab
@pytest.mark.harm
@pytest.mark.exhaustive
@pytest.mark.parametrize("number", range(40))
def test_further_fault(number): pass
"""


@pytest.fixture
def cases_of(pytester):
    """Returns the names of the cases above that a target of the Makefile runs."""
    pytester.makepyprojecttoml((ROOT / "pyproject.toml").read_text())
    pytester.makeconftest(
        "from tests.conftest import pytest_addoption, pytest_collection_modifyitems"
    )
    file = pytester.makepyfile(TESTS)

    def collect(target, part=""):
        recipe = re.split(rf"\n{target}(?::| =)", (ROOT / "Makefile").read_text())[1]
        options = re.search(r'(--sample |--part \S+ )?-m "[^"]+"', recipe)[0]
        options = re.sub(r"\$\(\w+\)", part, options)
        run = pytester.inline_run("--collect-only", file, *shlex.split(options))
        return {item.name for item in run.getcall("pytest_collection_finish").session.items}

    return collect


def test_make_test_has_a_fixed_sample_of_each_sweep(cases_of):
    cases = cases_of("test")
    tests = Counter(case.partition("[")[0] for case in cases)
    assert tests == {"test_table": 12, "test_corpus": 6, "test_releases": 1}
    assert "test_corpus[7]" in cases
    assert cases_of("quick") == cases


def test_the_targets_without_a_part_run_every_case_that_is_not_exhaustive(cases_of):
    cases = cases_of("test") | cases_of("test-real") | cases_of("LAB_CASES")
    assert len(cases) == 12 + 50 + 3 + 1 + 1 + 9 + 1 + 1 + 1


def test_the_parts_together_have_every_case(cases_of):
    parts = [cases_of("test-part", f"{number}/8") for number in range(1, 9)]
    runs = Counter(case for part in parts for case in part)
    assert runs.keys() == cases_of("test-real") | cases_of("LAB_CASES")
    repeated = {case: count for case, count in runs.items() if count > 1}
    assert repeated == {"test_guard": 8, "test_dear_guard": 4, "test_wheel": 8}
    assert sum(any(case.startswith("test_cluster") for case in part) for part in parts) == 1


def test_ten_releases_run_each_exhaustive_case_once(cases_of):
    tenths = [cases_of("LAB_CASES_tenth", f"{number}/10") for number in range(1, 11)]
    cases = sorted(case for tenth in tenths for case in tenth)
    assert cases == sorted(f"test_further_fault[{number}]" for number in range(40))
    assert max(map(len, tenths)) < 10


@pytest.mark.parametrize("part", ["0/8", "9/8", "3", "/8"])
def test_a_part_that_does_not_exist_is_refused(cases_of, pytester, part):
    assert pytester.inline_run("--part", part).ret == pytest.ExitCode.USAGE_ERROR


def test_a_case_that_must_always_run_cannot_vanish(cases_of, pytester):
    renamed = pytester.makepyfile(test_renamed=TESTS.replace('always=["7"]', 'always=["77"]'))
    run = pytester.inline_run("--collect-only", "--sample", renamed)
    assert run.ret == pytest.ExitCode.USAGE_ERROR
