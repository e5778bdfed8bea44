"""Permissions of the cluster's key, and of programs that are not executable."""

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.agents import BrokenAgent
from hadoctor.facts.node.files import Authkey, FileState
from hadoctor.probe.world import World
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.step import Access, Disruption, SetAccess

KEY = Access(0o400)
"""What corosync-keygen(8) makes."""
FOLDER = Access(0o755)


@repairs("SEC003")
def key_access(context: Context, key: Authkey) -> Repairs:
    steps = list(_access(key.file, KEY))
    if key.folder is not None and (key.folder.owner != "root" or key.folder.mode & 0o002):
        steps += _access(key.folder, FOLDER)
    yield context.repair(f"restrict {key.file.path} to root", *steps)


@repairs("RUN100")
def agent_mode(context: Context) -> Repairs:
    """Pacemaker runs agents as root, so only a file that nobody else can have written."""
    for agent, cures in context.by_data():
        if not isinstance(agent, BrokenAgent) or agent.interpreter:
            continue
        state = context.world.stat(agent.path)
        if isinstance(state, Unknown) or state.kind != "file":
            continue
        if state.owner == "root" and not state.mode & 0o6022:
            before = Access(state.mode, state.owner, state.group)
            # For everybody who may read it.
            after = before._replace(mode=state.mode | 0o100 | (state.mode & 0o044) >> 2)
            yield context.repair(
                f"make {agent.path} executable",
                SetAccess(agent.path, before, after),
                cures=cures,
                disruption=Disruption.RESTART,
                risk="the cluster can then start and stop its resources here; after an undo they fail again",
            )


def executable(world: World, path: str) -> Iterator[Command]:
    """The command that makes a program executable, if it is not."""
    state = world.stat(path)
    if not isinstance(state, Unknown) and state.kind == "file" and not state.mode & 0o111:
        yield sh("chmod 755 -- {}", path)


def _access(state: FileState, wanted: Access) -> Iterator[SetAccess]:
    before = Access(state.mode, state.owner, state.group)
    if before != wanted:
        yield SetAccess(state.path, before, wanted)
