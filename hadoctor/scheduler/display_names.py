"""Chooses the names under which messages list resources."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.model.pacemaker.pacemaker import Pacemaker


def ids_by_display_name(ids: Iterable[str], pacemaker: Pacemaker) -> dict[str, str]:
    """Maps the names to use in messages to ids. A complete group or a bundle replaces its members.

    For each name, only the first id is kept."""
    unique_ids = dict.fromkeys(ids)
    id_by_name: dict[str, str] = {}
    for id_ in unique_ids:
        resource = pacemaker.resources.get(id_)
        if resource is None:
            id_by_name.setdefault(id_, id_)
            continue
        name = id_
        for ancestor in resource.self_and_ancestors:
            is_whole_group = ancestor.kind == "group" and all(
                primitive.id in unique_ids for primitive in ancestor.primitives()
            )
            if is_whole_group or (ancestor.kind == "bundle" and ancestor.id in unique_ids):
                name = ancestor.id
        id_by_name.setdefault(name, id_)
    return id_by_name
