"""Calculates the digests by which the scheduler notices that the parameters of a resource have changed."""

from __future__ import annotations

from collections.abc import Mapping
from hashlib import md5

EXCLUDED_FROM_DIGEST = (
    "crm_feature_set",
    "id",
    "on_node",
    "on_node_uuid",
    "op-digest",
    "pcmk_external_ip",
)
"""The attributes of an action that Pacemaker leaves out of the digest of its parameters."""
XML_ESCAPES = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "'": "&apos;"})


def parameter_digest(attributes: Mapping[str, str], *, is_recurring: bool = False) -> str:
    """Returns the `op-digest` that tells the scheduler that the parameters have not changed.

    If a release of Pacemaker escapes a value differently, its own digest differs from this one. It then
    plans a restart in the next transition, which crm_simulate records with the right digest."""
    pairs = "".join(
        f' {name}="{value.translate(XML_ESCAPES)}"'
        for name, value in sorted(attributes.items())
        if (name not in EXCLUDED_FROM_DIGEST and not name.startswith("CRM_meta_"))
        or (is_recurring and name == "CRM_meta_timeout")
    )
    return md5(f" <parameters{pairs}/>\n".encode(), usedforsecurity=False).hexdigest()
