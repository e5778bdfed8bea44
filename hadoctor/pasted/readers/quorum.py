"""The state of quorum, as corosync-quorumtool, pcs and pvecm print it, and of the quorum device."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.qdevice import QdeviceState
from hadoctor.facts.node.quorum import QuorumState, Voters
from hadoctor.model.address import Name, parse
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.pasted.readers.daemon_down import complaints
from hadoctor.probe.corosync import read_qdevice, read_quorum, read_voters

_ROW = r"(?:0x[0-9a-f]{8}|\d{1,10})\s{1,40}\d{1,5}\s{1,40}(?:[AVMNWR,]{2,9}\s{1,40})?"
_FIRST = (
    r"\s{0,40}(?:(?:Quorum|Votequorum|Membership) information\s*$|Quorum provider:"
    r"|Quorate:\s{1,40}(?:Yes|No)|(?:Expected votes|Highest expected|Total votes):\s{1,40}\d"
    r"|Nodeid\s{1,40}Votes\s)"
)
_FURTHER = (
    r"\s{0,40}(?:-{5,40}\s*$|(?:Date|Nodes|Node ID|Ring ID|Quorum|Flags|Name|Config Version|Transport"
    rf"|Secure auth):|{_ROW}\S)"
)
_LOCAL = re.compile(rf"(?m)^ ?{_ROW}(\S+) \(local\)")


def _quorum(part: Part) -> Iterator[Answers]:
    yield from complaints(part)
    text = _plain(part.text)
    # The outputs of several nodes may follow each other.
    for one in re.split(r"(?m)^(?=Quorum information)", text):
        local = _LOCAL.search(one)
        name = local[1] if local and not part.node and isinstance(parse(local[1]), Name) else ""
        if state := read_quorum(_implied(one) + one):
            yield Answers(name, facts={QuorumState: state})
        elif voters := read_voters(one):
            yield Answers(name, facts={Voters: Voters(voters)})


def _plain(text: str) -> str:
    """With single blanks, and decimal IDs instead of those of pvecm."""
    text = "\n".join(" ".join(line.split()) for line in text.splitlines())
    text = re.sub(r"\b0x([0-9a-f]{8})\b", lambda found: str(int(found[1], 16)), text)
    return re.sub(r"(?m)^(?=Nodeid Votes )", "Membership information\n", text)


def _implied(text: str) -> str:
    """The lines that an excerpt has lost, if others tell. Those in the text overrule them."""
    provider = "Quorum provider: corosync_votequorum\n"
    if re.search(r"(?m)^Quorum: \d+ Activity blocked", text):
        return f"{provider}Quorate: No\n"
    if flags := re.search(r"(?m)^Flags:(.*)", text):
        return f"{provider}Quorate: {'Yes' if 'Quorate' in flags[1].split() else 'No'}\n"
    return provider if "Expected votes:" in text or "Quorum information" not in text else ""


def _device(part: Part) -> Iterator[Answers]:
    yield from complaints(part)
    state = read_qdevice(part.text)
    if state.state:
        yield Answers(facts={QdeviceState: state})


READERS = (
    Reader(
        "corosync-quorumtool",
        _FIRST,
        _FURTHER,
        _quorum,
        r"(?:\S{0,40}/)?corosync-quorumtool\b|pcs (?:quorum status|status quorum|status corosync)",
    ),
    Reader(
        "pvecm status",
        r"\s{0,40}(?:Cluster information\s*$|Config Version:|Secure auth:)",
        f"{_FIRST}|{_FURTHER}",
        _quorum,
        r"pvecm (?:s|n)",
    ),
    Reader(
        "corosync-qdevice-tool",
        r"\s{0,40}(?:Qdevice(?:-net)? information\s*$|QNetd host:)",
        r"\s{0,40}(?:-{5,40}\s*$|\d{1,5}\s{1,40}Node ID = |(?:Model|Node ID|(?:Sync )?HB interval"
        r"|(?:Configured|Membership|Quorum) node list|Heuristics(?: result)?|Ring ID|Quorate"
        r"|Expected votes|Last poll call|Cluster name|Connect timeout|VQ vote timer interval"
        r"|TLS(?: active)?|Algorithm|Tie-breaker|KAP Tie-breaker|Poll timer running|State"
        r"|Connected since|Echo reply received):)",
        _device,
        r"(?:\S{0,40}/)?corosync-qdevice-tool\b|pcs quorum device status",
    ),
)
