"""Builds a promotable clone, and the resources that run next to its promoted instance."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.generate.cib_specs import (
    INFINITY,
    CloneSpec,
    ColocationSpec,
    ElementSpec,
    GroupSpec,
    OrderSpec,
    PrimitiveSpec,
    role_names,
)
from hadoctor.generate.description import Description


def promotable(resource: PrimitiveSpec, cluster: Description, **meta: str) -> CloneSpec:
    """Returns a promotable clone with an instance on each node, one of which is promoted."""
    counts = {"promoted-max": "1", "clone-max": str(len(cluster.nodes)), "clone-node-max": "1"}
    return CloneSpec(resource.id, {"promotable": "true", **counts, "interleave": "true", **meta})


def with_promotion_constraints(
    clone: CloneSpec,
    resources: Sequence[PrimitiveSpec],
    cluster: Description,
    score: str = INFINITY,
) -> Iterator[ElementSpec]:
    """Yields the resources, and the constraints that place them with the promoted instance. If the
    colocation is mandatory, the resources also wait for the promotion."""
    yield from resources
    name = resources[0].id
    if len(resources) > 1:
        name = f"{clone.resource}-group"
        yield GroupSpec(name, tuple(resource.id for resource in resources))
    promoted_role, _ = role_names(cluster.targets)
    yield ColocationSpec(f"{name}-with-primary", score, name, clone.id, promoted_role)
    if score == INFINITY:
        yield OrderSpec(
            f"{name}-after-promote", "Mandatory", (clone.id, "promote"), (name, "start")
        )
