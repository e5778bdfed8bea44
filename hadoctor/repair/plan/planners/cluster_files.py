"""Plans repairs of the cluster's files on this node: wrong permissions, and files that are obsolete or
missing."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

from hadoctor.collect.probe.world import World
from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Authkey, ClusterFiles, FileState
from hadoctor.facts.node.installed_agents import BrokenAgent
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import settings_files
from hadoctor.phrase import either
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import NodeSteps, on_nodes
from hadoctor.repair.work.file_copy import fetch, send
from hadoctor.repair.work.step import Access, Disruption, MakeFolder, SetAccess, WriteFile
from hadoctor.source import Source
from hadoctor.thing import ThingKind

AUTHKEY_ACCESS = Access(0o400)
"""The permissions with which corosync-keygen(8) creates the key."""
KEY_FOLDER_ACCESS = Access(0o755)


@repairs("SEC003")
def restrict_key(context: Context, key: Authkey) -> Repairs:
    steps = list(access_steps(key.file, AUTHKEY_ACCESS))
    if key.folder is not None and (key.folder.owner != "root" or key.folder.mode & 0o002):
        if not key.has_own_folder:
            return  # A person must move the key.
        steps += access_steps(key.folder, KEY_FOLDER_ACCESS)
    yield context.repair(f"restrict {key.file.path} to root", *steps)


@repairs("RUN100")
def make_agents_executable(context: Context) -> Repairs:
    """Makes agents executable, but only if nobody else can have written them: they run as root."""
    for agent, cures in context.by_data(BrokenAgent):
        state = context.world.stat(agent.path)
        if agent.interpreter or isinstance(state, Unknown) or state.kind != "file":
            continue  # chmod does not help, e.g. if the agent's interpreter is missing
        if state.owner == "root" and not state.mode & 0o6022:  # no setuid, setgid or foreign writer
            before = Access(state.mode, state.owner, state.group)
            # Adds execute permission for the owner, and for group and others if they may read it.
            after = before._replace(mode=state.mode | 0o100 | (state.mode & 0o044) >> 2)
            yield context.repair(
                f"make {agent.path} executable",
                SetAccess(agent.path, before, after),
                cures=cures,
                disruption=Disruption.RESTART,
                risk="the cluster can then start and stop its resources here; after an undo they fail again",
            )


def chmod_exec(world: World, path: str) -> Iterator[Command]:
    state = world.stat(path)
    if not isinstance(state, Unknown) and state.kind == "file" and not state.mode & 0o111:
        yield sh("chmod 755 -- {}", path)


def access_steps(state: FileState, wanted: Access) -> Iterator[SetAccess]:
    before = Access(state.mode, state.owner, state.group)
    if before != wanted:
        yield SetAccess(state.path, before, wanted)


PLUGIN_DIR = "/etc/corosync/service.d/"
ENV_FILES = settings_files("corosync")
_START_LINE = re.compile(r"(?m)^[ \t]*START[ \t]*=.*(?:\n|\Z)")
REMOTE_KEY_ACCESS = Access(0o640, "root", "haclient")
TRUSTED_GROUPS = ("root", "hacluster", "haclient")


@repairs("COR011")
def remove_plugins(context: Context, corosync: Corosync) -> Repairs:
    """Removes plugin files from service.d. Plugins in corosync.conf have a fix for that file."""
    for reported in context.findings:
        source = reported.finding.at.source
        if source.name.startswith(PLUGIN_DIR) and _is_unchanged(context, source):
            yield context.repair(
                f"remove {source.name}, which corosync ignores",
                WriteFile(source.name, source.data, None),
                cures=(reported,),
            )


@repairs("SYS001")
def remove_start_line(context: Context) -> Repairs:
    for reported in context.findings:
        source = reported.finding.at.source
        after = _START_LINE.sub("", source.text).encode("latin-1")
        if source.name in ENV_FILES and _is_unchanged(context, source) and after != source.data:
            yield context.repair(
                f"remove the unused START line from {source.name}",
                WriteFile(source.name, source.data, after),
                cures=(reported,),
            )


def _is_unchanged(context: Context, source: Source) -> bool:
    """Returns whether the file is unchanged since the finding, and not a link."""
    state = context.world.stat(source.name)
    regular = not isinstance(state, Unknown) and state.kind == "file"
    return regular and context.world.read(source.name) == source.data


@repairs("SEC014")
def restrict_writers(context: Context, files: ClusterFiles) -> Repairs:
    for state in files.files:
        cures = tuple(
            hit
            for hit in context.findings
            if hit.finding.at.source.name == sh("ls -ld -- {}", state.path)
        )
        if cures:
            shared = state.path.startswith("/var/")
            title = "stop other users from changing" if shared else "allow only root to change"
            yield context.repair(
                f"{title} {state.path}", *access_steps(state, _safe_access(state)), cures=cures
            )


def _safe_access(state: FileState) -> Access:
    """Returns the access without foreign writers. In /var, daemons and system groups may write, too."""
    if state.path.startswith("/var/"):
        return Access(state.mode & ~0o002, state.owner, state.group)
    group = state.group if state.group in TRUSTED_GROUPS else "root"
    return Access(state.mode & ~0o022, "root", group)


@repairs("COR029")
def create_log_folder(context: Context, corosync: Corosync) -> Repairs:
    """Creates the folder of corosync's log and its parents, if only root can write there."""
    for reported in context.findings:
        for folder in (part.name for part in reported.finding.about if part.kind is ThingKind.FILE):
            missing = list(_missing_folders(context.world, os.path.normpath(folder)))
            if missing:
                yield context.repair(
                    f"create corosync's log folder {folder}",
                    *(MakeFolder(path) for path in missing),
                    cures=(reported,),
                )


def _missing_folders(world: World, folder: str) -> list[str]:
    """Returns the missing folders, outermost first; empty if they cannot be created safely."""
    missing: list[str] = []
    while folder not in ("/", ""):
        state = world.stat(folder)
        if not isinstance(state, Unknown):
            safe = state.kind == "folder" and state.owner == "root"
            return missing if safe and not state.mode & 0o002 else []
        missing.insert(0, folder)
        folder = os.path.dirname(folder)
    return missing


@repairs("SEC017")
def repair_remote_key(context: Context, files: ClusterFiles, cluster: ClusterContext) -> Repairs:
    """Corrects the permissions of the Pacemaker Remote key, or plans to copy it to all nodes."""
    path = files.remote_key
    state = files.get(path)
    if state is not None:
        title = f"allow only root and the group haclient to read {path}"
        yield context.repair(title, *access_steps(state, REMOTE_KEY_ACCESS))
        return
    # scp keeps the mode but not the group.
    group, peers = sh("chgrp -- haclient {}", path), cluster.peers
    steps = NodeSteps(cluster)
    steps.check(cluster.nodes, sh("test ! -e {} && echo ok    # must show: ok", path))
    steps.run(
        [cluster.local],
        sh("install -m 640 -g haclient -- /dev/null {}", path),
        sh("dd if=/dev/urandom of={} bs=4096 count=1", path),
        *(send(peer, path, "640") for peer in peers),
    )
    if peers:
        steps.run(peers, group)
    yield context.procedure(
        "copy the Pacemaker Remote key to all nodes",
        "it must be the same on all cluster nodes and remote nodes",
        on_nodes(
            cluster.nodes,
            "Run this",
            sh("mkdir -p --mode=0750 /etc/pacemaker"),
            sh("chgrp haclient /etc/pacemaker"),
        ),
        *(
            [
                f"If {either(peers)} has the key, copy it from there:",
                sh("{} && {}", fetch(peers[0], path, path, "640"), group),
            ]
            if peers
            else []
        ),
        "If no node has it, create one for all nodes:",
        *steps.finished(),
        "Also copy it to the remote nodes, and restart pacemaker_remote there.",
    )
