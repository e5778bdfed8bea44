"""Finds the passwords in the configurations next to logs, and masks them in the log lines."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.compression import MIB
from hadoctor.collect.inputs.notations import begins_like_saved_facts
from hadoctor.collect.inputs.snapshot_secrets import configuration_masks
from hadoctor.facts.logs.scan import Scan
from hadoctor.util.masks import Masks

_XML_LINE = re.compile(rb"\n[ \t]*(<[^<>]*>[^\n]*)")
_SHELL_CONFIGURATION = re.compile(rb"primitive |Attributes:|pcs [^\n]{0,80}(?:create|update) ")
"""A sign of resource parameters in the notation of crmsh or pcs."""
MAX_CONFIGURATION_SIZE = 64 * MIB


def texts_of(scans: Iterable[Scan]) -> list[str]:
    return [scan.text.decode("utf-8", "replace") for scan in scans]


def masked_scan(scan: Scan, masks: Masks) -> Scan:
    """Returns a scan without the known passwords, before any of its lines is shortened or split up."""
    if not masks.in_messages:
        return scan
    # The line number and the mark stay, as a password may be a number.
    text = re.sub(
        r"(?m)^(\d+.)(.*)",
        lambda line: line[1] + masks.passwords(line[2]),
        scan.text.decode("utf-8", "replace"),
    )
    return scan._replace(text=text.encode())


def is_saved_facts(head: bytes) -> bool:
    return b'"hadoctor-facts' in head[:200] or begins_like_saved_facts(head)


def _may_have_shell_text(chunk: bytes) -> bool:
    """Returns whether a chunk may have crm or pcs text. A file that is one CIB and nothing else has none."""
    text = chunk.strip()
    is_one_cib = text.startswith(b"<cib ") and text.partition(b"</cib>")[1:] == (b"</cib>", b"")
    return not is_one_cib and bool(_SHELL_CONFIGURATION.search(chunk))


class NearbyConfigurations:
    """The configurations next to the logs, or pasted among them. An agent may have logged their passwords."""

    def __init__(self) -> None:
        self._xml_lines: dict[bytes, None] = {}
        """The distinct lines of all CIBs, in order. The copies of a CIB share nearly all of them."""
        self._shell_texts: set[bytes] = set()
        self._size = 0

    def collecting(self, content: Iterable[bytes]) -> Iterator[bytes]:
        """Yields the chunks of a file, and keeps the configurations in them."""
        last_line, is_saved = b"\n", False
        for number, chunk in enumerate(content):
            is_saved = is_saved if number else is_saved_facts(chunk)
            if b"<nvpair" in chunk or b"<nvpair" in last_line:
                self._add_xml(last_line + chunk)
            # Telling crm and pcs text from a log is too slow for the whole of a large file. Saved facts
            # are JSON, in which no line is such text.
            if number < 2 and not is_saved and _may_have_shell_text(chunk):
                self._add_shell_text(chunk)
            end = chunk.rfind(b"\n")
            last_line = chunk[end:] if end >= 0 else b"\n<>" + (last_line + chunk)[-4096:]
            yield chunk

    def _add_xml(self, data: bytes) -> None:
        for line in _XML_LINE.findall(data):
            if line not in self._xml_lines and self._size < MAX_CONFIGURATION_SIZE:
                self._xml_lines[line] = None
                self._size += len(line)

    def _add_shell_text(self, data: bytes) -> None:
        # The log lines are left out first, as splitting them into parts is slow.
        lines = (line for line in data.split(b"\n") if not re.match(rb".{0,40}\d:\d\d:\d\d", line))
        text = b"\n".join(lines)
        if self._size < MAX_CONFIGURATION_SIZE:
            from hadoctor.collect.pasted.lines import plain_lines
            from hadoctor.collect.pasted.split import split

            self._size += len(text)
            self._shell_texts.update(
                part.text.encode(errors="replace")
                for reader, part in split(plain_lines(text))
                if reader.config_notation
            )

    def masks(self, scans: Iterable[Scan]) -> Masks:
        return configuration_masks(self.texts(), texts_of(scans))

    def texts(self) -> list[bytes]:
        return [b"\n".join(self._xml_lines), *self._shell_texts]
