"""Plans the copy of corosync.conf or the authkey to one node, or says why the node must not get it. It
also writes the commands for such a copy by hand.

No file is copied to a node of another cluster, or to one that would lose a setting of its own. A key that
its digest would give away is not copied.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import Command, joined, sh
from hadoctor.facts.node.files import AUTHKEY, FileState
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.peers import Peer
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.nodelist import NodelistNode
from hadoctor.repair.observe.conf_checks import conf_test, reads_conf, why_rejected
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.on_node.disk import digest
from hadoctor.repair.on_node.install import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.file_copy import fetch
from hadoctor.repair.work.step import FILE_ARG, Disruption, check_command
from hadoctor.util.masks import KEY_MIN, Masks

_MAX_ADDRESSES = 2
_MAYBE_ON_PURPOSE = "somebody may have changed this file on purpose"
_PER_NODE_KEYS = re.compile(
    r"totem\.(?:keyfile|interface\.\d+\.bindnetaddr)|(?:system|uidgid|resources)\..*"
)
"""Settings that may be right for only one node."""


class Transfer(NamedTuple):
    """The copy of a file to one node. `old` and `new` are the texts of corosync.conf; None for a key."""

    node: str
    order: InstallOrder
    why_confirm: str
    """Why a human should confirm the transfer; empty if it is certainly right."""
    old: bytes | None = None
    new: bytes | None = None
    is_proposed: bool = False
    """Whether it rests on a choice to which a person must agree."""

    @property
    def is_key(self) -> bool:
        return self.new is None

    @property
    def disruption(self) -> Disruption:
        """Returns RESTART for a doubtful transfer, so that the user must confirm it; otherwise NONE."""
        return Disruption.RESTART if self.why_confirm else Disruption.NONE


class Excluded(NamedTuple):
    """A node to which the file must not be copied."""

    node: str
    why: str


def conf_transfer(source: LiveHost, target: LiveHost) -> Transfer | Excluded:
    correct, current = source.conf, target.conf
    assert correct is not None
    if why := _why_foreign(source, target) or _conf_objection(correct, target):
        return Excluded(target.name, why)
    new, old = correct.source.data, current.source.data if current else None
    order = InstallOrder(
        title=f"install the corosync.conf of {source.name} on {target.name}",
        path=CONF,
        before=None if old is None else _text_fingerprint(old),
        after=_text_fingerprint(new),
        origin=FileOrigin(source.name, CONF),
        mode=0o644,
        check=conf_test(FILE_ARG, target.release),
    )
    concern = "" if old is None or why_rejected(old, target.release) else _MAYBE_ON_PURPOSE
    if source.quorate and not source.runs_with(correct):
        concern = f"corosync on {source.name} does not run with this version"
    # Only a bindnetaddr that the node cannot use is left at this point.
    if lost := _lost_settings(correct, target):
        concern = f"it would lose its own setting {lost[0]}"
    return Transfer(target.name, order, concern, old, new, is_proposed=bool(lost))


def key_transfer(source: LiveHost, target: LiveHost) -> Transfer | Excluded:
    good, old, conf = source.key, target.key, target.conf or source.conf
    assert good is not None
    if why := _why_foreign(source, target):
        return Excluded(target.name, why)
    path = old.path if old else (conf and conf.text("totem.keyfile")) or AUTHKEY
    if path not in (AUTHKEY, good.path):
        # If totem.keyfile is the mistake, it may name any file of the node.
        return Excluded(target.name, f"its key file is {path}, but {source.name} uses {good.path}")
    entry = _nodelist_entry(source, source)
    addresses = [address.text for address in entry.addresses.values()] if entry else []
    order = InstallOrder(
        title=f"install the authkey of {source.name} on {target.name}",
        path=path,
        before=_key_fingerprint(old) if old else None,
        after=_key_fingerprint(good),
        origin=FileOrigin(source.name, good.path, tuple(addresses[:_MAX_ADDRESSES])),
        mode=0o400,
    )
    return Transfer(target.name, order, _MAYBE_ON_PURPOSE if old and old.size >= KEY_MIN else "")


def may_be_masked(text: bytes) -> bool:
    """Returns whether the node may have hidden a secret, so that a text is not what is on its disk."""
    return b"*" in text or Masks(()).text(text) != text


def _text_fingerprint(data: bytes) -> Fingerprint:
    return Fingerprint(len(data), "" if may_be_masked(data) else digest(data))


def _key_fingerprint(file: FileState) -> Fingerprint:
    return Fingerprint(file.size, file.digest or "")


def _nodelist_entry(source: LiveHost, host: LiveHost) -> NodelistNode | None:
    conf = source.conf
    return Peer(host.name, "", host.facts, conf).node if isinstance(conf, Corosync) else None


def _why_foreign(source: LiveHost, target: LiveHost) -> str:
    """Returns why a host may belong to another cluster."""
    if _nodelist_entry(source, target) is None:
        return f"it is not in the nodelist of {source.name}"
    conf = target.conf
    works = isinstance(conf, Corosync) and len(conf.nodes) > 1 and target.quorate
    if works and target.drift(conf) == () and _nodelist_entry(target, source) is None:
        return f"it runs in a cluster without {source.name}"
    return ""


def _conf_objection(correct: CorosyncFile, target: LiveHost) -> str:
    if not reads_conf(target.facts.get(Stack)):
        return "its corosync was started with another file"
    if why := why_rejected(correct.source.data, target.release):
        return f"its corosync {target.release.name} would reject the file: {why}"
    if correct.entry("totem.nodeid"):
        return "totem.nodeid must be different on each node"
    useless = {f"totem.interface.{link}.bindnetaddr" for link in target.foreign_bindnetaddrs}
    lost = [key for key in _lost_settings(correct, target) if key not in useless]
    return f"it would lose its own setting {lost[0]}" if lost else ""


def _lost_settings(correct: CorosyncFile, target: LiveHost) -> list[str]:
    new, old = _per_node_settings(correct), _per_node_settings(target.conf) if target.conf else {}
    return [key for key, value in old.items() if new.get(key) != value]


def _per_node_settings(conf: CorosyncFile) -> dict[str, str]:
    return {
        key: entry.text for key, entry in conf.cmap.entries.items() if _PER_NODE_KEYS.fullmatch(key)
    }


class TransferCommands(NamedTuple):
    """The commands for root on the node that receives a file."""

    copy: Command
    """Fetches the file as PATH.new. Any other way to copy it will do."""
    checks: tuple[Command, ...]
    install: Command

    @property
    def for_a_program(self) -> tuple[Command, Command]:
        """Returns two commands, of which the second is safe even if the first has failed."""
        return self.copy, joined(" && ", (*self.checks, self.install))


def transfer_commands(transfer: Transfer) -> TransferCommands:
    order = transfer.order
    path, new, mode = order.path, f"{order.path}.new", f"{order.mode:o}"
    checks = (
        *_digest_check(new, order.after),
        *(_digest_check(path, order.before) if order.before else ()),
        *([sh("{}", check_command(order.check, new))] if order.check else []),
    )
    install = (
        sh("chown -- {} {}", "root:", new),
        # A corosync.conf keeps the mode of the original, as it may contain the key.
        *([sh("chmod {} -- {}", mode, new)] if transfer.is_key else []),
        sh("cp -p -- {} {}", path, f"{path}.old") if order.before else sh("test ! -e {}", path),
        sh("mv -fv -- {} {}", new, path),
    )
    copy = fetch(order.origin.node, order.origin.path, new, mode)
    if not order.after.digest:
        # No check could tell the copy from a file that an earlier attempt has left.
        copy = sh("rm -f -- {} && {}", new, copy)
    return TransferCommands(copy, checks, joined(" && ", install))


def _digest_check(path: str, content: Fingerprint) -> Iterator[Command]:
    if content.digest:
        yield sh("sha256sum {} | grep -q ^{}", path, content.digest[:16])
