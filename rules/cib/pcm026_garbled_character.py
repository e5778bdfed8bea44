"""# PCM026 garbled-character

The crm shell garbles a character of a value.

## Why

The shell stores each non-ASCII character as the text of its number: `müller` becomes `m&#252;ller`. The agent
gets that text, so a fence device cannot log in. A tab becomes spaces. `crm configure show` and the CIB then
contain the garbled text.

## When to ignore it

If nothing reads the value.

## Bad

```crm
primitive fence stonith:fence_ipmilan params ip=10.0.0.9 username=müller
```

## Good

The statement `xml` keeps every character, and so do `pcs` and `cibadmin`:

```crm
xml <primitive id="fence" class="stonith" type="fence_ipmilan"> \\
  <instance_attributes id="fence-params"> \\
    <nvpair id="fence-ip" name="ip" value="10.0.0.9"/> \\
    <nvpair id="fence-username" name="username" value="müller"/> \\
  </instance_attributes> \\
</primitive>
```

## Sources
crmsh 4.4.0, 4.6, 5.0 and 5.1 (rc2): what each stores
"""

import re

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import is_words_in_brackets
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

SKIPPED_ATTRIBUTES = ("id", "description")
"""Attributes in which the crm shell rejects special characters, or that no program reads."""
CHARACTER_REFERENCE = re.compile(r"&#(\d{3,7});")
"""Matches an XML character reference such as `&#228;`."""
CONTROL_CHARACTERS = {"\t": ("a tab", "spaces"), "\x7f": ("the control character DEL", "'\\177'")}
"""For each character that the crm shell changes: its name, and what the shell stores instead."""


# The rule names itself in `covers`, so that the text report shows one finding for a file and only lists the
# others under it.
@rule("PCM026", severity=Severity.WARNING, covers=("PCM026",), depends_only_on=Reach.STATEMENT)
def garbled_character(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    if not _may_be_garbled(file.source.data):
        return
    for element in pacemaker.elements:
        for name, value in element.attributes.items():
            if value.is_in_text and name not in SKIPPED_ATTRIBUTES:
                at = Span(element.source, value.start, value.end)
                message = _describe_garbling(at.text, value.text, file.notation)
                if message and not is_words_in_brackets(value.text):
                    # The message does not show the value, which can be a password.
                    yield Finding(
                        message, at=at, why="the program that reads it gets a wrong value"
                    )


def _may_be_garbled(data: bytes) -> bool:
    """Returns whether the file may contain an affected character. This quick test rules out most files."""
    return (
        not data.isascii()
        or any(text in data for text in (b"&#", b"&amp;#", b"\x7f"))
        or (b"\t" in data and re.search(rb'"[^"\n]*\t[^"\n]*"', data) is not None)
    )


def _describe_garbling(written: str, stored: str, notation: str) -> str:
    """Returns a message that says how the value is garbled, or an empty string if it is intact."""
    reference = CHARACTER_REFERENCE.search(stored)
    # The number is a Unicode code point outside ASCII.
    if reference and 127 < int(reference[1]) <= 0x10FFFF:
        character = chr(int(reference[1]))
        if notation == "crm" and character in written:
            return f"the crm shell stores '{character}' as '{reference[0]}'"
        return f"the value contains '{reference[0]}', probably a garbled '{character}'"
    if notation == "crm":
        for character, (name, text) in CONTROL_CHARACTERS.items():
            if character in written and character not in stored:
                return f"the crm shell stores {name} as {text}"
    return ""
