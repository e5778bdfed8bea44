"""The reasons why a resource does not run or is not promoted, and the words for them."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum

from hadoctor.phrase import quoted
from hadoctor.util.record import NamedTuple


class Kind(Enum):
    """The value is the sentence, with the fields of `Reason`."""

    ROLE = "target-role of '{by}' is {value}"
    UNMANAGED = "'{by}' is not managed (is-managed={value})"
    MAINTAINED = "'{by}' is in maintenance"
    PROPERTY = "{by} is on"
    NO_FENCE_DEVICE = "fencing is on but there is no fence device, so the cluster starts nothing"
    LOCKED = "shutdown-lock reserves it for {nodes} until Pacemaker runs there again"
    DELAY = "transition-delay is '{value}': the cluster waits that long before it acts"
    NO_NODE = "no node is left"
    STANDBY = "{nodes} is in standby"
    MAINTENANCE = "{nodes} is in maintenance"
    FAILURES = "it has failed too often on {nodes}"
    BAN = "'{by}' bans it from {nodes}"
    PROMOTION_BAN = "'{by}' forbids promoting it on {nodes}"
    OPT_IN = "no location constraint allows it on an online node (symmetric-cluster=false)"
    OPT_IN_ELSEWHERE = "symmetric-cluster is off, and its location constraints name only {names}"
    OPT_IN_RULES = "symmetric-cluster is off, so it runs only where {names} allows it"
    CAPACITY = "not enough capacity for it on {nodes} (placement-strategy={value})"
    APART = "'{by}' keeps it apart from '{other}', which runs on {nodes}"
    TIED = "'{by}' ties it to '{other}', which runs on {nodes}"
    CLONE_LIMIT = "'{by}' makes it wait for '{other}', which has {value}=0"
    CLONE_MIN = (
        "'{by}' makes it wait for '{other}', which has clone-min={value},"
        " but the cluster runs only {running}"
    )
    GROUP = "'{other}', an earlier member of group '{by}', is {value}"
    AFTER = "'{by}' starts it after '{other}', which is {value}"
    WITH = "'{by}' requires it to run with '{other}', which is {value}"


class Reason(NamedTuple):
    kind: Kind
    by: str = ""
    """The constraint, resource or property that causes it."""
    other: str = ""
    """The resource that it depends on."""
    value: str = ""
    nodes: tuple[str, ...] = ()
    running: int = 0
    names: tuple[str, ...] = ()
    attributes: tuple[str, ...] = ()
    """The node attributes that the rules of a ban read."""
    pings: tuple[str, ...] = ()
    """The ping resources that set them."""

    def __str__(self) -> str:
        lists = {"nodes": ", ".join(self.nodes), "names": self.names and quoted(self.names)}
        text: str = self.kind.value.format_map(self._asdict() | lists)
        if self.attributes:
            text += f" because of the node attribute {quoted(self.attributes)}"
        return f"{text}: check the hosts that {quoted(self.pings)} pings" if self.pings else text


def words(reasons: Iterable[Reason]) -> str:
    return "; ".join(map(str, reasons))
