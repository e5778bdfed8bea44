"""Inserts a nodelist into a corosync.conf that has none, and keeps all its other settings."""

from __future__ import annotations

from hadoctor.edit import apply, delete, newline
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.repair.choose.correction import IsWanted, correct, readable
from hadoctor.repair.choose.lost_peers import has_sample_file
from hadoctor.repair.observe.conf_checks import parse_conf, why_rejected
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.target import DEFAULT_TARGETS

_NAME = "totem.cluster_name"


def has_own_file(host: LiveHost) -> bool:
    """Returns whether a whole new file would lose something that somebody has written."""
    if host.conf is None or has_sample_file(host.facts):
        return False
    return bool(host.conf.source.data.strip())


def with_nodelist(host: LiveHost, complete: Corosync, is_wanted: IsWanted) -> Corosync | None:
    """Returns the host's file with the nodelist of a `complete` one, and with the wanted fixes of what the
    rules find then. Returns None if corosync would still reject it."""
    own = readable(host.conf) if host.conf else None
    if not own:
        return None
    targets = DEFAULT_TARGETS._replace(corosync=host.release)
    inserted = parse_conf(_inserted(own, complete), targets)
    if inserted is None:
        return None
    text = correct(inserted, is_wanted, running=host.running).new
    if why_rejected(text, host.release):
        return None
    return parse_conf(text, targets)


def _inserted(own: Corosync, complete: Corosync) -> bytes:
    edits = [delete(empty) for empty in own.sections("nodelist")]
    name = complete.text(_NAME)
    if name and not own.text(_NAME) and own.transport == "knet":
        # The rule for this knows no name to insert, but the CIB may.
        edits += set_key(own, _NAME, name)
    text = apply(own.source.data, edits)
    (section,) = complete.sections("nodelist")
    addition = b"\n" + complete.source.data[section.start : section.close_end]
    return text + addition.replace(b"\n", newline(own.source).encode())
