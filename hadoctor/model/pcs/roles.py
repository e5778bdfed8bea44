"""The names of roles as pcs stores them. They changed with Pacemaker 2.1."""

from __future__ import annotations

from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.syntax.pcs import Word

_NEW_ROLE_NAMES = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLD_ROLE_NAMES = {new: old for old, new in _NEW_ROLE_NAMES.items()}
ROLES = ("Started", "Stopped", *_NEW_ROLE_NAMES, *_OLD_ROLE_NAMES)


def stored_role(cib: Cib, word: Word) -> Word:
    """Returns a role as pcs writes it into the CIB, and records the use of an old role name."""
    name = word.text.capitalize()
    if name not in ROLES:
        return word
    if name in _NEW_ROLE_NAMES and not word.is_implied:
        new = _NEW_ROLE_NAMES[name].lower() if word.text.islower() else _NEW_ROLE_NAMES[name]
        value = word.value
        at = word.at._replace(start=value.start, end=value.end)
        cib.notices.old_forms.append(OldForm(at, f"the role '{word.text}'", "0.12", new, new))
    modern = cib.targets.pcs.since("0.11") and cib.targets.pacemaker.since("2.1")
    return word.with_text((_NEW_ROLE_NAMES if modern else _OLD_ROLE_NAMES).get(name, name))
