"""Recognises a corosync.conf that looks as if it was written for corosync 2."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.corosync import Corosync
from hadoctor.model.options import schema_for
from hadoctor.target import COROSYNC_2


def looks_like_corosync_2(conf: Corosync, *, is_template: bool = False) -> bool:
    """Returns whether a file that was read for an assumed corosync 3 has the signs of corosync 2.

    One sign may be a mistake in a file for corosync 3, so two are needed. For a template with nodes one is
    enough, as its placeholders may hide others."""
    if not conf.target.assumed or conf.target.before("3"):
        return False
    keys = _option_names(conf.source.text)
    needed = 1 if is_template and conf.nodes else 2
    return sum(_corosync_2_signs(conf, keys)) >= needed and not _uses_corosync_3(conf, keys)


def _option_names(text: str) -> set[str]:
    """Returns the names of all options and sections. This runs in every check, and a regex would be
    slower."""
    lines = (line.partition(":") for line in text.replace("{", ":").split("\n"))
    return {key.strip(" \t") for key, colon, _ in lines if colon}


def _corosync_2_signs(conf: Corosync, keys: set[str]) -> Iterator[bool]:
    """Yields, for each independent sign of corosync 2, whether the file shows it."""
    yield "rrp_mode" in keys
    yield "ringnumber" in keys or ("bindnetaddr" in keys and conf.transport == "knet")
    yield not keys.isdisjoint(("service", "amf", "member"))
    yield not any(node.name for node in conf.nodes)
    encrypted = conf.text("totem.secauth") == "on" or any(
        conf.text(f"totem.crypto_{kind}") not in (None, "none") for kind in ("cipher", "hash")
    )
    yield conf.transport != "knet" and (encrypted or "ring1_addr" in keys)


def _uses_corosync_3(conf: Corosync, keys: set[str]) -> bool:
    """Returns whether the file uses something that corosync 3 introduced."""
    old = schema_for(COROSYNC_2)
    newer = (
        conf.schema.sections_with_option(key) and not old.sections_with_option(key) for key in keys
    )
    return any(newer) or conf.text("totem.transport") == "knet"
