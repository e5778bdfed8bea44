"""Obsolete files, missing folders, and files that other users may change."""

import os
import re

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import settings_files
from hadoctor.probe.world import World
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.on_nodes import all_or_nothing, fetch, on_each, remote, send
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Access, MakeFolder, SetAccess, WriteFile
from hadoctor.source import Source
from hadoctor.thing import Kind

SERVICES = "/etc/corosync/service.d/"
DEFAULTS = settings_files("corosync")
_START = re.compile(r"(?m)^[ \t]*START[ \t]*=.*(?:\n|\Z)")
OF_REMOTE_KEY = Access(0o640, "root", "haclient")
CLUSTER = ("root", "hacluster", "haclient")


@repairs("COR011")
def dead_plugins(context: Context, corosync: Corosync) -> Repairs:
    """A file in service.d has no other purpose. For plugins in corosync.conf there is a fix of that file."""
    for one in context.found:
        source = one.finding.at.source
        if source.name.startswith(SERVICES) and _is(context, source):
            yield context.repair(
                f"remove {source.name}, which corosync ignores",
                WriteFile(source.name, source.data, None),
                cures=(one,),
            )


@repairs("SYS001")
def start_line(context: Context) -> Repairs:
    for one in context.found:
        source = one.finding.at.source
        after = _START.sub("", source.text).encode("latin-1")
        if source.name in DEFAULTS and _is(context, source) and after != source.data:
            yield context.repair(
                f"remove the unused START line from {source.name}",
                WriteFile(source.name, source.data, after),
                cures=(one,),
            )


def _is(context: Context, source: Source) -> bool:
    """Whether the file is unchanged since the finding, and not a link."""
    state = context.world.stat(source.name)
    plain = not isinstance(state, Unknown) and state.kind == "file"
    return plain and context.world.read(source.name) == source.data


@repairs("SEC014")
def writable(context: Context, files: ClusterFiles) -> Repairs:
    for state in files.files:
        cures = tuple(
            r for r in context.found if r.finding.at.source.name == sh("ls -ld -- {}", state.path)
        )
        if cures:
            before = Access(state.mode, state.owner, state.group)
            yield context.repair(
                f"allow only root to change {state.path}"
                if not state.path.startswith("/var/")
                else f"stop other users from changing {state.path}",
                SetAccess(state.path, before, _narrowed(state)),
                cures=cures,
            )


def _narrowed(state: FileState) -> Access:
    """In /var, daemons and system groups may write, too."""
    if state.path.startswith("/var/"):
        return Access(state.mode & ~0o002, state.owner, state.group)
    group = state.group if state.group in CLUSTER else "root"
    return Access(state.mode & ~0o022, "root", group)


@repairs("COR029")
def log_folder(context: Context, corosync: Corosync) -> Repairs:
    """The folder of corosync's log and its parents, if only root can write there."""
    for one in context.found:
        for folder in (thing.name for thing in one.finding.about if thing.kind is Kind.FILE):
            made = list(_to_make(context.world, os.path.normpath(folder)))
            if made:
                yield context.repair(
                    f"create corosync's log folder {folder}",
                    *(MakeFolder(path) for path in made),
                    cures=(one,),
                )


def _to_make(world: World, folder: str) -> list[str]:
    """The missing folders, outermost first; empty if they cannot be created safely."""
    made: list[str] = []
    while folder not in ("/", ""):
        state = world.stat(folder)
        if not isinstance(state, Unknown):
            safe = state.kind == "folder" and state.owner == "root"
            return made if safe and not state.mode & 0o002 else []
        made.insert(0, folder)
        folder = os.path.dirname(folder)
    return made


@repairs("SEC017")
def remote_key(context: Context, files: ClusterFiles, site: Site) -> Repairs:
    """Its content must be the same on all nodes, but its permissions can be corrected here."""
    path = files.remote_key
    state = files.get(path)
    if state is not None:
        before = Access(state.mode, state.owner, state.group)
        if before != OF_REMOTE_KEY:
            yield context.repair(
                f"allow only root and the group haclient to read {path}",
                SetAccess(path, before, OF_REMOTE_KEY),
            )
        return
    folder = sh("mkdir -p --mode=0750 /etc/pacemaker; chgrp haclient /etc/pacemaker")
    copy, take = send(site.peers, path, "640"), fetch(site.peers, path, path, mode="640")
    # scp keeps the mode but not the group.
    group = sh("chgrp -- haclient {}", path)
    yield context.procedure(
        "copy the Pacemaker Remote key to all nodes",
        "it must be the same on all cluster nodes and remote nodes",
        sh("$ {}; {}", folder, on_each(site.peers, sh("{} && {} && break", take, group)))
        if site.peers
        else sh("$ {}", folder),
        "If no other node has it, create one for all nodes. This stops if a node has the key:",
        "$ "
        + all_or_nothing(
            sh("test ! -e {}", path),
            *([on_each(site.peers, remote(sh("test ! -e {}", path)))] if site.peers else []),
            sh("umask 077"),
            sh("dd if=/dev/urandom of={} bs=4096 count=1", path),
            group,
            sh("chmod -- 0640 {}", path),
            *([on_each(site.peers, remote(folder), copy, remote(group))] if site.peers else []),
        ),
        "Also copy it to the remote nodes, and restart pacemaker_remote there.",
    )
