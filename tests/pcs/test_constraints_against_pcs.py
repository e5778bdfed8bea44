"""The model equals the CIB that the real pcs stores for constraints, defaults and the like."""

import os

import pytest

from hadoctor.model.pcs.load import load
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .constraint_commands import SETUP, START, script
from .test_resources_against_pcs import assert_same

pytestmark = pytest.mark.real


@pytest.mark.parametrize("seed", range(int(os.environ.get("HADOCTOR_SCRIPTS", "1"))))
def test_generated_commands(pcs, seed):
    ran = pcs.run(script(f"{pcs.release}-{seed}"), START)
    assert len(assert_same(pcs, ran)) >= 40, ran.errors


@pytest.mark.parametrize("push", ["--config", "diff-against=before.xml"])
def test_a_pushed_copy(host_pcs, push):
    commands = [
        "cluster cib work.xml",
        "cluster cib before.xml",
        "-f work.xml resource defaults update priority=1",
        "alert create path=/bin/true",
        f"cluster cib-push work.xml {push}",
    ]
    ran = host_pcs.run(commands)
    assert len(assert_same(host_pcs, ran)) == len(commands), ran.errors


def test_old_forms_are_those_that_pcs_rejects(pcs):
    commands = [
        "constraint colocation add a web",
        "constraint colocation add a with master c-clone",
        "constraint colocation add db with web 5",
        "property set --node n1 a=b",
        "resource defaults priority=1",
        "stonith level add 1 n1 f1,f2",
        "stonith level clear n1",
    ]
    ran = pcs.run([*SETUP[:6], *commands], START)
    targets = DEFAULT_TARGETS.with_("pcs", pcs.release)
    for line, result in zip(commands, ran.results[6:], strict=True):
        old = load(Source("commands", f"pcs {line}".encode()), targets).old_forms
        assert bool(old) == bool(result.code), (line, result.stderr)
