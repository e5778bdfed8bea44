"""A transfer: one file, from a node that has the correct version to one that does not."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts.node.files import AUTHKEY, FileState
from hadoctor.facts.node.stack import Stack
from hadoctor.facts.peers import Peer
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.nodes import Node
from hadoctor.repair.disk import digest
from hadoctor.repair.distribute.copies import Host, rejection
from hadoctor.repair.distribute.install import Content, Order, Origin
from hadoctor.repair.procedures.conf_text import reads_it
from hadoctor.repair.procedures.new_conf import tested
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import FILE, Disruption
from hadoctor.util.masking import KEY_MIN, Masks

ADDRESSES_MAX = 2
_ON_PURPOSE = "somebody may have changed this file on purpose"
_OWN = re.compile(r"totem\.(?:keyfile|interface\.\d+\.bindnetaddr)|(?:system|uidgid|resources)\..*")
"""Settings that may be right for only one node."""


class Transfer(NamedTuple):
    node: str
    order: Order
    doubt: str
    """Why a human should agree to it."""
    old: bytes | None = None
    new: bytes | None = None
    """The texts of corosync.conf; None for a key."""

    @property
    def is_key(self) -> bool:
        return self.new is None

    @property
    def disruption(self) -> Disruption:
        """Installing a file disrupts nothing, but a doubtful one counts like the restart that uses it."""
        return Disruption.RESTART if self.doubt else Disruption.NONE


class Unfit(NamedTuple):
    """The file must not be copied to a node."""

    node: str
    why: str


def conf_transfer(source: Host, target: Host) -> Transfer | Unfit:
    right, wrong = source.conf, target.conf
    assert right is not None
    if why := _stranger(source, target) or _conf_objection(right, target):
        return Unfit(target.name, why)
    new, old = right.source.data, wrong.source.data if wrong else None
    order = Order(
        f"install the corosync.conf of {source.name} on {target.name}",
        CONF,
        None if old is None else _text(old),
        _text(new),
        Origin(source.name, CONF),
        0o644,
        tested(FILE, target.release),
    )
    doubt = "" if old is None or rejection(old, target.release) else _ON_PURPOSE
    if source.quorate and not source.runs_with(right):
        doubt = f"corosync on {source.name} does not run with this version"
    return Transfer(target.name, order, doubt, old, new)


def key_transfer(source: Host, target: Host) -> Transfer | Unfit:
    right, wrong, conf = source.key, target.key, target.conf or source.conf
    assert right is not None
    if why := _stranger(source, target):
        return Unfit(target.name, why)
    path = wrong.path if wrong else (conf and conf.text("totem.keyfile")) or AUTHKEY
    if path not in (AUTHKEY, right.path):
        # If totem.keyfile is the mistake, it may name any file of the node.
        return Unfit(target.name, f"its key file is {path}, but {source.name} uses {right.path}")
    entry = _entry(source, source)
    addresses = [one.text for one in entry.addresses.values()] if entry else []
    order = Order(
        f"install the authkey of {source.name} on {target.name}",
        path,
        _key(wrong) if wrong else None,
        _key(right),
        Origin(source.name, right.path, tuple(addresses[:ADDRESSES_MAX])),
        0o400,
    )
    return Transfer(target.name, order, _ON_PURPOSE if wrong and wrong.size >= KEY_MIN else "")


def may_be_masked(text: bytes) -> bool:
    """Whether the node may have hidden a secret, so that a text is not what is on its disk."""
    return b"*" in text or Masks(()).text(text) != text


def _text(data: bytes) -> Content:
    return Content(len(data), "" if may_be_masked(data) else digest(data))


def _key(file: FileState) -> Content:
    return Content(file.size, file.digest or "")


def _entry(source: Host, host: Host) -> Node | None:
    """The entry of a host in the nodelist of `source`."""
    conf = source.conf
    return Peer(host.name, "", host.facts, conf).node if isinstance(conf, Corosync) else None


def _stranger(source: Host, target: Host) -> str:
    """Why a host may belong to another cluster."""
    if _entry(source, target) is None:
        return f"it is not in the nodelist of {source.name}"
    theirs = target.conf
    works = isinstance(theirs, Corosync) and len(theirs.nodes) > 1 and target.quorate
    if works and target.drift(theirs) == () and _entry(target, source) is None:
        return f"it runs in a cluster without {source.name}"
    return ""


def _conf_objection(right: CorosyncFile, target: Host) -> str:
    if not reads_it(target.facts.get(Stack)):
        return "its corosync was started with another file"
    if why := rejection(right.source.data, target.release):
        return f"its corosync {target.release.name} would reject the file: {why}"
    if right.entry("totem.nodeid"):
        return "totem.nodeid must be different on each node"
    ours, theirs = _own(right), _own(target.conf) if target.conf else {}
    lost = [key for key, value in theirs.items() if ours.get(key) != value]
    return f"it would lose its own setting {lost[0]}" if lost else ""


def _own(conf: CorosyncFile) -> dict[str, str]:
    return {key: one.text for key, one in conf.cmap.entries.items() if _OWN.fullmatch(key)}
