"""Commits a change of the CIB, unless somebody has changed the cluster since the plan. It also runs on the
nodes, under Python 3.6.

The patch names the version of the CIB that was checked, so Pacemaker itself rejects it after any other
update. Patches and copies of the CIB have secrets, so they are files in the journal, and never arguments."""

from __future__ import annotations

import os
import time
import xml.etree.ElementTree as ET

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN, values_by_stand_in, with_stand_ins
from hadoctor.collect.probe.world import ENVIRONMENT, CommandResult
from hadoctor.facts import Unknown
from hadoctor.repair.on_node.crm_mon import read_status
from hadoctor.repair.on_node.journal import EntryState, Journal
from hadoctor.repair.on_node.records import CommitRecord
from hadoctor.repair.on_node.waiting import is_controller_idle
from hadoctor.repair.work.cib_fingerprint import fingerprint, temporary_stops
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import STOP_LIMIT, Commit
from hadoctor.util.formats import TEMPORARY_STOP
from hadoctor.util.masks import Masks

BEFORE, AFTER = "before.xml", "after.xml"
"""The CIB before and after the change, in the directory of its journal entry."""
CHANGED = "the cluster has changed since the plan"
ATTEMPTS = 20
TIMEOUT = 30.0
_PATCH = "patch.xml"
_COMMITTED = "committed"
"""An empty file that is written once Pacemaker has accepted the patch."""
_VERSION = ("admin_epoch", "epoch", "num_updates")
_PENDING = "lrm_rsc_op[@op-status='-1'][@interval='0']"
_POLL_SECONDS = 0.3
"""Pacemaker's tools can only wait for the whole cluster, so the stop of some resources is polled."""
_IDLE_PATIENCE = 15.0
"""Seconds after which an idle controller is not expected to stop a resource any more."""


class Committer:
    """Works for one entry of the journal. Its methods raise RefusedError."""

    def __init__(self, journal: Journal, identity: str) -> None:
        self._journal, self._identity = journal, identity
        self._masks = Masks(())

    def prepare(self, step: Commit) -> CommitRecord:
        """Saves the CIB, and applies the patch to a copy, so that Pacemaker's objections come before any
        change."""
        cib = self._unchanged_cib(step)
        self._journal.save_file(self._identity, BEFORE, cib)
        self._journal.save_file(self._identity, AFTER, cib)
        for patch in filter(None, (step.stop_patch, step.patch)):
            copy = self._journal.fetch(self._identity, AFTER)
            result = self._patch(step, patch, copy, CIB_file=self._path(AFTER))
            if not result.ok:
                raise RefusedError(f"Pacemaker rejects the change: {self._error(result)}")
        return CommitRecord(step.to_stop if step.stop_patch else (), step.undoes)

    def commit(self, step: Commit) -> None:
        if step.stop_patch:
            self._commit(step, step.stop_patch, ())
            self._await_stop(step)
        self._commit(step, step.patch, step.to_stop)
        self._journal.save_file(self._identity, _COMMITTED, b"")
        undone = self._journal.get(step.undoes)
        if undone is not None:
            self._journal.save(undone._replace(state=EntryState.UNDONE, why=""))

    def is_committed(self) -> bool:
        """Returns whether the cluster has got the change. This process may have been killed before it could
        note that, so the CIB is asked too. If it does not answer, the change may have been made."""
        if os.path.exists(self._path(_COMMITTED)):
            return True
        try:
            now = _elements(self._query())
            before, after = (
                _elements(self._journal.fetch(self._identity, name)) for name in (BEFORE, AFTER)
            )
        except RefusedError:
            return True
        return after - before <= now and now.isdisjoint(before - after)

    def take_back_stop(self, record: CommitRecord) -> None:
        """Removes the temporary stop of a change that was not committed."""
        if not record.stopped:
            return
        stops = list(temporary_stops(ET.fromstring(self._query())))
        for name in record.stopped:
            for stop in stops:
                if stop.get("id") in (TEMPORARY_STOP + name, f"{TEMPORARY_STOP}{name}-role"):
                    text = ET.tostring(ET.Element(stop.tag, id=stop.attrib["id"]), "unicode")
                    result = self._run("cibadmin", "--delete", "--xml-text", text)
                    if not result.ok:
                        raise RefusedError(f"{name} is still stopped: {self._error(result)}")

    def _commit(self, step: Commit, patch: str, inactive: tuple[str, ...]) -> None:
        for _ in range(ATTEMPTS):
            cib = self._unchanged_cib(step)
            # If one starts after this, the CIB's version changes, and the patch fails.
            if inactive and (_running(inactive, self._status()) or self._unprobed(inactive, cib)):
                raise RefusedError(f"{CHANGED}: a resource that must be stopped for it is running")
            result = self._patch(step, patch, cib)
            if result.ok:
                return
            if _version(self._query()) == _version(cib):
                raise RefusedError(f"Pacemaker rejects the change: {self._error(result)}")
        raise RefusedError("the CIB is updated too often for a safe commit")

    def _await_stop(self, step: Commit) -> None:
        start = last_busy = time.monotonic()
        while True:
            status = self._status()
            running = _running(step.to_stop, status) or self._unprobed(step.to_stop, self._query())
            if not running:
                return
            for failure in status.findall("failures/failure[@task='stop']"):
                if failure.get("op_key", "").rpartition("_stop_")[0] in running:
                    raise RefusedError(
                        f"{failure.get('op_key')} has failed on {failure.get('node')}"
                    )
            now = time.monotonic()
            last_busy = last_busy if is_controller_idle() else now
            if now > min(start + STOP_LIMIT, last_busy + _IDLE_PATIENCE):
                raise RefusedError(f"{running[0]} has not stopped")
            time.sleep(_POLL_SECONDS)

    def _unprobed(self, names: tuple[str, ...], cib: bytes) -> list[str]:
        """Returns the resources whose history somebody has erased since the change began. They look stopped
        until their probes have ended."""
        before, now = _recorded(self._journal.fetch(self._identity, BEFORE)), _recorded(cib)
        erased = {name for node in now for name in before.get(node, set()) - now[node]}
        return [name for name in names if name in erased]

    def _status(self) -> ET.Element:
        status = read_status()
        if isinstance(status, Unknown):
            raise RefusedError(status.why)
        return status

    def _unchanged_cib(self, step: Commit) -> bytes:
        cib = self._query()
        if fingerprint(with_stand_ins(cib, step.key), step.records, step.patch) != step.fingerprint:
            raise RefusedError(CHANGED)
        return cib

    def _patch(self, step: Commit, patch: str, cib: bytes, **variables: str) -> CommandResult:
        data = self._completed_patch(step, patch, cib)
        self._masks = Masks([cib, data])
        self._journal.save_file(self._identity, _PATCH, data)
        try:
            return self._run("cibadmin", "--patch", "--xml-file", self._path(_PATCH), **variables)
        finally:
            self._journal.drop(self._identity, _PATCH)

    def _completed_patch(self, step: Commit, patch: str, cib: bytes) -> bytes:
        """Returns the patch for this version of the CIB, with the real secrets."""
        root = ET.fromstring(patch)
        if STAND_IN.search(patch):
            secrets = values_by_stand_in(cib, step.key)
            if step.undoes:
                secrets.update(
                    values_by_stand_in(self._journal.fetch(step.undoes, BEFORE), step.key)
                )
            for element in root.iter():
                for name, text in element.items():
                    if STAND_IN.search(text):
                        if text not in secrets:
                            raise RefusedError("a masked value is not known on this node")
                        element.set(name, secrets[text])
        source, version = _version(cib), ET.Element("version")
        ET.SubElement(version, "source", source)
        ET.SubElement(
            version, "target", source, epoch=str(int(source["epoch"]) + 1), num_updates="0"
        )
        root.insert(0, version)
        return ET.tostring(root, "unicode").encode()

    def _query(self) -> bytes:
        result = self._run("cibadmin", "--query")
        if not result.ok:
            raise RefusedError(f"the CIB cannot be read: {self._error(result)}")
        return result.out.encode()

    def _run(self, name: str, *arguments: str, **variables: str) -> CommandResult:
        program = find_program(name)
        if isinstance(program, Unknown):
            raise RefusedError(program.why)
        result = run_program(
            (program, *arguments), TIMEOUT, environment={**ENVIRONMENT, **variables}
        )
        if isinstance(result, Unknown):
            raise RefusedError(result.why)
        return result

    def _error(self, result: CommandResult) -> str:
        """Returns the program's own message. Its other lines may quote the CIB."""
        lines = [line for line in result.err.splitlines() if line.startswith(("Call ", "cibadmin"))]
        return self._masks.line(lines[0]) if lines else f"exit code {result.code}"

    def _path(self, name: str) -> str:
        return os.path.join(self._journal.folder, self._identity, name)


def saved_cibs(journal: Journal, identity: str, key: str) -> tuple[bytes, bytes]:
    """Returns the CIB before and after a change, with stand-ins for their secrets."""
    if journal.get(identity) is None:
        raise RefusedError(f"unknown change {identity!r}")
    before, after = (with_stand_ins(journal.fetch(identity, name), key) for name in (BEFORE, AFTER))
    return before, after


def _running(names: tuple[str, ...], status: ET.Element) -> list[str]:
    """Returns those of the primitives and bundles that have not finished stopping."""
    active = {
        element.get("id", "").partition(":")[0]
        for element in status.findall("resources//*")
        if element.tag in ("resource", "bundle")
        if not all(map(_is_stopped, element.iter("resource")))
    }
    return [name for name in names if name in active]


def _is_stopped(resource: ET.Element) -> bool:
    """A stop that is under way replaces the record of the start. If no monitor has been recorded, crm_mon
    then shows the resource on no node, and only the role "Stopping" tells the difference."""
    return resource.get("role") == "Stopped" and resource.find("node") is None


def _recorded(cib: bytes) -> dict[str, set[str]]:
    """Returns for each member the resources that have a result on record, and no action under way."""
    return {
        state.get("id", ""): {
            history.get("id", "").partition(":")[0]
            for history in state.iter("lrm_resource")
            if len(history) and history.find(_PENDING) is None
        }
        for state in ET.fromstring(cib).findall("status/node_state[@join='member']")
    }


def _version(cib: bytes) -> dict[str, str]:
    root = ET.fromstring(cib)
    return {name: root.get(name, "0") for name in _VERSION}


def _elements(cib: bytes) -> set[object]:
    """Returns each element of the configuration with its attributes and its parent, and the order of the
    members of each group and set."""
    found: set[object] = set()
    for parent in ET.fromstring(cib).findall("configuration//*"):
        found.update((parent.get("id"), child.tag, *sorted(child.items())) for child in parent)
        if parent.tag in ("group", "resource_set"):
            found.add((parent.get("id"), *(child.get("id") for child in parent)))
    return found
