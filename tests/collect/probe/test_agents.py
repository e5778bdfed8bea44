"""Agents that are installed, but cannot be executed."""

import pytest

from hadoctor.collect.probe.applications.agents import (
    FENCE_AGENT_FOLDER,
    OCF_FOLDER,
    installed_agents,
)
from hadoctor.collect.probe.configuration import CIB_PATH

from .worlds import world

PATH = f"{OCF_FOLDER}/site/shop"


def broken(script, mode, used="shop"):
    cib = f'<primitive id="a" class="ocf" provider="site" type="{used}"/>'
    node = world(
        {CIB_PATH: cib, PATH: script, "/bin/sh": ""},
        folders={OCF_FOLDER: ("site",), f"{OCF_FOLDER}/site": ("shop",), FENCE_AGENT_FOLDER: ()},
        stats={PATH: ("file", mode, "root", "root", 9, 0.0)},
    )
    return [(one.mode, one.interpreter) for one in installed_agents(node).broken]


@pytest.mark.parametrize(
    ("script", "mode", "expected"),
    [
        ("#! /bin/sh -e\n", 0o700, []),
        ("\x7fELF", 0o755, []),
        ("#!/bin/sh\n", 0o644, [(0o644, "")]),
        ("#!/bin/sh\r\n", 0o755, [(0o755, "/bin/sh\r")]),
        ("#!/usr/bin/python -tt\n", 0o755, [(0o755, "/usr/bin/python")]),
    ],
)
def test_mode_and_interpreter(script, mode, expected):
    assert broken(script, mode) == expected


@pytest.mark.parametrize("used", ["other", "../site/shop"])
def test_only_installed_agents_in_use_are_opened(used):
    assert broken("", 0o644, used) == []
