"""# CLU006 sbd-differs

SBD has different settings on the nodes.
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.peers import Peer, Peers
from hadoctor.model.distributions import DEBIAN
from hadoctor.source import Span


def disks_by_node(peers: Peers) -> dict[Peer, frozenset[str]]:
    """Returns the names of the disks on each node whose settings are known."""
    configured = {peer: frozenset(file.sbd.devices) for peer, file in peers.with_fact(SbdFile)}
    # Without a file there are no disks; a file that was not readable may name some.
    return configured | {
        member: frozenset() for member in peers.members if not member.facts.applies_to(SbdFile)
    }


def setting_span(peer: Peer, file: SbdFile | None, name: str) -> Span:
    """Returns where a node sets an SBD variable. If it does not, the span is the start of the file, or says
    that there is no file."""
    if file is None:
        identity = peer.facts.get(Identity)
        distribution = identity.distribution if isinstance(identity, Identity) else None
        return peer.evidence(
            f"{(distribution or DEBIAN).settings_folder}/sbd", "there is no such file"
        )
    written = file.sbd.get(name)
    return written.at if written is not None else file.sbd.source.span(0, 0)
