"""The first finding names the cause of each fault in `silent_failures` and `silent_resources`."""

from __future__ import annotations

import re

import pytest

from tests.tiers import by_tier

from . import pasting
from .fixtures import lab
from .lab import Lab
from .polling import until
from .silent_failures import KINDS, MORE, Silent
from .silent_resources import RESOURCES
from .test_faults import Said

__all__ = ["lab"]
pytestmark = pytest.mark.lab


@pytest.mark.parametrize("fault", by_tier(KINDS + MORE + RESOURCES), ids=lambda one: one.name)
def test_the_cause_is_named_first(lab: Lab, fault: Silent) -> None:
    def is_named(said: Said) -> bool:
        first = said.text.split("\n\n")[1].partition("\nalso found:")[0].partition("\nin the ")[0]
        return said.shown == fault.code and fault.words in first

    with lab.cluster(**fault.plan) as cluster:
        cluster.switch.run("sh", "-c", fault.switch, check=True)
        cluster["n1"].sh(fault.script, timeout=30)
        said = until(lambda: Said(cluster["n1"]), is_named)
        pasting.current.check(cluster["n1"], said.codes)
    assert is_named(said), said.text
    assert re.search(fault.further, said.text, re.DOTALL), said.text
    assert not said.broken
