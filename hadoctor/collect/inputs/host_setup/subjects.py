"""Combines the steps of each file with those of the others, and with the ports of its cluster."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping, Sequence

from hadoctor.collect.inputs.counting import DOCUMENTS
from hadoctor.collect.inputs.host_setup.steps import read_steps
from hadoctor.facts import Facts
from hadoctor.facts.host_setup import HostSetup, KeyStep, LinkPort
from hadoctor.facts.subject import COROSYNC, KEY, SETUP, Certainty, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source


def subjects_of(
    sources: Sequence[Source],
    root_by_path: Mapping[str, str | None],
    items: Sequence[Subject | Input],
    counted_kinds: Collection[str],
) -> Iterator[Subject]:
    files = {source.name: read_steps(source) for source in sources}
    shared = [step for file in files.values() if file.kind != DOCUMENTS for step in file.steps]
    parts = (item for item in with_parts(items) if isinstance(item, Subject))
    confs = [part for part in parts if part.scope == COROSYNC and part.is_whole_configuration]
    for path, file in files.items():
        if not file.steps:
            continue
        own = [conf for conf in confs if conf.input.path == path]
        # A guide stands alone: it need not be about the cluster of the files around it.
        if file.kind == DOCUMENTS:
            setup = HostSetup(file.steps, file.steps, _clusters(own))
        else:
            setup = HostSetup(file.steps, shared, _clusters(own or _nearest(confs, path)))
        if setup.cluster_openings or any(isinstance(step, KeyStep) for step in file.steps):
            root = root_by_path.get(path)
            counts = root is None or file.kind in counted_kinds
            yield Subject(
                Input(path, SETUP),
                Facts({HostSetup: setup}),
                scope=SETUP if setup.cluster_openings else KEY,
                suppression_comments=file.comments,
                optional_notations=frozenset(() if counts else (SETUP,)),
                search_root=root,
                file_kind="" if root is None else file.kind,
            )


def _nearest(confs: Sequence[Subject], path: str) -> list[Subject]:
    """Returns the configurations that share the most folders with a path."""
    by_length: dict[int, list[Subject]] = {0: []}
    for conf in confs:
        if conf.certainty is not Certainty.EXAMPLE:
            common = os.path.commonpath((os.path.abspath(path), os.path.abspath(conf.input.path)))
            by_length.setdefault(len(common), []).append(conf)
    return by_length[max(by_length)]


def _clusters(confs: Sequence[Subject]) -> list[tuple[LinkPort, ...]]:
    """Returns the ports of each configuration; none if those of one are unknown, as in a template."""
    clusters = dict.fromkeys(tuple(_link_ports(conf)) for conf in confs)
    return list(clusters) if all(clusters) else []


def _link_ports(conf: Subject) -> Iterator[LinkPort]:
    corosync = conf.facts.get(Corosync)
    if not isinstance(corosync, Corosync):
        return
    for link in corosync.links:
        transport = link.keys.get("knet_transport")
        protocol = "sctp" if transport and transport.text == "sctp" else "udp"
        if 0 < link.port <= 65535:
            yield LinkPort(link.number, protocol, link.port)
