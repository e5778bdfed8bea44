"""Applies pcs commands to a draft, which is an uncommitted copy of the configuration. Each command is
committed at once, unless it changes a file (`pcs -f`) that is pushed later."""

from __future__ import annotations

import re
from collections.abc import Sequence
from posixpath import basename

from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import InvalidCommandError, NotUnderstoodError
from hadoctor.model.pcs.catalogue import find_handler, run_command
from hadoctor.model.pcs.cib_copies import cib_file_name
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.parts import config_objects
from hadoctor.phrase import did_you_mean
from hadoctor.scheduler.plan.pacemaker import PredictionNote
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    ExistsError,
    RejectedError,
    UnpredictableError,
    refusal_note,
)
from hadoctor.scheduler.plan.pacemaker.operations import (
    LIFETIME_ASSUMPTION,
    all_nodes,
    ban_resource,
    clean_up,
    clear_constraints,
    move_resource,
    running_nodes,
    set_node_attribute,
)
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.pcs import Invocation
from hadoctor.syntax.xml_output import canonical

_READ_ONLY_COMMAND = re.compile(
    # Commands that never change the CIB, and a single word without a subcommand.
    r"(?:status|client|pcsd|host)\b.*|\w*"
    # A command and its subtopics, alone or followed by a verb that only shows something.
    r"|\S+(?: (?:op|defaults|location|order|colocation|ticket|level|group|device|sbd|checkpoint))*"
    r"(?: (?:show|config|status|list|describe|ref|help|agents|providers|standards|relations)"
    r"(?: (?!update|uuid).*)?| all| verify| diff .*| view .*)?"
    # Other commands that leave the running cluster as it is.
    r"|(?:resource|stonith) (?:failcount show|history).*|config backup.*"
    r"|cluster (?:cib|verify|enable|disable|auth|sync|corosync|report|cib-upgrade)(?: .*)?"
)
"""Matches the words of a pcs command, without its options, if the command needs no prediction."""
_COROSYNC_COMMAND = re.compile(
    r"cluster (?:config update|link|reload)\b|quorum (?:update|device)\b"
)
_NODE_COMMAND = re.compile(r"(?:node|cluster) (un)?(standby|maintenance)\b")
_UNKNOWN_EFFECT = "the effect of this pcs command on the cluster is unknown"


def is_read_only_pcs(words: Sequence[str], *, is_truncated: bool = False) -> bool:
    """Returns whether a command changes nothing. `is_truncated` means that unknown words follow."""
    line = " ".join(word for word in words if not word.startswith("-"))
    if not is_truncated:
        return bool(_READ_ONLY_COMMAND.fullmatch(line))
    # `x` stands for any unknown word. The unknown words could also complete `cluster config update`, which
    # changes corosync.conf, so that is tried too where it can follow.
    suffixes = (" x", " update x") if line in ("", "cluster config") else (" x",)
    return all(_READ_ONLY_COMMAND.fullmatch(line + suffix) for suffix in suffixes)


def is_for_corosync(words: Sequence[str]) -> bool:
    line = " ".join(word for word in words if not word.startswith("-"))
    return bool(_COROSYNC_COMMAND.match(line) or re.match(r"cluster (?:setup|node|start)\b", line))


class PcsInterpreter:
    """Interprets a sequence of pcs commands."""

    def __init__(self, draft: ConfigurationDraft, *, corosync_predicted_separately: bool) -> None:
        self.draft, self.corosync_predicted_separately = draft, corosync_predicted_separately
        self.files: dict[str, tuple[ConfigurationDraft, int]] = {}
        """Each copy of the CIB, with the number of commits before it was made."""

    def run(self, invocation: Invocation, outputs: Sequence[str] = ()) -> None:
        """Applies one command. `outputs` are the files to which its output is redirected."""
        words = [word.text for word in invocation.words]
        line, file = " ".join(words), cib_file_name(invocation)
        if (
            "--simulate" in invocation.options
            or {"-h", "--help", "--version"} & invocation.options.keys()
        ):
            return
        if words[:2] == ["cluster", "cib"]:
            # Without a name, the output may be piped to any file and overwrite an earlier copy. So all
            # copies are forgotten then.
            names = [name for name in words[2:3] if "=" not in name] or outputs
            self.files = self.files if names else {}
            self.files |= {basename(name): self._copy() for name in names}
        elif words[:2] == ["cluster", "cib-push"]:
            self._push(words[2:], invocation.at)
        elif _READ_ONLY_COMMAND.fullmatch(line) or (
            self.corosync_predicted_separately and _COROSYNC_COMMAND.match(line)
        ):
            return
        elif file is None:
            if not self._operate(invocation, words):
                self._configure(self.draft, invocation)
                self.draft.commit(invocation.at)
        else:
            if file not in self.files:
                self.files[file] = self._copy()
            # `pcs -f FILE` edits the draft of that copy, which is committed when the file is pushed.
            self._configure(self.files[file][0], invocation)

    def finish(self) -> None:
        """Pushes each copy of the CIB that was changed but not pushed, and records that assumption."""
        for name, (copy, _) in list(self.files.items()):
            if copy.edit_spans:
                self.draft.simulation.assumed.append(f"the file '{name}' is pushed to the cluster")
                self._push([name], max(copy.edit_spans.values(), key=lambda at: at.start))

    def _copy(self) -> tuple[ConfigurationDraft, int]:
        """Returns a new entry for `files`: a draft of the current CIB, and the number of commits so far."""
        return ConfigurationDraft(self.draft.simulation, self.draft.targets), len(
            self.draft.simulation.commits
        )

    def _push(self, words: list[str], at: Span) -> None:
        """Applies `pcs cluster cib-push`; `words` are its arguments."""
        name = next((basename(word) for word in words if "=" not in word), "")
        if name not in self.files:
            raise UnpredictableError("the content of the pushed file is not in this text")
        copy, commits_at_copy = self.files[name]
        # `diff-against=` pushes only the differences, which is the same as a whole push only if nothing was
        # committed since the copy. `scope=` pushes one section.
        partly = any("=" in word and word != "scope=configuration" for word in words)
        if partly and (
            commits_at_copy != len(copy.simulation.commits) or "scope=" in " ".join(words)
        ):
            raise UnpredictableError("only a part of the file is pushed")
        if commits_at_copy != len(copy.simulation.commits):
            # The push reverts what has been changed since the copy was made.
            current, pushed = copy.simulation.pacemaker.configuration, copy.cib.configuration
            copy.edit_spans = (
                dict.fromkeys(changed_parts(config_objects(current), config_objects(pushed)), at)
                | copy.edit_spans
            )
        copy.commit(at)
        self.files[name] = copy, len(copy.simulation.commits)
        self.draft.reload()

    def _configure(self, draft: ConfigurationDraft, invocation: Invocation) -> None:
        """Applies a command to a draft, with the handler that `hadoctor check` uses to read pcs
        commands."""
        words = [word.text for word in invocation.words]
        if words[0] == "cluster" and not re.search("-(?:remote|guest)", " ".join(words[:3])):
            raise UnpredictableError(_UNKNOWN_EFFECT)
        if words[1:2] == ["create"] and words[2:] and draft.cib.find(words[2]):
            raise ExistsError(words[2])
        if words[0] == "node" and words[2:]:
            # This raises RejectedError for an unknown node.
            draft.node(words[2])
        with draft.command(invocation.at) as cib:
            before = canonical(cib.configuration)
            # The handlers record their refusals and doubts in the lists of `cib.notices`. Those of earlier
            # commands are dropped.
            for notices in cib.notices:
                notices.clear()
            try:
                if (
                    find_handler(invocation) is None
                    or words[0] in ("quorum", "booth")
                    or words[1] == "sbd"
                ):
                    raise UnpredictableError(_UNKNOWN_EFFECT)
                run_command(cib, invocation)
            except InvalidCommandError as error:
                raise RejectedError(f"{error.why}{did_you_mean(error.suggestion)}") from None
            except NotUnderstoodError as error:
                raise UnpredictableError(f"the command was not understood: {error.why}") from None
            if refused := [
                refusal for refusal in cib.notices.refusals if refusal.rejects_configuration
            ]:
                raise RejectedError(refusal_note(refused[0]).text)
            if cib.notices.unchecked:
                raise UnpredictableError(_UNKNOWN_EFFECT)
            removes = not {"delete", "remove"}.isdisjoint(words[1:3])
            if cib.notices.undefined_names or (removes and canonical(cib.configuration) == before):
                raise RejectedError("the object to remove is not in the configuration")

    def _operate(self, invocation: Invocation, words: list[str]) -> bool:
        """Applies a command that operates the cluster, such as a move or a cleanup.

        Returns False if the command still has to be applied to the configuration."""
        draft, at, options = self.draft, invocation.at, invocation.options
        settings = dict(word.split("=", 1) for word in words[2:] if "=" in word)
        names = [word for word in words[2:] if "=" not in word]
        if node_command := _NODE_COMMAND.match(" ".join(words)):
            nodes = all_nodes(draft) if "--all" in options else names
            # Group 1 is the prefix `un`, which removes the attribute that group 2 names.
            set_node_attribute(draft, nodes, node_command[2], "" if node_command[1] else "on", at)
            return True
        verb = words[1] if words[0] in ("resource", "stonith") else ""
        if verb == "failcount" and names[:1] == ["reset"]:
            verb, names = "cleanup", names[1:]
        name, node, *_ = *names, "", ""
        promoted = "--promoted" in options or "--master" in options
        if "lifetime" in settings:
            draft.simulation.assumed.append(LIFETIME_ASSUMPTION)
        if verb in ("cleanup", "refresh"):
            node_option = options["--node"].value if "--node" in options else None
            clean_up(
                draft, name, node_option.text if node_option else settings.get("node", node), at
            )
        elif verb in ("move", "move-with-constraint") and name:
            move_resource(draft, name, node, at, promoted=promoted)
            if verb == "move" and (draft.targets.pcs.since("0.11") or "--autodelete" in options):
                self._remove_move_constraint(name, at)
        elif verb == "ban" and name:
            ban_resource(draft, name, node, at, promoted=promoted)
        elif verb == "clear" and name and "--expired" not in options:
            clear_constraints(draft, name, node, at)
        elif verb == "restart" and name and not node:
            self._restart(name, at)
        else:
            if verb in ("delete", "remove") and "--force" not in options:
                self._stop_before_delete(names, at)
            return False
        return True

    def _remove_move_constraint(self, name: str, at: Span) -> None:
        """Removes the constraint of a move, as pcs does since 0.11 once the resource has arrived."""
        constraints = self.draft.cib.section("constraints").children
        with self.draft.command(at) as cib:
            for added in [
                constraint for constraint in constraints if constraint.source is at.source
            ]:
                cib.remove(added)
        self.draft.commit(at)
        simulation, moved = (
            self.draft.simulation,
            resources.with_descendants(self.draft.resource(name)),
        )
        # If removing the constraint causes an action for the resource, it would not stay on its new node.
        actions = (action for last in simulation.commits[-1:] for action in last.actions)
        if {resource.id for resource in moved}.intersection(action.resource for action in actions):
            text = f"'{name}' would move back, so pcs refuses this; use move-with-constraint"
            simulation.warnings.append(PredictionNote(text, original_span(at)))

    def _set_target_role(self, names: list[str], role: str, at: Span) -> None:
        with self.draft.command(at) as cib:
            for name in names:
                resources.set_meta(cib, self.draft.resource(name), "target-role", role, at)
        self.draft.commit(at)

    def _restart(self, name: str, at: Span) -> None:
        """Applies `pcs resource restart` as two commits: one stops the resource, and one restores its
        target-role."""
        resource = self.draft.resource(name)
        if not running_nodes(self.draft, resource):
            raise RejectedError(f"'{name}' is not running")
        ancestors = resources.enclosing_resources(self.draft.cib, resource)
        restarted = ancestors[-1] if ancestors and ancestors[-1].tag != "group" else resource
        role = resources.setting_value(restarted, resources.META, "target-role") or ""
        self._set_target_role([restarted.id], "Stopped", at)
        self._set_target_role([restarted.id], role, at)

    def _stop_before_delete(self, names: list[str], at: Span) -> None:
        """Stops resources before they are deleted. Their constraints still apply, so their dependents stop
        too."""
        active = [name for name in names if running_nodes(self.draft, self.draft.resource(name))]
        self._set_target_role(active, "Stopped", at)
