"""# CLU013 cib-diverged

Two nodes have different CIBs with the same version number.

## Why

Every change of the configuration increases `epoch`, and all nodes store the result. If one number belongs to
two configurations, the nodes were changed separately: in the two halves of a split cluster, or by editing the
file. When the nodes meet, one CIB replaces the other, and the changes in the other are silently lost.

A smaller number on one node is normal: that node was stopped earlier and is updated when it joins.

## When to ignore it

If the files of one node are old.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib admin_epoch='0' epoch='7' num_updates='3'><configuration><crm_config/><nodes/><resources><primitive id='a' class='ocf' provider='pacemaker' type='Dummy'/></resources><constraints/></configuration></cib>"},
  "n2": {"cib.xml": "<cib admin_epoch='0' epoch='7' num_updates='0'><configuration><crm_config/><nodes/><resources><primitive id='b' class='ocf' provider='pacemaker' type='Dummy'/></resources><constraints/></configuration></cib>"}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib admin_epoch='0' epoch='8' num_updates='3'><configuration><crm_config/><nodes/><resources><primitive id='a' class='ocf' provider='pacemaker' type='Dummy'/></resources><constraints/></configuration></cib>"},
  "n2": {"cib.xml": "<cib admin_epoch='0' epoch='7' num_updates='0'><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"}
}
```

## Sources

* Pacemaker Explained: CIB properties, admin_epoch, epoch and num_updates
* two nodes that were changed apart
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Findings, When, rule
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import canonical

VERSION_ATTRIBUTES = ("admin_epoch", "epoch")
FIX = guided("choose one of the CIBs, and load it while the other nodes are stopped")


@rule("CLU013", severity=Severity.ERROR, when=When.NOW_WITHOUT_OUTAGE)
def cib_diverged(peers: Peers) -> Findings:
    # For each version, one node and its CIB for each different configuration.
    versions: dict[tuple[str, ...], dict[str, tuple[Peer, Element]]] = {}
    files: dict[int, tuple[Peer, PacemakerFile]] = {}
    for peer, file in peers.with_fact(PacemakerFile):
        files.setdefault(id(file), (peer, file))  # Nodes with the same text share one fact.
    for peer, file in files.values():
        cib = file.cib
        configuration = cib.first("configuration") if cib is not None else None
        if cib is None or configuration is None:
            continue
        # The schema is part of the version here, because Pacemaker rewrites a configuration for a newer
        # schema without raising the epoch.
        numbers = tuple(cib.get(name) or "" for name in (*VERSION_ATTRIBUTES, "validate-with"))
        # The first two are admin_epoch and epoch.
        if all(numbers[:2]):
            by_content = versions.setdefault(numbers, {})
            by_content.setdefault(canonical(configuration), (peer, cib))
    for numbers, by_content in versions.items():
        if len(by_content) > 1:
            (first_peer, cib), *others = by_content.values()
            last_peer, last_cib = others[-1]
            yield Finding(
                f"the CIBs of {first_peer.name} and {', '.join(peer.name for peer, _ in others)} differ"
                f" but have the same version {'.'.join(numbers[:2])}",
                last_peer.place(last_cib.place("epoch")),
                (Note(first_peer.place(cib.place("epoch")), first_peer.name),),
                why="they were changed separately, so one set of changes will be lost when the nodes rejoin",
                fix=FIX,
            )
