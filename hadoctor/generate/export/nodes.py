"""Reads the nodes, and chooses the corosync.conf and the CIB to export."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeSnapshot, NodeText, installed_targets
from hadoctor.collect.inputs.snapshot_secrets import cib_masks
from hadoctor.collect.probe.configuration import CONF_PATH
from hadoctor.collect.probe.node import probe_configurations
from hadoctor.collect.probe.world import DirectWorld, World
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import PMXCFS, Proxmox
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.peers import cib_version
from hadoctor.facts.subject import Input
from hadoctor.generate.export.result import ClusterError
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.reload import find_changes
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.xml_output import canonical
from hadoctor.target import Targets

Nodes = Mapping[str, NodeSnapshot]
"""The results of `read_node`, by the name of the node."""
_NOT_READ = Unknown("it was not read")


class ParsedCib(NamedTuple):
    """A Pacemaker configuration in any notation."""

    model: Pacemaker
    file: PacemakerFile


def read_node(reader: CibReader, world: World) -> NodeSnapshot:
    """Returns a node's corosync.conf and live CIB. Neither has a secret, also on the local node."""
    node = probe_configurations(world)
    conf = node.texts.get(CONF, _NOT_READ)
    if isinstance(conf, NodeText) and isinstance(world, DirectWorld):
        conf = conf._replace(data=cib_masks([node]).text(conf.data))
    cib = reader.read(world)
    if isinstance(cib, Unknown) and not world.root:
        cib = Unknown(f"{cib.why}, perhaps because hadoctor is not running as root")
    proxmox = Proxmox(not isinstance(world.stat(PMXCFS), Unknown))
    return node._replace(
        texts={CONF: conf, CIB: cib if isinstance(cib, Unknown) else NodeText(CIB, cib)},
        facts={**node.facts, Proxmox: proxmox},
    )


def parse_cib(source: Source, notation: str, targets: Targets) -> ParsedCib | None:
    subject = pacemaker_subject(source, notation, targets)
    if isinstance(subject, Input):
        return None
    model, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(model, Unknown) or isinstance(file, Unknown):
        return None
    return ParsedCib(model, file)


def common_conf(nodes: Nodes) -> tuple[Corosync, list[str]]:
    """Returns the corosync.conf on which the nodes agree, and why some nodes have none."""
    confs: dict[str, Corosync] = {}
    gaps = []
    for name, node in nodes.items():
        text, target = node.texts[CONF], installed_targets(node).corosync
        if isinstance(text, Unknown):
            gaps.append(f"cannot read corosync.conf on {name}: {text.why}")
            continue
        document = parse(Source(CONF_PATH, text.data), target)
        if not document.has_balanced_braces:
            raise ClusterError(f"corosync.conf on {name} is damaged; see 'hadoctor diagnose'")
        confs[name] = Corosync(document, target)
    if not confs:
        raise ClusterError(*gaps, "If this computer is not a node, specify one with --on NODE.")
    (first_name, first), *others = confs.items()
    differences = [
        f"corosync.conf differs between {first_name} and {name}: {listed(keys)}"
        for name, conf in others
        if (keys := sorted({change.key for change in find_changes(first, conf)}))
    ]
    if differences:
        raise ClusterError(
            *differences,
            "Make the files equal with 'hadoctor diagnose --all --fix', or export one node's file by"
            " running this command on that node without --all and --on.",
        )
    return first, gaps


def why_without_pacemaker(nodes: Nodes) -> str:
    """Returns why the cluster has no Pacemaker configuration; empty if it may have one."""
    if any(isinstance(node.texts[CIB], NodeText) for node in nodes.values()):
        return ""
    if any(node.facts.get(Proxmox) == Proxmox(present=True) for node in nodes.values()):
        return "Proxmox VE does not use Pacemaker"
    identities = (node.facts.get(Identity) for node in nodes.values())
    if all(isinstance(identity, Identity) and not identity.pacemaker for identity in identities):
        return "Pacemaker is not installed"
    return ""


def current_cib(nodes: Nodes) -> tuple[NodeSnapshot, ParsedCib, list[str]]:
    """Returns the node with the CIB that is in effect, that CIB, and why it may be outdated."""
    cibs: dict[str, ParsedCib] = {}
    reasons = []
    for name, node in nodes.items():
        text = node.texts[CIB]
        if isinstance(text, Unknown):
            reasons.append(f"cannot read the CIB on {name}: {text.why}")
        elif (cib := parse_cib(Source(*text), "cib", installed_targets(node))) is None or (
            not cib.model.is_fully_parsed
        ):
            reasons.append(f"the CIB on {name} is too large or damaged")
        else:
            cibs[name] = cib
    if not cibs:
        raise ClusterError(
            *reasons, "The export needs a running Pacemaker, because a stored CIB may be outdated."
        )
    with_quorum = {name: cib for name, cib in cibs.items() if _has_quorum(cib)}
    candidates = with_quorum or cibs
    # Within one partition, the nodes only differ while a change is on its way.
    partitions = {cib.file.cib and cib.file.cib.get("dc-uuid") for cib in candidates.values()}
    is_split = len(partitions) > 1 or not with_quorum
    if is_split and len({canonical(cib.model.configuration) for cib in candidates.values()}) > 1:
        raise ClusterError(
            f"{listed(candidates)} do not form one cluster, and their CIBs differ;"
            " see 'hadoctor diagnose --all'"
        )
    name = max(candidates, key=lambda name: cib_version(cibs[name].file))
    gaps = [] if with_quorum else [f"{name} has no quorum, so another node may have a newer CIB"]
    return nodes[name], cibs[name], gaps


def _has_quorum(cib: ParsedCib) -> bool:
    return cib.file.cib is not None and cib.file.cib.get("have-quorum") in ("1", "true")
