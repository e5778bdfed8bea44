"""Lists the fields of saved facts, repair journals and rollout records, as their JSON names them.

Run it in the checkout of a release:

PYTHONPATH=CHECKOUT_OF_A_RELEASE python -P tests/stored_fields.py > fixtures/released/COMMIT/stored-fields.txt
"""

import typing
from enum import Enum

from hadoctor.collect.inputs.saved_facts import saved_kinds
from hadoctor.facts import Unknown
from hadoctor.facts.stored_names import stored_name
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.journal import JournalEntry

COMPUTED = {"DataCopy", "Difference", "Flapping", "OnPath", "Replication", "PacketPath"}
"""These kinds are computed from saved facts, and are not saved themselves."""


def _paths(kind, path, skipped):
    if isinstance(kind, type) and issubclass(kind, Enum):
        yield from (f"{path}={member.value}" for member in kind)
    elif hasattr(kind, "_fields") and kind not in skipped:
        for field, hint in typing.get_type_hints(kind).items():
            inner = f"{path}.{stored_name(kind, field)}"
            yield inner
            yield from _paths(hint, inner, {*skipped, kind})
    else:
        for part in typing.get_args(kind):
            yield from _paths(part, path, skipped)


def stored_fields():
    """A saved kind has its own lines, so they are not repeated where it is part of another."""
    roots = (*saved_kinds(), JournalEntry, RolloutRun)
    return {
        path
        for kind in roots
        if kind.__name__ not in COMPUTED
        for path in _paths(kind, kind.__name__, {Unknown, *roots} - {kind})
    }


if __name__ == "__main__":
    print("\n".join(sorted(stored_fields())))
