"""Which tools show the firewall rules, and what is missing without them."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.firewall import firewall
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, CommandResult, ProcessInfo
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.firewall import Firewall
from tests.collect.probe.frozen import Frozen

from .worlds import world


class Without(Frozen):
    """A node without nft."""

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        if command[0] == "nft":
            return Unknown("nft is not installed", Missing.NOT_INSTALLED)
        return CommandResult(0, "", "")


@pytest.mark.parametrize(("runs", "seen"), [("firewalld", False), ("sshd", True)])
def test_rules_of_firewalld_are_seen_by_nft_alone(runs: str, seen: bool) -> None:
    node = world(processes=[ProcessInfo(runs, 7)])
    found = firewall(Without(node._answers))
    assert isinstance(found, Firewall)
    assert (found.why_unreadable == ()) == seen
