"""Knows the levels of the crm shell, such as `node`, and how the shell looks up a word in a level."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Source
from hadoctor.spelling import suggest

_EVERYWHERE = "back bye cd end exit help ls quit up".split()
_TOP_LEVEL = (
    "cib cibstatus cluster configure corosync history maintenance node options ra report resource"
    " sbd script site status verify"
).split()
_COMMANDS_BY_LEVEL = {
    "cluster": (
        "copy crash_test delete diff disable enable geo-init geo-init-arbitrator geo-join geo_init"
        " geo_init_arbitrator geo_join health init join remove rename restart run start status stop"
        " wait_for_startup"
    ).split(),
    "node": (
        "attribute clearstate delete fence list maintenance online ready server show standby"
        " status-attr utilization"
    ).split(),
    "resource": (
        "ban cleanup clear constraints demote failcount list locate maintenance manage meta migrate"
        " move operations param promote refresh reprobe restart scores secret show start status stop"
        " trace unban unmanage unmigrate unmove untrace utilization"
    ).split(),
}
"""The commands of crmsh 4.4 and 5. Other releases may have more, so only a misspelling is reported."""
_CONFIGURE_IN_5 = (
    *_EVERYWHERE,
    *"acl_target alert assist bundle cib cibstatus clone collocation colocation commit".split(),
    *"default-timeouts default_timeouts delete edit erase fencing_topology filter get-property".split(),
    *"get_property graph group history load location modgroup monitor node op_defaults order".split(),
    *"primitive property ptest ra refresh rename resource rm role rsc_defaults rsc_template".split(),
    *"rsc_ticket rsctest save schema set show simulate tag template upgrade user validate-all".split(),
    *"validate_all verify xml".split(),
)
CONFIGURE_COMMANDS = (*_CONFIGURE_IN_5, "master", "ms")
"""The commands of the level `configure` in crmsh 4.4. An alias counts as a command of its own."""
_WORD = r"[A-Za-z][\w-]{0,40}(?!\S)"
_COMMAND_LINE = (
    r"(?m)^[ \t]*crm(?:[ \t]+(?:-[Fwdn]+|--force|--wait))*"
    rf"[ \t]+(?P<level>{_WORD})(?:[ \t]+(?P<command>{_WORD}))?"
)


def _full_words(word: str, known: Collection[str]) -> list[str]:
    """Returns the known words that the shell may take a typed word for. It accepts the word if there is
    exactly one."""
    word = word.lower()
    if word in known:
        return [word]
    longer = [name for name in known if name.startswith(word)]
    return longer if len(longer) == 1 else [name for name in known if _lacks_letters(word, name)]


def configure_command(word: str) -> str:
    """Returns the command that crmsh 4.4 or 5 runs for a word in `configure`; empty if both reject it."""
    matches = (_full_words(word, known) for known in (CONFIGURE_COMMANDS, _CONFIGURE_IN_5))
    return next((names[0] for names in matches if len(names) == 1), "")


def _lacks_letters(word: str, full: str) -> bool:
    """Returns whether a word is `full` with some letters after the first left out, as `primtive` is."""
    letters = iter(full)
    return word[:1].lower() == full[:1] and all(letter in letters for letter in word.lower())


def _is_read_as_configure(word: str) -> bool:
    return word.lower() == "cfg" or "configure".startswith(word.lower())


def misspelt_commands(source: Source) -> Iterator[ConfigRefusal]:
    """Yields an error for each command line that misspells a level, or a command outside `configure`."""
    # `unwrap` has blanked out these lines in `source.text`.
    for line in re.finditer(_COMMAND_LINE, source.data.decode("latin-1")):
        group, known = "level", _TOP_LEVEL
        levels = _full_words(line["level"], known)
        if line["command"] and len(levels) == 1 and levels[0] in _COMMANDS_BY_LEVEL:
            group, known = "command", _COMMANDS_BY_LEVEL[levels[0]]
        word = line[group]
        is_accepted = len(_full_words(word, (*known, *_EVERYWHERE))) == 1
        # A line such as `crm confgure primitvie` is not read as a statement.
        if line["command"] and levels == ["configure"] and not _is_read_as_configure(word):
            group, known = "command", list(CONFIGURE_COMMANDS)
            word = line[group]
            is_accepted = bool(configure_command(word))
        if not is_accepted and (meant := suggest(word, known)):
            message = f"unknown word '{word}' in a crm command"
            at = source.span(*line.span(group))
            yield ConfigRefusal(RefusalStage.SYNTAX, message, at, suggestion=meant)
