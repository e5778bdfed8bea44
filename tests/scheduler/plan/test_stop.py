"""A signal that ends `plan` leaves no copy of the CIB behind."""

import os
import signal
import subprocess
import sys

import pytest

from tests.scheduler.plan.planning import CLUSTER
from tests.scheduler.verdict import available

STOPS_ITSELF = """
import os, sys
from hadoctor.cli import main
from hadoctor.util import sandbox

def wait(process, limit, real=sandbox._wait):
    if any(argument.startswith("--xml-file") for argument in process.args):
        os.kill(os.getpid(), int(sys.argv[1]))
    return real(process, limit)

sandbox._wait = wait
main(["plan", "new", "--against", "old"])
"""


@pytest.mark.real
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_no_folder_is_left(number, tmp_path):
    available.require()
    (tmp_path / "old").write_text(CLUSTER)
    (tmp_path / "new").write_text("pcs resource disable app\n")
    (scratch := tmp_path / "scratch").mkdir()
    done = subprocess.run(
        [sys.executable, "-c", STOPS_ITSELF, str(int(number))],
        cwd=tmp_path,
        env={**os.environ, "TMPDIR": str(scratch)},
        check=False,
    )
    assert (done.returncode, list(scratch.iterdir())) == (128 + number, [])
