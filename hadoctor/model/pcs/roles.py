"""The names of roles, which changed with Pacemaker 2.1."""

from __future__ import annotations

from hadoctor.model.pcs.arguments import MADE_UP
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.syntax.pcs import Word

_NEW = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLD = {new: old for old, new in _NEW.items()}
ROLES = ("Started", "Stopped", *_NEW, *_OLD)


def stored_role(cib: Cib, word: Word) -> Word:
    """The role as pcs writes it into the CIB."""
    name = word.text.capitalize()
    if name not in ROLES:
        return word
    if name in _NEW and word.name_start != MADE_UP:
        new = _NEW[name].lower() if word.text.islower() else _NEW[name]
        value = word.value
        at = word.at._replace(start=value.start, end=value.end)
        cib.notices.old_forms.append(OldForm(at, f"the role '{word.text}'", "0.12", new, new))
    modern = cib.targets.pcs.since("0.11") and cib.targets.pacemaker.since("2.1")
    return word.with_text((_NEW if modern else _OLD).get(name, name))
