"""A platform is chosen or detected. Without one, its rules are quiet."""

import subprocess
import sys

import pytest

from tests.vendors.clusters import problems, variant

CONF = "totem {\n version: 2\n token: 20000\n}\n"


@pytest.mark.parametrize(("platform", "low"), [("azure", True), ("gcp", False), ("auto", False)])
def test_setting(platform, low):
    assert ("CLD001" in problems(CONF, platform=platform)) == low


def test_detection():
    text = variant("azure-hana", ("reboot_timeout=900", "reboot_timeout=90"))
    assert problems(text) == ["CLD002"]
    assert problems(text, platform="none") == []
    assert problems(text + "primitive other stonith:fence_gce\n", select=["CLD"]) == []


def test_cluster_with_sbd():
    assert sorted(problems(variant("hana-classic"), platform="gcp")) == ["CLD003", "RES015"]


@pytest.mark.real
@pytest.mark.parametrize(("name", "says"), [("aws", "AWS needs 30000"), ("asure", "must be azure")])
def test_option(name, says):
    command = [sys.executable, "-m", "hadoctor", "check", "--select=CLD", "--platform", name, "-"]
    done = subprocess.run(command, input=CONF, capture_output=True, text=True, timeout=60)
    assert says in done.stdout + done.stderr
