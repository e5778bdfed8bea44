"""# CLU002 authkey-differs

The nodes of a cluster have different corosync keys.

## Why

A node with another key cannot read the messages of the other nodes, and they cannot read its messages.
corosync runs on each of them, but every side forms its own ring (`Digest does not match`, `Received message
has invalid digest... ignoring`). With fencing the sides then fence each other; without fencing they start the
same services twice.

Running daemons keep the key that they have read. So a replaced key takes effect at the next start or reload,
and splits the cluster then. Only hashes are compared: the saved facts do not contain the key itself.

## When to ignore it

Never. Without `crypto_cipher` and `crypto_hash` the key is not used, but only until someone turns encryption
on.

## Bad

```corosync n1-n2
totem {
    version: 2
    cluster_name: shop
    crypto_cipher: aes256
    crypto_hash: sha256
}
```
```peers
{
  "n1": {"Authkey": {"file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root",
                              "group": "root", "size": 256, "digest": "665779db09ae1d4c"}}},
  "n2": {"Authkey": {"file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root",
                              "group": "root", "size": 256, "digest": "02b1f44aa1d0c9e7"}}}
}
```

## Good

```corosync n1-n2
totem {
    version: 2
    cluster_name: shop
    crypto_cipher: aes256
    crypto_hash: sha256
}
```
```peers
{
  "n1": {"Authkey": {"file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root",
                              "group": "root", "size": 256, "digest": "665779db09ae1d4c"}}},
  "n2": {"Authkey": {"file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root",
                              "group": "root", "size": 256, "digest": "665779db09ae1d4c"}}}
}
```

## Sources

* corosync-keygen(8): the same key has to be on all nodes
* corosync.conf(5): keyfile, crypto_cipher, crypto_hash
* two daemons with different keys
"""

import time

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.file_versions import group_by_key
from hadoctor.facts.node.files import AUTHKEY, Authkey
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span

from ._paths import list_names
from ._sides import (
    ValueGroup,
    group_by_value,
    group_locations,
    is_tied,
    minority_nodes,
    node_things,
)

FIX = guided(
    "stop corosync on the nodes with the wrong authkey, and copy the authkey from a working node to them"
)


@rule(
    "CLU002",
    severity=Severity.ERROR,
    causes=Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT,
    clues=Condition.BAD_AUTHKEY,
)
def authkey_differs(peers: Peers) -> Findings:
    for peer in peers.members:
        inline = peer.corosync.entry("totem.key")
        if inline is not None:
            yield Unchecked(
                "the key is in corosync.conf, and saved facts do not contain it", inline.span
            )
            return
    encrypted = any(peer.corosync.crypto.is_enabled for peer in peers.members)
    peers = Peers((*peers.members, *peers.unparsed))
    keys = [(peer, key.file) for peer, key in peers.with_fact(Authkey)]
    comparable = all(file.digest for _, file in keys)
    versions = group_by_key(
        {peer: file if comparable else file._replace(digest=None) for peer, file in keys}
    )
    groups = group_by_value((peer, version) for version in versions for peer in version)
    if groups:
        at, notes = group_locations(groups, _key_evidence)
        yield Finding(
            _format_message(groups),
            at,
            notes,
            why="nodes with different keys cannot communicate, so each side forms its own ring"
            if encrypted
            else "turning encryption on would split the cluster",
            severity=None if encrypted else Severity.WARNING,
            fix=FIX,
            about=minority_nodes(groups),
        )
    elif not comparable and len(keys) > 1:
        yield Unchecked(
            "a key cannot be compared: it is too short for a hash, or was not readable",
            _key_evidence(keys[0][0]),
        )
    for peer in peers.members:
        fact = peer.get(Authkey)
        if isinstance(fact, Unknown) and keys and fact.kind is Missing.NO_FILE:
            yield Finding(
                f"{peer.name} has no corosync key, unlike {', '.join(holder.name for holder, _ in keys)}",
                peer.evidence(peer.corosync.text("totem.keyfile") or AUTHKEY, "does not exist"),
                why="corosync will not start on that node"
                if encrypted
                else "turning encryption on would cut that node off",
                severity=None if encrypted else Severity.WARNING,
                fix=FIX,
                about=node_things((peer,)),
            )
        elif isinstance(fact, Unknown):
            yield Unchecked(f"{peer.name}: {fact.why}", peer.evidence("authkey", fact.why))


def _format_message(groups: tuple[ValueGroup, ...]) -> str:
    if is_tied(groups):
        others = "".join(f", {group.names} another" for group in groups[1:])
        verb = "have" if len(groups[0].peers) > 1 else "has"
        return f"the nodes have different corosync keys: {groups[0].names} {verb} one{others}"
    minority = list_names(peer for group in groups[1:] for peer in group.peers)
    return f"the authkey on {minority} differs from the one on {list_names(groups[0].peers)}"


def _key_evidence(peer: Peer) -> Span:
    key = peer.get(Authkey)
    assert not isinstance(key, Unknown)
    if not key.modified:
        return peer.evidence(key.file.path, key.file.ls_line)
    written = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(key.modified))
    return peer.evidence(key.file.path, f"{key.file.size} bytes, written {written}")
