"""Builds the files of a cluster from its nodes, and from the files that a directory already has."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress

from hadoctor.collect.inputs.notations import recognise
from hadoctor.collect.inputs.snapshot import CONF, NodeSnapshot
from hadoctor.collect.inputs.templates.template_text import TemplateText
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import Shell, shell_of
from hadoctor.generate.export.configuration import cluster_name
from hadoctor.generate.export.corosync_file import corosync_text
from hadoctor.generate.export.directory import Directory
from hadoctor.generate.export.nodes import (
    Nodes,
    ParsedCib,
    common_conf,
    current_cib,
    parse_cib,
    why_without_pacemaker,
)
from hadoctor.generate.export.pacemaker_file import pacemaker_text
from hadoctor.generate.export.result import DirectoryError, Export, ExportedFile
from hadoctor.host_name import comparable_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.mask import MASK
from hadoctor.phrase import listed
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse

NOTATION_BY_SUFFIX = {".crm": "crm", ".xml": "cib"}
_COPY_SUFFIXES = ("~", ".bak", ".orig", ".old", ".rej", ".j2", ".in", ".tmpl")
"""The endings of backups and templates."""


def export(nodes: Nodes, key: str, directory: Directory, chosen_name: str = "") -> Export:
    """Returns the files that the directory should have, and writes nothing. `key` is that of the `CibReader`.
    `chosen_name` is the user's name for the Pacemaker file, which ends as in `NOTATION_BY_SUFFIX`."""
    conf, gaps = common_conf(nodes)
    previous = directory.read(CONF)
    if previous is not None:
        old = Corosync(parse(Source(CONF, previous), conf.target), conf.target)
        if _are_different_clusters(_conf_identity(old), _conf_identity(conf)):
            raise _other_cluster(directory, CONF)
    conf_file = ExportedFile(CONF, corosync_text(conf, previous), previous)
    if why := why_without_pacemaker(nodes):
        return Export((conf_file,), (f"{why}, so only corosync.conf was exported",), tuple(gaps))

    node, cluster, cib_gaps = current_cib(nodes)
    name, notation, old_cib = _pacemaker_file(directory, node, cluster, chosen_name)
    data, has_new_layout = pacemaker_text(cluster, key, notation, old_cib)
    previous = old_cib.file.source.data if old_cib else directory.read(name)
    path = directory.path_of(name)
    notes = list(_placeholder_notes(Source(path, data), notation))
    if has_new_layout:
        notes.append(f"{path} was written anew, because its layout could not be kept")
    files = conf_file, ExportedFile(name, data, previous)
    return Export(files, tuple(notes), (*gaps, *cib_gaps))


def _placeholder_notes(source: Source, notation: str) -> Iterator[str]:
    """Yields a note for each line with a value such as `{{ name }}`, which makes the file a template."""
    words = TemplateText(source, notation, (), pasted=False).placeholder_words
    for line in dict.fromkeys(source.line_number(word.start) for word in words):
        yield (
            f"{source.name}:{line}: a value looks like a placeholder, so 'hadoctor plan' will treat the"
            f" file as a template. Replace that value with {MASK}."
        )


def _pacemaker_file(
    directory: Directory, node: NodeSnapshot, cluster: ParsedCib, chosen_name: str
) -> tuple[str, str, ParsedCib | None]:
    """Returns the name and the notation of the file to write, and its present content."""
    existing = dict(_configurations(directory, cluster, chosen_name))
    for name, cib in existing.items():
        if _are_different_clusters(_cib_identity(cib), _cib_identity(cluster)):
            raise _other_cluster(directory, name)
    if chosen_name in existing or (len(existing) == 1 and not chosen_name):
        name = chosen_name or next(iter(existing))
        return name, existing[name].file.notation, existing[name]
    if existing:
        paths = listed(map(directory.path_of, existing))
        advice = "Remove it first" if chosen_name else "Specify one, as in 'show files NAME'"
        raise DirectoryError(
            f"this cluster's Pacemaker configuration is already in {paths}",
            f"{advice}, because 'hadoctor plan' takes only one such file.",
        )
    is_crm = shell_of(node.facts.get(Identity, Unknown("not asked"))) is Shell.CRM
    name = chosen_name or ("cluster.crm" if is_crm else "cluster.xml")
    return name, NOTATION_BY_SUFFIX[name[-4:]], None


def _configurations(
    directory: Directory, cluster: ParsedCib, chosen_name: str
) -> Iterator[tuple[str, ParsedCib]]:
    """Yields the files with a whole Pacemaker configuration, and those with the name of an export."""
    own_names = {"cluster.crm", "cluster.xml", chosen_name} - {""}
    for name in sorted({*directory.names(), *own_names}):
        data = None
        if name in own_names:
            data = directory.read(name)
        elif not name.endswith(_COPY_SUFFIXES):
            with suppress(PermissionError):
                data = directory.read(name)
        if not data:
            continue
        notation = (
            NOTATION_BY_SUFFIX[name[-4:]] if name in own_names else recognise(name, data).kind
        )
        if notation not in NOTATION_BY_SUFFIX.values():
            continue
        cib = parse_cib(Source(name, data), notation, cluster.file.targets)
        if cib is None or cib.file.pasted_session_at or cib.file.source.data != data:
            continue
        if name in own_names or cib.file.cib is not None or not cib.model.is_partial:
            yield name, cib


_ClusterIdentity = tuple[str, frozenset[str]]
"""The name of a cluster and those of its nodes, as far as a file has them."""


def _identity(name: str | None, nodes: Iterable[str | None]) -> _ClusterIdentity:
    name = "" if not name or "***" in name else name
    return name, frozenset(comparable_name(node) for node in nodes if node)


def _conf_identity(conf: Corosync) -> _ClusterIdentity:
    return _identity(conf.text("totem.cluster_name"), (node.label for node in conf.nodes))


def _cib_identity(cib: ParsedCib) -> _ClusterIdentity:
    configuration = cib.model.configuration
    nodes = (node for section in configuration.all("nodes") for node in section.children)
    return _identity(cluster_name(configuration), (node.get("uname") for node in nodes))


def _are_different_clusters(first: _ClusterIdentity, second: _ClusterIdentity) -> bool:
    (name, nodes), (other_name, other_nodes) = first, second
    names_differ = bool(name and other_name) and name != other_name
    return names_differ or (bool(nodes and other_nodes) and nodes.isdisjoint(other_nodes))


def _other_cluster(directory: Directory, name: str) -> DirectoryError:
    return DirectoryError(
        f"{directory.path_of(name)} has another cluster's name or nodes",
        "Export to another directory. If this cluster was renamed, remove the file first.",
    )
