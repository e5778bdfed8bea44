"""Adds the node names in a CIB to a corosync.conf, which often lacks them if it is for corosync 2."""

from __future__ import annotations

import os

from hadoctor.collect.inputs.file_content import read_bytes
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.facts.input_facts import CibNames
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.node_comparison import cib_nodeid
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS


def with_cib_names(conf: Subject, *others: Subject) -> Subject:
    """Returns a corosync.conf subject with the node names from the first CIB among `others`."""
    for other in others:
        if isinstance(pacemaker := other.facts.get(Pacemaker), Pacemaker):
            names = CibNames({cib_nodeid(node): node.name for node in pacemaker.members})
            return conf._replace(facts=conf.facts.with_({CibNames: names}))
    return conf


def with_cib_names_beside(conf: Subject, folder: str) -> Subject:
    path = os.path.join(folder, "cib.xml")
    data = read_bytes(path) if os.path.isfile(path) else None
    cib = (
        pacemaker_subject(Source(path, data), "cib", DEFAULT_TARGETS)
        if isinstance(data, bytes)
        else None
    )
    return with_cib_names(conf, cib) if isinstance(cib, Subject) else conf
