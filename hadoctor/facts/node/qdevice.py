"""The state of the quorum device's daemon: `corosync-qdevice-tool -s`."""

from __future__ import annotations

from hadoctor.util.record import NamedTuple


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
