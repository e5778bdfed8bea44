"""Typed values for `Finding.data`: the details that repairs and reports need in addition to
`Finding.about`.

If the model already has a suitable value (e.g. an obstacle in a firewall), the finding carries that value
instead."""

from __future__ import annotations

from typing import NamedTuple


class ForgottenNode(NamedTuple):
    """A node in the CIB that is missing in corosync.conf."""

    name: str


class FailedFencing(NamedTuple):
    """The last fencing of a node has failed."""

    target: str


class StaleUnit(NamedTuple):
    """Files of a unit have changed since systemd read them."""

    unit: str


class UnitSetting(NamedTuple):
    """A setting of a unit that differs from the package's."""

    unit: str
    name: str
    """The name in `systemctl show`, e.g. KillMode."""


class TransientNodeState(NamedTuple):
    """A node on standby or in maintenance until its Pacemaker restarts."""

    node: str
    state: str
    """`standby` or `maintenance`."""


class DestructiveFix(NamedTuple):
    """The finding's fix has a command that destroys data, so no report may end with it."""

    first_step: str
    """What a report ends with instead."""


class EndsLoneStart(NamedTuple):
    """After the finding's fix, a node of a pair that boots alone waits for the other."""


class Intent(NamedTuple):
    """A state that a person may have set on purpose, such as standby: a value for `Finding.intents`."""

    key: str
    """The id of its element in the CIB's configuration, `standby[n1]` for a transient attribute, or
    the unit of a stopped daemon."""
    state: str
    """The state in words, e.g. "'n1' in standby"."""
    unwatched: bool = False
    """Whether the cluster ignores what happens to the resources meanwhile, as in maintenance."""


STOP_INTENTS = {
    "corosync": Intent("corosync.service", "corosync"),
    "pacemaker": Intent("pacemaker.service", "Pacemaker"),
}
"""The `Intent` for a daemon that a person may have stopped on purpose, by daemon. Unlike a setting, a stop
counts as intentional only if the logs show an orderly shutdown."""


class KeptFromRunning(NamedTuple):
    """A resource or fence device is not broken, but only prevented from running, for example by a ban.
    Starting it would succeed and resolve the finding."""

    explained: bool = False
    """Whether Pacemaker's scheduler has confirmed why it does not run. `Finding.why` then gives that
    reason."""
    summary: str = ""
    """The short form of the reason, if the message ends with it."""
    has_remedy: bool = False
    """Whether the scheduler has confirmed the finding's fix."""


class AwaitsRecovery(NamedTuple):
    """A fault of an unmanaged resource that needs no correction. It ends once Pacemaker manages the resource
    again."""


class Drift(NamedTuple):
    """The settings of the running corosync differ from its file."""


class RefusedReload(NamedTuple):
    """Corosync has rejected its file on a reload."""


class Obsolete(NamedTuple):
    """A setting that no longer has an effect. The human-readable report merges several such findings in a
    file: "6 settings have no effect since corosync 3: ringnumber (line 6), ..."."""

    setting: str
    """The name of the setting in the file, e.g. `ringnumber`."""
    since: str
    """The first release in which the setting has no effect, e.g. `3` or `3.1`."""
    program: str = "corosync"


class ForOlderRelease(NamedTuple):
    """A setting that was correct for corosync 2 or Pacemaker 1. `report/fold.py` merges such findings into
    one per file."""

    program: str
    """`corosync` or `pacemaker`."""
    proof: bool = True
    """Whether the setting alone proves that the file was written for that release or an older one."""


class EffectiveInPacemaker1(NamedTuple):
    """A misplaced setting that only Pacemaker 1 obeys. It is not a sign of that release."""


class RemovedFromPcs(NamedTuple):
    """The `Finding.data` for a form of a command that pcs rejects, where no older pcs can be assumed."""

    since: str


class UnexplainedLines(NamedTuple):
    """The `Finding.data` for pasted lines that look like trouble, but that no rule explains."""

    gravest: str


class AloneOfTwo(NamedTuple):
    """The `Finding.data` for a node that has no quorum without the only other node."""


class ForNewerRelease(NamedTuple):
    """A setting that is only valid in a newer release than the target."""

    program: str
    """The program whose target release is too old for the setting."""


class Minor(NamedTuple):
    """A case that hardly matters, and is reported as an info finding. Unlike `Finding.severity`, this leaves
    the fingerprint as it is, so baselines keep hiding the finding."""


class NotInNodelist(NamedTuple):
    """This host is not in the nodelist."""


class WrongHosts(NamedTuple):
    """The hosts file has a wrong address, or none, for names of nodes."""

    names: tuple[str, ...]
    """The names whose entries are wrong or missing."""
    twice: bool = False
    """Whether the file maps a name to two addresses."""


class DifferingSettings(NamedTuple):
    """The configuration of some resources is not the same on all nodes."""

    resources: tuple[str, ...]
    groups: tuple[frozenset[str], ...]
    """For each version, the names of the nodes that have it, in lower case."""
    with_own_lines: frozenset[str] = frozenset()
    """The nodes on which the service would start with a setting that another node does not have."""
    is_tuning: bool = False
    """Whether all differences only affect speed or logging."""

    def separates(self, *nodes: str) -> bool:
        """Returns whether these nodes have more than one version."""
        names = {node.lower() for node in nodes}
        return not any(names <= group for group in self.groups)


class NeedsNode(NamedTuple):
    """A resource uses a server on one particular node. The names of nodes are in lower case."""

    resource: str
    needed: frozenset[str]
    """The names of that node."""
    users: frozenset[str]
    """The names of the other nodes on which the resource would use it."""


class ShortStopTimeout(NamedTuple):
    """Some resources get less time to stop than they may need."""

    resources: tuple[str, ...]
    is_cut_down: bool
    """Whether somebody has set the timeout far below what is advised."""


class FailedWhileCutOff(NamedTuple):
    """A daemon has failed or is stuck, and its log says that its packets did not get through."""

    daemon: str


class MisplacedMeta(NamedTuple):
    """A meta attribute of a clone that was given to the resource inside it."""

    name: str
    resources: tuple[str, ...]
