"""Masks the passwords of a node's configuration in the messages that its facts quote."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import Any, TypeVar, cast

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.public.log_lines import logged_values
from hadoctor.util.masks import Masks
from hadoctor.util.secret_names import mentions_secret

_T = TypeVar("_T")


def mask_messages(node: NodeSnapshot, masks: Masks | None = None) -> NodeSnapshot:
    """Returns the node without secrets in the messages that its facts quote. An agent may repeat a password
    from the CIB, or the command that failed. `masks` defaults to those of the node's own CIB."""
    masks = masks or cib_masks([node])
    masked = {
        kind: _masked_state(fact, masks) if kind is ClusterState else without_passwords(fact, masks)
        for kind, fact in node.facts.items()
    }
    # An unchanged fact stays the same object, as nodes that share it also share the results of the rules.
    changed = {kind: fact for kind, fact in masked.items() if fact != node.facts[kind]}
    return node._replace(facts={**node.facts, **changed})


@lru_cache(maxsize=4)
def _masked_state(cluster: ClusterState | Unknown, masks: Masks) -> ClusterState | Unknown:
    """Masks the largest fact, with a cache because the nodes of a cluster usually have the same."""
    return without_passwords(cluster, masks)


def without_passwords(facts: _T, masks: Masks) -> _T:
    """Returns facts of any kind with the secrets in their messages masked."""

    def masked(value: Any, field: str = "") -> Any:
        if isinstance(value, str) and field == "reason":
            return masks.line(value)
        if type(value) is str:
            # A single word is a name or a path. It is not masked, as it could match a simple password by
            # coincidence.
            return masks.passwords(value) if masks.in_messages and " " in value else value
        if isinstance(value, Unknown) or not value:
            return value
        if hasattr(value, "_make"):
            return value._make(map(masked, value, value._fields))
        if type(value) is dict:
            return {key: masked(item) for key, item in value.items()}
        return type(value)(map(masked, value)) if type(value) in (tuple, list) else value

    return cast("_T", masked(facts))


def cib_masks(nodes: Iterable[NodeSnapshot]) -> Masks:
    """Returns the `configuration_masks` for the CIBs of these nodes."""
    cibs = (node.texts.get(CIB) for node in nodes)
    return _shared_masks(frozenset(cib.data for cib in cibs if isinstance(cib, NodeText)))


@lru_cache(maxsize=4)
def _shared_masks(cibs: frozenset[bytes]) -> Masks:
    """Returns the `configuration_masks`, with a cache because all nodes of a cluster have the same CIB."""
    return configuration_masks(cibs)


def configuration_masks(configurations: Iterable[bytes], logs: Sequence[str] = ()) -> Masks:
    """Returns a `Masks` that hides, in any other text, the passwords found in these CIBs, or crm or pcs
    texts. It also hides the withheld values that lines of the `logs` set."""
    values = logged_values(logs)
    with_secrets = [text for text in configurations if b"://" in text or mentions_secret(text)]
    if not with_secrets:
        return Masks((), values=values)
    from hadoctor.facts.logs.catalogue import vocabulary

    return Masks(with_secrets, map(str.encode, vocabulary()), values)
