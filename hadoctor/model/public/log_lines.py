"""Withholds the values that a line of a log sets: in a command of the cluster's tools, in a change of the
CIB, or in a change of a node attribute.

Such a line names the parameter, so it gets the same stars as the configuration would."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.model.public.cib_xml import xml_parts
from hadoctor.model.public.commands import argument_parts
from hadoctor.model.public.parameters import attribute_parts, has_public_value, value_parts
from hadoctor.model.public.parts import Part, with_stars, withheld

_SHELL_COMMAND = rb"(?<![\w.-])(?:pcs|crm) (?=[^\n]*=|[^\n]* (?:set|to) )([^\n]*)"
_COMMAND_START = rb"(?:COMMAND=|CMD ?\(|Running:? |Executing:? |\A)(?:\S*/)?\Z| -c ['\"]?\Z"
"""Matches what precedes a command. Anywhere else, `pcs` and `crm` are words of a message."""
_TOOL_COMMAND = rb"(?<![\w.-])(crm_resource|crm_attribute|attrd_updater) +-[^\n]*"
_NAME_OPTION = rb" (?:-[pn] ?|--(?:set-p|name|attr-n)[a-z-]*[= ])[\"']?([^\s\"']+)"
_VALUE_OPTION = (
    rb" (?:-[vUB] ?|--(?:parameter-v|update|attr-v)[a-z-]*[= ])"
    rb"('[^'\n]*'|\"[^\"\n]*\"|\S+(?: (?!-)\S+)*)"
)
_CHANGED_ELEMENT = rb"/(?P<tag>[\w-]+)\[@id='(?P<id>[^'\n]*)'\]: +(?P<changes>@[^\n]*)"
_CHANGED_ATTRIBUTE = rb"@([\w-]+)=(.*?)(?=, @[\w-]+=|\Z)"
_NODE_ATTRIBUTE = (
    rb"Setting ([^\s\[]+)\[[^\]\s]+\](?: in \w+)?: (?:\(unset\)|(.*?)) -> (?:\(unset\)|(.*?))"
    rb"(?= \| | from \S+|\Z)"
)
_ABORTING_CHANGE = (
    rb"aborted by \S+ doing \w+ ([^\s=]+)=(.*?)(?=: (Transient|Configuration|Non-status) |\Z)"
)
_SIGNS_OF_SETTINGS = ("COMMAND=", "@value=", "<nvpair ", " doing ", "Setting ")
_UNUSUAL_WORD = r"(?![/-])(?=.*[A-Za-z])(?=.*\d|.*[a-z][A-Z]).{8,300}"
"""Matches a long word that mixes letters with digits or capitals, and is neither a path nor an option."""
_NAME_IN_LOG = r"operation for (\S+) on ([\w.-]+)|\d:\d\d:\d\d\S* (\S+)|@(?:id|uname)='([^']+)"
"""Matches the name of a resource or node."""
_MAX_SETTING_LINES = 5000
_MAX_VALUES = 200


def withheld_line(line: str) -> str:
    """Returns a log line or a command with stars for the values that are not known to be public."""
    data = line.encode("utf-8", "replace")
    shown = with_stars(data, _line_parts(data))
    return line if shown == data else shown.decode("utf-8", "replace")


def logged_values(logs: Sequence[str]) -> list[bytes]:
    """Returns the withheld values that lines of the logs set. Other lines may repeat them, such as the error
    of an agent.

    They are masked before the logs are analysed, so ordinary words, numbers and names are left out."""
    if not (values := {value for log in logs for value in _unusual_values(log)}):
        return []
    names = {name for log in logs for match in re.findall(_NAME_IN_LOG, log) for name in match}
    # The ID of a resource may begin with the value, which would then be masked within it.
    all_names = " ".join(names)
    return [value.encode() for value in sorted(values)[:_MAX_VALUES] if value not in all_names]


def _unusual_values(log: str) -> Iterator[str]:
    if not any(sign in log for sign in _SIGNS_OF_SETTINGS):
        return
    lines = (line for line in log.split("\n") if any(sign in line for sign in _SIGNS_OF_SETTINGS))
    # Pacemaker repeats its own attributes thousands of times, after other times and line numbers.
    messages = dict.fromkeys(re.sub(r"^.{0,60}?\d:\d\d:\d\d\S*", "", line) for line in lines)
    for message in list(messages)[-_MAX_SETTING_LINES:]:
        data = message.encode("utf-8", "replace")
        for part in (part for part in _line_parts(data) if not part.is_public):
            words = re.split(r"[\s\"'=,]", data[part.start : part.end].decode("utf-8", "replace"))
            yield from (word for word in words if re.fullmatch(_UNUSUAL_WORD, word))


def _line_parts(data: bytes) -> list[Part]:
    return [*_command_parts(data), *_cib_change_parts(data), *_attribute_change_parts(data)]


def _command_parts(data: bytes) -> Iterator[Part]:
    for command in re.finditer(_SHELL_COMMAND, data):
        if re.search(_COMMAND_START, data[: command.start()]):
            yield from argument_parts(data, [command.span(1)])
    for command in re.finditer(_TOOL_COMMAND, data):
        named = re.compile(_NAME_OPTION).search(data, *command.span())
        name = named[1].decode("latin-1") if named else ""
        parts = value_parts if command[1] == b"crm_resource" else attribute_parts
        for value in re.compile(_VALUE_OPTION).finditer(data, *command.span()):
            if name:
                yield from parts(data, name, *value.span(1))


def _cib_change_parts(data: bytes) -> Iterator[Part]:
    if re.search(rb"<(?:nvpair|recipient|expression) | description=\"", data):
        yield from xml_parts(data)
    for element in re.finditer(_CHANGED_ELEMENT, data):
        changes = list(re.compile(_CHANGED_ATTRIBUTE).finditer(data, *element.span("changes")))
        names = [change[2] for change in changes if change[1] == b"name"]
        name = names[0].decode("latin-1") if names else _name_in_id(element["id"].decode("latin-1"))
        is_of_node = re.search(rb"/cib/(?:status|configuration/nodes)/", data)
        for change in changes:
            if change[1] == b"value" and element["tag"] == b"nvpair":
                yield from (attribute_parts if is_of_node else value_parts)(
                    data, name, *change.span(2)
                )
            elif change[1] in (b"value", b"description", b"options", b"run-command"):
                yield from withheld(data, *change.span(2))


def _name_in_id(nvpair_id: str) -> str:
    """Returns the name of a parameter, which tools append to the ID of its set."""
    name = re.split(r"attributes-(?:\d+-)?|options-|^(?:nodes|status)-[^-]+-", nvpair_id)[-1]
    if name != nvpair_id:
        return name
    # The set has an ID of the user's choice.
    endings = (nvpair_id[hyphen.end() :] for hyphen in re.finditer("-", nvpair_id[:200]))
    return next(filter(has_public_value, endings), nvpair_id)


def _attribute_change_parts(data: bytes) -> Iterator[Part]:
    for change in re.finditer(_NODE_ATTRIBUTE, data):
        for group in (2, 3):
            if change[group]:
                yield from attribute_parts(data, change[1].decode("latin-1"), *change.span(group))
    for change in re.finditer(_ABORTING_CHANGE, data):
        parts = attribute_parts if change[3] == b"Transient" else value_parts
        yield from parts(data, change[1].decode("latin-1"), *change.span(2))
