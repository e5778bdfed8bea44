"""# RES020 clone-settings

Settings of a clone contradict each other or have no effect.
"""

from collections.abc import Iterator

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource


def clones(pacemaker: Pacemaker) -> Iterator[Resource]:
    return (
        resource
        for resource in pacemaker.top_level_resources
        if resource.kind in ("clone", "master")
    )


def is_unique(clone: Resource) -> bool | None:
    """Returns the value of globally-unique, or None if it is not set.

    Returns True if a Pacemaker rule decides the value, so that RES030, which looks for clones that are not
    unique, does not report the clone."""
    setting = clone.meta("globally-unique")
    if setting is None:
        return True if clone.meta_depends_on_rule("globally-unique") else None
    return values.boolean(setting.value or "") is True
