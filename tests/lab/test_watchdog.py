"""The procedures that load a watchdog driver, typed on a virtual machine."""

import pytest

from .cluster_files import cib
from .procedures.printed import printed
from .virtual import booted

pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]

SELECT = ("--select", "FEN030,FEN032")
UNLOAD = "modprobe -r softdog i6300esb"


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    with booted(tmp_path_factory.mktemp("virtual")) as node:
        node.write("/var/lib/pacemaker/cib/cib.xml", cib(node.plan))
        node.sh("systemctl enable sbd", check=True)
        yield node


@pytest.fixture
def node(machine):
    machine.sh(f"{UNLOAD}; rm -f /etc/modules-load.d/*", check=True)
    return machine


def watchdogs_after_boot(node):
    """Repeats the step of the boot that loads modules, and asks sbd what it could use."""
    node.sh(f"{UNLOAD} && systemctl restart systemd-modules-load", check=True)
    assert printed(node, *SELECT) == {}
    return node.sh("sbd query-watchdog", check=True).out


def test_a_watchdog_without_its_driver(node):
    for line in printed(node, *SELECT)["set up a watchdog"].lines:
        if line.startswith(("$ ", "  ")):
            node.sh(line[2:].replace("DRIVER", "i6300esb"), check=True)
    assert "i6300ESB" in watchdogs_after_boot(node)


def test_softdog_on_the_blacklist(node):
    node.sh("modprobe softdog && echo blacklist softdog > /etc/modprobe.d/lab.conf", check=True)
    node.write("/usr/local/bin/vi", '#!/bin/sh\nsed -i /softdog/d "$1"\n', 0o755)
    for command in printed(node, *SELECT)["load softdog at boot"].commands:
        node.sh(command, check=True)
    assert "Software Watchdog" in watchdogs_after_boot(node)
