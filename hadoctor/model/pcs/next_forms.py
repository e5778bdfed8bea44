"""Finds the forms of commands that the main branch of pcs, the future 1.0, no longer accepts.

The handlers of the commands still apply them, so that the rest of a script can be checked."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.model.pcs.arguments import span_of_words
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.source import Span
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

NEXT_PCS = "1.0"
_DROPPED_VALUES = {
    "transport": (("udp", "udpu"), "transport knet"),
    "knet_transport": (("sctp",), "transport=udp"),
    "crypto_cipher": (("none", ""), "cipher=aes256"),
    "crypto_hash": (("none", ""), "hash=sha256"),
}
"""The values that pcs no longer writes to corosync.conf, by their key there, each with the new form."""


def record(cib: Cib, at: Span, what: str, new_form: str, replacement: str = "") -> None:
    cib.notices.old_forms.append(OldForm(at, what, NEXT_PCS, new_form, replacement))


def record_group_option(cib: Cib, invocation: Invocation) -> None:
    """Records `--group` in `resource create`. The keyword that replaces it must end the command."""
    option = invocation.options.get("--group")
    if option is None or option.value is None:
        return
    has_position = not invocation.options.keys().isdisjoint(("--before", "--after"))
    is_last = not has_position and invocation.words[-1].at.start < option.at.start
    new_form = "... group GROUP [before|after RESOURCE]"
    replacement = f"group {option.value.at.text}" if is_last else ""
    record(cib, option.at, "the option --group", new_form, replacement)


def record_clone_settings(cib: Cib, words: Sequence[Word]) -> None:
    """Records the settings of a clone that lack the keyword `meta`, and operations after them. `words` follow
    the keyword `clone`, or the resource in `resource clone`."""
    keywords = [word for word in words if word.text in ("meta", "op")]
    first = next((pair for word in words if (pair := word.pair())), None)
    if first and not (keywords and keywords[0].at.start < first.at.start):
        # A later `meta` may be meant for the resource inside the clone.
        replacement = "" if keywords else f"meta {first.name.at.text}"
        what = "the settings of a clone without 'meta'"
        record(cib, first.name.at, what, "meta NAME=VALUE...", replacement)
    for keyword in keywords:
        if keyword.text == "op":
            record(cib, keyword.at, "an operation after 'clone'", "op ... clone")


def record_score(cib: Cib, score: Word | str) -> None:
    """Records a score that is an argument of its own. A plain string is the default, which nobody wrote."""
    if isinstance(score, Word):
        record(cib, score.at, "a score without 'score='", "score=SCORE", f"score={score.at.text}")


def record_split_rule(cib: Cib, words: Sequence[Word]) -> None:
    if len(words) > 1:
        at = span_of_words(words[0], words)
        record(cib, at, "a rule in several arguments", 'rule ... "EXPRESSION"')


def record_dropped_values(cib: Cib, settings: Iterable[PcsPair], prefix: str = "") -> None:
    """Records the transports and the unencrypted traffic that pcs no longer sets up. `prefix` turns the
    names of the settings into keys of corosync.conf."""
    for name, value, at in settings:
        dropped, new_form = _DROPPED_VALUES.get(prefix + name.text, ((), ""))
        if value.text in dropped:
            record(cib, at, f"the {name.text} '{value.text}'", new_form)
