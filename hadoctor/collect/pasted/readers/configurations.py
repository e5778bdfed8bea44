"""Finds pasted configurations. `collect/pasted/paste.py` passes each to the parser for its notation; a CIB
is also passed on as the output of cibadmin, as it may have a status.

The pattern `(?!)` matches nothing, so such a part has no further lines."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.inputs.notations import CONF, CRM, PCS, PCS_CONFIG
from hadoctor.collect.inputs.snapshot import HOSTS, SBD
from hadoctor.collect.pasted.grammars import COROSYNC_GRAMMAR, CRM_GRAMMAR
from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.model.crm.session import KEYWORDS


def _read_cib(part: PastedPart) -> Iterator[PastedNodeData]:
    start, end = part.text.find("<cib"), part.text.rfind("</cib>")
    if 0 <= start < end:
        date = re.search(r' execution-date="(\d{1,10})"', part.text)
        text = f"{part.text[start:end]}</cib>\n"
        yield PastedNodeData(
            collected_at=float(date[1]) if date else 0.0, outputs={"cibadmin --query": text}
        )


CIB_READERS = (
    Reader(
        "a CIB",
        first_line_pattern=r"(?:<\?xml [^>]{0,80}>)?<cib[ >]",
        later_line_pattern=r"""\s{0,80}(?:<|[\w-]{1,40}=["'])""",
        read=_read_cib,
        command_pattern=r"cibadmin (?:-Q|--query)|pcs cluster cib$|crm configure show xml",
    ),
)


CONFIGURE = r"crm conf\w{0,9} "
_SHOW_FILE = r"(?:cat|less|more|head|tail|vim?|nano|e?grep) .{0,200}"
_PCS_CONFIG = (
    r"(?:Corosync|Pacemaker) Nodes:$|Cluster Name: \S*$|Resource: \S+ +\(class="
    r"|(?:Group|Clone|Master|Bundle): \S+$|Stonith Devices:$"
    r"|(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:$"
    r"|Cluster Properties:|(?:Resources|Operations) Defaults:$"
)
_PCS_FURTHER = (
    r"\s+\S|(?:Resources|Fencing Levels|Alerts|Tags|Quorum|Attributes|Operations|Meta Att\w+):"
    r"|[\w.-]+=|(?:start|stop|monitor|promote|demote|notify|reload|migrate_\w+):? "
)
_PCS = (
    r"pcs(?: -f \S+)? (?:(?:resource|stonith) (?:create|clone|promotable|master|group add) "
    r"|property set |constraint (?:order|colocation|location) \S+ \S+ \S)"
)


def _read_nothing(_part: PastedPart) -> tuple[PastedNodeData, ...]:
    return ()


CONFIGURATION_READERS = (
    Reader(
        CONF,
        first_line_pattern=r"(?!)",
        later_line_pattern=r"(?!)",
        read=_read_nothing,
        command_pattern=rf"{_SHOW_FILE}corosync\.conf|pcs cluster corosync",
        config_notation=CONF,
        grammar=COROSYNC_GRAMMAR,
    ),
    Reader(
        "crm configuration",
        first_line_pattern=r"(?!)",
        later_line_pattern=r"(?!)",
        read=_read_nothing,
        command_pattern=r"crm conf\w* show(?! xml)",
        config_notation=CRM,
        grammar=CRM_GRAMMAR,
    ),
    Reader(
        "pcs config",
        first_line_pattern=_PCS_CONFIG,
        later_line_pattern=_PCS_FURTHER,
        read=_read_nothing,
        command_pattern=r"pcs (?:config|(?:resource|stonith) (?:config|show \S)|constraint|property)",
        config_notation=PCS_CONFIG,
    ),
    Reader(
        "crm commands",
        first_line_pattern=rf"{CONFIGURE}(?:{'|'.join(sorted(KEYWORDS))}) ",
        later_line_pattern=r"(?!)",
        read=_read_nothing,
        command_pattern="",
        config_notation=CRM,
        is_command=True,
    ),
    Reader(
        "pcs commands",
        first_line_pattern=_PCS,
        later_line_pattern=r"(?!)",
        read=_read_nothing,
        config_notation=PCS,
        is_command=True,
    ),
    Reader(
        "SBD settings",
        first_line_pattern=r"SBD_[A-Z_]+=",
        later_line_pattern="#",
        read=_read_nothing,
        command_pattern=rf"{_SHOW_FILE}(?:sysconfig|default)/sbd",
        config_notation=SBD,
    ),
    Reader(
        HOSTS,
        first_line_pattern=r"127\.0\.[01]\.1\s+[A-Za-z][\w.-]*(?:\s+[\w.-]+){0,9}$",
        later_line_pattern=r"#|(?:[\d.]{7,15}|[\da-f]{0,4}:[\da-f:]{2,40})\s+[A-Za-z]",
        read=_read_nothing,
        command_pattern=rf"{_SHOW_FILE}/etc/hosts$",
        config_notation=HOSTS,
    ),
)
