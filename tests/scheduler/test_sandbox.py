"""A program in the sandbox has its limits from the start."""

import re

import pytest

from hadoctor.util.sandbox import MEMORY_MAX, SIZE_MAX, Sandbox, SandboxJob

pytestmark = pytest.mark.real


def test_the_limits_are_in_force():
    ran = Sandbox({}, ()).run(SandboxJob("/bin/cat", ["/proc/self/limits"], {}, (), 60))
    limits = dict(re.findall(r"Max (\D+?) +(\d+) +\2 ", ran.out.decode()))
    expected = {
        "core file size": 0,
        "address space": MEMORY_MAX,
        "file size": SIZE_MAX,
        "cpu time": 62,
    }
    assert {name: int(limits[name]) for name in expected} == expected


def test_arguments_stay_as_they_are():
    words = ["a b", "$(exit 1)", "*", "", "'"]
    ran = Sandbox({}, ()).run(SandboxJob("/usr/bin/printf", ["[%s]", *words], {}, (), 60))
    assert ran.out.decode() == "".join(f"[{word}]" for word in words)
