"""Settings for all tests."""

from __future__ import annotations

import gc
import os
import signal
from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from hadoctor.model.pacemaker.services import set_site_services
from hadoctor.repair.on_node import system_log
from tests.generated import EXPLORE, rounds
from tests.no_idling import no_idling  # noqa: F401 pytest finds fixtures by name
from tests.no_process import pytest_runtest_call, pytest_runtest_setup  # noqa: F401 hooks
from tests.pcs.fixtures import debian13_pcs, host_pcs, pcs  # noqa: F401 pytest finds fixtures by name
from tests.remembered import remembered_scheduler  # noqa: F401 pytest finds fixtures by name
from tests.required import require
from tests.scheduling import Scheduling
from tests.stacks import selection
from tests.stacks.stack import HOST, Stack
from tests.tiers import Part, lost_cases, sampled

# Failed assertions there are explained as in the tests themselves.
pytest.register_assert_rewrite("tests.lab.mending", "tests.lab.procedures.case")

# The examples are fixed, so that a failure comes from the change and not from chance.
settings.register_profile(
    "tests",
    max_examples=rounds(40),
    deadline=None,
    derandomize=not EXPLORE,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("tests")
if not EXPLORE:
    # Hypothesis also draws the constants of all imported modules, which depend on the tests that
    # this worker happened to run before.
    providers.is_local_module_file = lambda _: False

# Tests search reports for phrases, which must not be wrapped. tests/report/test_width.py is about that.
os.environ["HADOCTOR_WIDTH"] = "0"

# Under sudo, printed commands would begin with it.
os.environ.pop("SUDO_USER", None)

# The cluster's programs are there, and ordinary users do not have these folders in their PATH.
os.environ["PATH"] += ":/usr/sbin:/sbin"

# The repairs of tests do not belong in this machine's log.
system_log.LOG_SOCKET = os.devnull

# pip would compile thousands of files in each new environment, of which a test needs few.
os.environ["PIP_COMPILE"] = "0"

# Collecting garbage after every 700 new objects, the default, wastes time on syntax trees.
gc.set_threshold(50_000, 20, 20)

# A shell starts background jobs with SIGINT ignored, and nohup does the same with SIGHUP. Programs
# would inherit that and never react to the tests' signals. A handler is not inherited.
for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
    if signal.getsignal(number) is signal.SIG_IGN:
        signal.signal(number, lambda *_: None)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--check-pastes",
        action="store_true",
        help="During each fault of the lab, also diagnose the logs that somebody would paste.",
    )
    parser.addoption("--sample", action="store_true", help="Run only a fixed tenth of each sweep.")
    parser.addoption(
        "--part",
        type=Part.parse,
        metavar="K/N",
        help="Run the tests against harm, and the Kth of N parts of the others.",
    )


@pytest.fixture(autouse=True)
def without_site_services() -> Iterator[None]:
    """A command keeps a site's services until its process ends, but tests run many commands in one."""
    yield
    set_site_services(())


@pytest.fixture(scope="module")
def each_stack(request: pytest.FixtureRequest) -> Stack:
    """Each stack of this run; see `stacks.selection`."""
    require(request.param.why_not())
    return request.param


@pytest.hookimpl(trylast=True)
def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "each_stack" in metafunc.fixturenames:
        stacks = selection.stacks()
        names = [pytest.HIDDEN_PARAM if one == HOST else one.name for one in stacks]
        metafunc.parametrize("each_stack", stacks, ids=names, indirect=True)


def pytest_xdist_make_scheduler(config: pytest.Config, log) -> Scheduling | None:
    return Scheduling(config, log) if config.getoption("dist") == "loadfile" else None


def pytest_collection_finish() -> None:
    """The tests themselves never become garbage."""
    gc.freeze()


def pytest_sessionfinish() -> None:
    """pytest would now collect garbage several times, until xdist interrupts the worker."""
    gc.freeze()


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if item.get_closest_marker("exhaustive") and not item.get_closest_marker("lab"):
            raise pytest.UsageError(f"{item.nodeid}: only a test of the lab can be exhaustive")
        if item.nodeid.startswith("tests/repair/"):
            item.add_marker(pytest.mark.harm)
    items[:] = filter(selection.is_meant_for_its_stack, items)
    for item in filter(selection.is_exhaustive_on_its_stack, items):
        item.add_marker(pytest.mark.exhaustive)
    if config.getoption("sample"):
        has_all_cases = not (
            config.getoption("lf", False) or any("[" in arg for arg in config.args)
        )
        if has_all_cases and (lost := lost_cases(items)):
            raise pytest.UsageError(f"sweep(always=...) names no case: {', '.join(lost)}")
        items[:] = sampled(items)
    if part := config.getoption("part"):
        items[:] = filter(part.has, items)
