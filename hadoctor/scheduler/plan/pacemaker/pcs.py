"""Applies pcs commands to a draft. Each is a commit, unless it changes a file that is pushed later."""

from __future__ import annotations

import re
from collections.abc import Sequence
from posixpath import basename

from hadoctor.model.cib.text import canonical
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.catalogue import MisspeltError, handler
from hadoctor.model.pcs.load import file_of
from hadoctor.model.versions import changed, objects
from hadoctor.phrase import did_you_mean
from hadoctor.scheduler.plan.pacemaker import Note
from hadoctor.scheduler.plan.pacemaker import draft as operate
from hadoctor.scheduler.plan.pacemaker.draft import (
    Draft,
    ExistsError,
    RejectedError,
    UnknownError,
    note,
)
from hadoctor.source import Span
from hadoctor.syntax.derived import origin
from hadoctor.syntax.pcs import Invocation

_READS = re.compile(
    r"(?:status|client|pcsd|host)\b.*|\w*"
    r"|\S+(?: (?:op|defaults|location|order|colocation|ticket|level|group|device|sbd|checkpoint))*"
    r"(?: (?:show|config|status|list|describe|ref|help|agents|providers|standards|relations)"
    r"(?: (?!update|uuid).*)?| all| verify| diff .*| view .*)?"
    r"|(?:resource|stonith) (?:failcount show|history).*|config backup.*"
    r"|cluster (?:cib|verify|enable|disable|auth|sync|corosync|report|cib-upgrade)(?: .*)?"
)
_FOR_COROSYNC = re.compile(r"cluster (?:config update|link|reload)\b|quorum (?:update|device)\b")
_OF_NODES = re.compile(r"(?:node|cluster) (un)?(standby|maintenance)\b")
_NOT_KNOWN = "the effect of this pcs command on the cluster is unknown"


def only_reads(words: Sequence[str], *, cut: bool = False) -> bool:
    """`cut`: whether further words follow that are not known."""
    line = " ".join(word for word in words if not word.startswith("-"))
    rests = (" x", " update x") if line in ("", "cluster config") else (" x",)
    return all(_READS.fullmatch(line + rest) for rest in (rests if cut else ("",)))


def is_for_corosync(words: Sequence[str]) -> bool:
    line = " ".join(word for word in words if not word.startswith("-"))
    return bool(_FOR_COROSYNC.match(line) or re.match(r"cluster (?:setup|node|start)\b", line))


class Pcs:
    """`corosync`: whether the commands for corosync.conf have a prediction of their own."""

    def __init__(self, draft: Draft, *, corosync: bool) -> None:
        self.draft, self.corosync = draft, corosync
        self.files: dict[str, tuple[Draft, int]] = {}
        """Each copy of the CIB, with the number of commits before it was made."""

    def run(self, given: Invocation, outputs: Sequence[str] = ()) -> None:
        """`outputs`: the files that its output is redirected to."""
        words = [word.text for word in given.words]
        line, file = " ".join(words), file_of(given)
        if "--simulate" in given.options or {"-h", "--help", "--version"} & given.options.keys():
            return
        if words[:2] == ["cluster", "cib"]:
            # Without a name, the output may be piped to any file.
            names = [name for name in words[2:3] if "=" not in name] or outputs
            self.files = self.files if names else {}
            self.files |= {basename(name): self._copy() for name in names}
        elif words[:2] == ["cluster", "cib-push"]:
            self._push(words[2:], given.at)
        elif _READS.fullmatch(line) or (self.corosync and _FOR_COROSYNC.match(line)):
            return
        elif file is None:
            if not self._operate(given, words):
                self._configure(self.draft, given)
                self.draft.commit(given.at)
        else:
            if file not in self.files:
                self.files[file] = self._copy()
            self._configure(self.files[file][0], given)

    def finish(self) -> None:
        for name, (copy, _) in list(self.files.items()):
            if copy.places:
                self.draft.trial.assumed.append(f"the file '{name}' is pushed to the cluster")
                self._push([name], max(copy.places.values(), key=lambda at: at.start))

    def _copy(self) -> tuple[Draft, int]:
        return Draft(self.draft.trial, self.draft.targets), len(self.draft.trial.commits)

    def _push(self, words: list[str], at: Span) -> None:
        name = next((basename(word) for word in words if "=" not in word), "")
        if name not in self.files:
            raise UnknownError("the content of the pushed file is not in this text")
        copy, commits = self.files[name]
        partly = any("=" in word and word != "scope=configuration" for word in words)
        if partly and (commits != len(copy.trial.commits) or "scope=" in " ".join(words)):
            raise UnknownError("only a part of the file is pushed")
        if commits != len(copy.trial.commits):
            # The push reverts what has been changed since the copy was made.
            now, pushed = copy.trial.pacemaker.configuration, copy.cib.configuration
            copy.places = dict.fromkeys(changed(objects(now), objects(pushed)), at) | copy.places
        copy.commit(at)
        self.files[name] = copy, len(copy.trial.commits)
        self.draft.reload()

    def _configure(self, draft: Draft, given: Invocation) -> None:
        words = [word.text for word in given.words]
        if words[0] == "cluster" and not re.search("-(?:remote|guest)", " ".join(words[:3])):
            raise UnknownError(_NOT_KNOWN)
        if words[1:2] == ["create"] and words[2:] and draft.cib.find(words[2]):
            raise ExistsError(words[2])
        if words[0] == "node" and words[2:]:
            draft.node(words[2])
        with draft.command(given.at) as cib:
            before = canonical(cib.configuration)
            for noticed in cib.notices:
                noticed.clear()
            try:
                found = handler(given)
                if found is None or words[0] in ("quorum", "booth") or words[1] == "sbd":
                    raise UnknownError(_NOT_KNOWN)
                found[0](cib, found[1])
            except MisspeltError as error:
                raise RejectedError(f"{error.why}{did_you_mean(error.near)}") from None
            except NotUnderstoodError as error:
                raise UnknownError(f"the command was not understood: {error.why}") from None
            if refused := [refusal for refusal in cib.notices.refusals if refusal.refused]:
                raise RejectedError(note(refused[0]).text)
            if cib.notices.unchecked:
                raise UnknownError(_NOT_KNOWN)
            removes = not {"delete", "remove"}.isdisjoint(words[1:3])
            if cib.notices.elsewhere or (removes and canonical(cib.configuration) == before):
                raise RejectedError("what it removes is not in the configuration")

    def _operate(self, given: Invocation, words: list[str]) -> bool:
        """False if the command has more to do, or is about the configuration."""
        draft, at, options = self.draft, given.at, given.options
        settings = dict(word.split("=", 1) for word in words[2:] if "=" in word)
        names = [word for word in words[2:] if "=" not in word]
        if of_nodes := _OF_NODES.match(" ".join(words)):
            nodes = operate.all_nodes(draft) if "--all" in options else names
            operate.set_nodes(draft, nodes, of_nodes[2], "" if of_nodes[1] else "on", at)
            return True
        verb = words[1] if words[0] in ("resource", "stonith") else ""
        if verb == "failcount" and names[:1] == ["reset"]:
            verb, names = "cleanup", names[1:]
        name, node, *_ = *names, "", ""
        promoted = "--promoted" in options or "--master" in options
        if "lifetime" in settings:
            draft.trial.assumed.append(operate.EXPIRES)
        if verb in ("cleanup", "refresh"):
            old = options["--node"].value if "--node" in options else None
            operate.clean_up(draft, name, old.text if old else settings.get("node", node), at)
        elif verb in ("move", "move-with-constraint") and name:
            operate.move(draft, name, node, at, promoted=promoted)
            if verb == "move" and (draft.targets.pcs.since("0.11") or "--autodelete" in options):
                self._unconstrain(name, at)
        elif verb == "ban" and name:
            operate.ban(draft, name, node, at, promoted=promoted)
        elif verb == "clear" and name and "--expired" not in options:
            operate.clear(draft, name, node, at)
        elif verb == "restart" and name and not node:
            self._restart(name, at)
        else:
            if verb in ("delete", "remove") and "--force" not in options:
                self._stop_first(names, at)
            return False
        return True

    def _unconstrain(self, name: str, at: Span) -> None:
        """Since 0.11, a move removes its constraint as soon as the resource has arrived."""
        constraints = self.draft.cib.section("constraints").children
        with self.draft.command(at) as cib:
            for made in [
                constraint for constraint in constraints if constraint.source is at.source
            ]:
                cib.remove(made)
        self.draft.commit(at)
        trial, moved = self.draft.trial, resources.inside(self.draft.resource(name))
        actions = (action for last in trial.commits[-1:] for action in last.actions)
        if {one.id for one in moved}.intersection(action.resource for action in actions):
            text = f"'{name}' would move back, so pcs refuses this; use move-with-constraint"
            trial.warnings.append(Note(text, origin(at)))

    def _target_role(self, names: list[str], role: str, at: Span) -> None:
        with self.draft.command(at) as cib:
            for name in names:
                resources.set_meta(cib, self.draft.resource(name), "target-role", role, at)
        self.draft.commit(at)

    def _restart(self, name: str, at: Span) -> None:
        resource = self.draft.resource(name)
        if not operate.running(self.draft, resource):
            raise RejectedError(f"'{name}' does not run")
        around = resources.around(self.draft.cib, resource)
        whole = around[-1] if around and around[-1].tag != "group" else resource
        role = resources.setting(whole, resources.META, "target-role") or ""
        self._target_role([whole.id], "Stopped", at)
        self._target_role([whole.id], role, at)

    def _stop_first(self, names: list[str], at: Span) -> None:
        """Its constraints still apply then, so its dependents stop too."""
        active = [name for name in names if operate.running(self.draft, self.draft.resource(name))]
        self._target_role(active, "Stopped", at)
