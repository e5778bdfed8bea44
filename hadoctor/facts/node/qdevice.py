"""The state of the quorum device's daemon: `corosync-qdevice-tool -s`."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import STATE, Topic, compared
from hadoctor.facts.node.quorum import Voter, Voters


@compared("quorum device", Topic.NETWORK, state=STATE)
class QdeviceState(NamedTuple):
    model: str
    """Net, or empty."""
    state: str
    """Connected, Connecting, Disconnected …"""
    host: str = ""
    """The server with its port."""
    algorithm: str = ""

    @property
    def out_of_reach(self) -> bool:
        """Whether its server cannot be reached. A connected server may have good reasons not to vote."""
        return bool(self.state) and self.state.lower() != "connected"


class QdeviceHealth(NamedTuple):
    """What tells whether the quorum device votes: its daemon, or the list of members."""

    device: QdeviceState | None
    voters: tuple[Voter, ...]

    @staticmethod
    def derived(facts: Facts) -> QdeviceHealth | Unknown:
        device, voters = facts.get(QdeviceState), facts.get(Voters)
        if isinstance(voters, Unknown):
            return voters if isinstance(device, Unknown) else QdeviceHealth(device, ())
        return QdeviceHealth(None if isinstance(device, Unknown) else device, voters.voters)
