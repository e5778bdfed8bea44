"""Configurations. These readers only find them; `pasted/excerpts.py` hands them to their notations."""

from __future__ import annotations

from hadoctor.inputs.language import CONF, CRM, PCS, PCS_CONFIG
from hadoctor.inputs.snapshot import HOSTS, SBD
from hadoctor.pasted.part import Answers, Part, Reader

SECTIONS = "totem|nodelist|quorum|logging|system|resources|nozzle|qb|uidgid|service|amf|aisexec"
STATEMENTS = (
    "node|primitive|rsc_template|group|clone|ms|master|bundle|location|colocation|order|rsc_ticket"
    "|property|rsc_defaults|op_defaults|fencing_topology|role|acl_target|tag|alert|xml"
)
CONFIGURE = r"crm conf\w{0,9} "
_SHOW = r"(?:cat|less|more|head|tail|vim?|nano|e?grep) .{0,200}"
_ID = r"[\w.:$=\"-]{1,200}"
_STATEMENT = (
    rf"(?:primitive|rsc_template) {_ID} +(?:[\w-]+:\S|@|[\w-]+ *(?:\\|$|params |op |meta ))"
    rf"|node (?:\d+: \S+|\$id=\S+ \S+)(?: \\)?$|node {_ID} \\$"
    rf"|(?:property|rsc_defaults|op_defaults) (?:{_ID}(?: *\\$|:$)|(?:\S+ )?[\w-]+=)"
    rf"|(?:colocation|order) {_ID} (?:[+-]?\w+: |inf )|location {_ID} \S+ (?:\\$|rule |role=|\S+: \S+$)"
    rf"|(?:group|clone|ms) (?:{_ID} ){{2,40}}\\$"
)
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


def _nothing(_part: Part) -> tuple[Answers, ...]:
    return ()


READERS = (
    Reader(
        CONF,
        rf"(?:{SECTIONS}|node|interface|device) ?\{{",
        r"[\w.]+ ?\{|\}|#|[a-z][a-z\d_.]*:(?: *\S+(?: \S+)?)?$",
        _nothing,
        rf"{_SHOW}corosync\.conf",
        CONF,
    ),
    Reader(
        "crm configuration",
        _STATEMENT,
        rf"(?:{STATEMENTS})(?: \S+){{1,40}}(?<![.?,])$|(?:params|op|meta|attributes|utilization|rule) "
        r"|[\w.$-]+=|.*\\$",
        _nothing,
        r"crm conf\w* show(?! xml)",
        CRM,
    ),
    Reader(
        "pcs config",
        _PCS_CONFIG,
        _PCS_FURTHER,
        _nothing,
        r"pcs (?:config|(?:resource|stonith) (?:config|show \S)|constraint|property)",
        PCS_CONFIG,
    ),
    Reader(
        "crm commands", rf"{CONFIGURE}(?:{STATEMENTS}) ", r"(?!)", _nothing, "", CRM, typed=True
    ),
    Reader("pcs commands", _PCS, r"(?!)", _nothing, notation=PCS, typed=True),
    Reader(
        "SBD settings", r"SBD_[A-Z_]+=", "#", _nothing, rf"{_SHOW}(?:sysconfig|default)/sbd", SBD
    ),
    Reader(
        HOSTS,
        r"127\.0\.[01]\.1\s+[A-Za-z][\w.-]*(?:\s+[\w.-]+){0,9}$",
        r"#|(?:[\d.]{7,15}|[\da-f]{0,4}:[\da-f:]{2,40})\s+[A-Za-z]",
        _nothing,
        rf"{_SHOW}/etc/hosts$",
        HOSTS,
    ),
)
