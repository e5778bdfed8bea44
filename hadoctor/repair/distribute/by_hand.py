"""A transfer as commands, with the same checks as when hadoctor carries it out."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.repair.distribute.install import Content
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.procedures.on_nodes import all_or_nothing, fetch
from hadoctor.repair.step import for_file


def commands(transfer: Transfer) -> tuple[str, str]:
    """For root on the node that gets the file. The first command only copies it next to the old
    one, so any other way of copying can replace it."""
    order = transfer.order
    node = order.origin.node
    mode = f"{order.mode:o}"
    copy = fetch([node], order.origin.path, f"{order.path}.new", node, mode)
    return copy, all_or_nothing(*_install(transfer))


def _install(transfer: Transfer) -> Iterator[Command]:
    order = transfer.order
    old, new = sh('"$f"'), sh('"$f.new"')
    yield sh("f={}", order.path)
    yield from _expect(new, order.after)
    yield from _expect(old, order.before) if order.before else [sh('test ! -e "$f"')]
    if order.check:
        yield for_file(order.check, new)
    yield sh('chown root: "$f.new"')
    # A corosync.conf keeps the mode of the original, as it may contain the key.
    if transfer.is_key:
        yield sh('chmod {} "$f.new"', f"{order.mode:o}")
    if order.before:
        yield sh('cp -p "$f" "$f.old"')
    yield sh('mv -f "$f.new" "$f"')
    yield sh("echo installed")


def _expect(file: Command, content: Content) -> Iterator[Command]:
    if content.digest:
        yield sh("sha256sum {} | grep -q ^{}", file, content.digest[:16])
