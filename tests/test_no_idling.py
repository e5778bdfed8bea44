"""A test that only waits is told apart from one that a busy machine slows down."""

import os
import subprocess
import sys

import pytest

from tests.no_idling import has_only_waited, processor_time


@pytest.mark.parametrize(
    ("seconds", "used", "load", "expected"),
    [(120, 2, 1.5, True), (59, 0, 0, False), (120, 2, 10, False), (120, -3, 0, False)],
    ids=["asleep", "a short wait", "a busy machine", "not measured"],
)
def test_the_share_of_the_processors_decides(seconds, used, load, expected):
    assert has_only_waited(seconds, used, load) is expected


@pytest.mark.real
@pytest.mark.skipif(not os.path.exists("/proc/thread-self/children"), reason="the kernel lacks it")
def test_the_work_of_a_running_child_counts():
    code = "import time\nwhile time.process_time() < 0.3: pass\ninput('\\n')"
    before = processor_time(os.getpid())
    with subprocess.Popen(
        [sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as child:
        child.stdout.readline()
        after = processor_time(os.getpid())
        child.communicate(b"\n")
    assert after - before > 0.2
