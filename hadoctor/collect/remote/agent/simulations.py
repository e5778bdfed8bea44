"""The agent behind `remote.simulator`: runs crm_simulate on copies of a CIB, and changes nothing.

The CIB that arrives has asterisks instead of passwords. The scheduler would treat them as changed
parameters and restart their resources. So the passwords are restored for the run, and masked in its
results."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from xml.etree.ElementTree import Element, ParseError, fromstring, tostring

from hadoctor.collect.probe.programs import end_running_programs, find_program, run_program
from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN
from hadoctor.collect.probe.world import ENVIRONMENT, SCRATCH_VARIABLES
from hadoctor.facts import Unknown
from hadoctor.util.masks import Masks
from hadoctor.util.sandbox import Sandbox, SandboxJob, SandboxResult

PROGRAMS = frozenset(("crm_simulate", "crm_mon"))
_STARS = re.compile(r"\*{3}|\A\*+\Z")
"""Matches a masked value: one with three asterisks in a row, or with nothing else."""


class Secrets:
    """The parameters of a CIB that are masked before they leave the node. Raises ParseError for invalid
    XML."""

    def __init__(self, cib: bytes) -> None:
        self._masks = Masks([cib])
        masked = self._masks.text(cib)
        parameters = [_parameters(fromstring(text)) for text in (cib, masked)]
        self._real = {
            (owner, shown.get("name"), shown.get("value")): real.get("value", "")
            for (_, real), (owner, shown) in zip(*parameters)  # noqa: B905 - Python 3.6
            if real.get("value") != shown.get("value")
        }
        """The real value of each masked parameter, by its owner's ID, its name and its masked value."""
        self._shown = {(name, real): stars or "" for (_, name, stars), real in self._real.items()}
        """The masked value of each such parameter, by its name and its real value."""
        self._stars = {(owner, name): stars or "" for owner, name, stars in self._real}
        """The same by its owner's ID and its name, for a CIB that has stand-ins instead."""

    def unmask(self, cib: bytes) -> bytes:
        """Returns the CIB with the real values instead of the masked ones."""
        if not self._real:
            return cib
        root = fromstring(cib)
        for owner, pair in _parameters(root):
            name, value = pair.get("name"), pair.get("value", "")
            if STAND_IN.fullmatch(value):
                value = self._stars.get((owner, name), value)
            real = self._real.get((owner, name, value))
            if real is not None:
                pair.set("value", real)
        return tostring(root)

    def mask_result(self, result: SandboxResult) -> SandboxResult:
        """Returns the result with its secrets masked. In its files, only the values that `unmask` has
        restored need masking: the rest is derived from the CIB that the client sent."""
        written = {option: self._mask_file(data) for option, data in result.written.items()}
        return SandboxResult(
            result.code, self._masks.text(result.out), self._masks.messages(result.err), written
        )

    def _mask_file(self, data: bytes) -> bytes:
        """Masks the secrets in an output file. A CIB has parameters as elements, a transition graph as
        attributes."""
        if not self._real:
            return data
        root = fromstring(data)
        for element in root.iter():
            for key, value in element.items():
                name = element.get("name") if key == "value" and element.tag == "nvpair" else key
                element.set(key, self._shown.get((name, value), value))
        return tostring(root)


def _parameters(root: Element) -> Iterator[tuple[str | None, Element]]:
    """Yields each parameter with the ID of its resource, template or operation.

    The parameter's own ID is not used, because it depends on the shell that wrote the CIB."""
    for owner in root.iterfind("configuration/resources//*[instance_attributes]"):
        for pair in owner.iterfind("instance_attributes/nvpair"):
            yield owner.get("id"), pair


def _needs_secrets(cib: bytes) -> bool:
    """Returns whether the CIB has a masked parameter that the cluster has used.

    The scheduler compares the parameters with the digests in the operation history. Only a history that a
    real cluster wrote, and not crm_simulate, has digests of the real values. So the saved CIB of a stopped
    cluster can be simulated with asterisks."""
    try:
        root = fromstring(cib)
    except ParseError:
        return False  # The scheduler says what is wrong with it.
    origins = {operation.get("crm-debug-origin") for operation in root.iter("lrm_rsc_op")}
    values = (pair.get("value", "") for _, pair in _parameters(root))
    return bool(origins - {None, "crm_simulate"}) and any(map(_STARS.search, values))


@lru_cache(maxsize=1)
def _secrets() -> Secrets | Unknown:
    """Returns the secrets in the node's live CIB."""
    program = find_program("cibadmin")
    result = program if isinstance(program, Unknown) else run_program((program, "--query"), 8.0)
    if isinstance(result, Unknown):
        return result
    if not result.ok:
        return Unknown(f"cibadmin failed with exit code {result.code}")
    try:
        return Secrets(result.out.encode())
    except ParseError:
        return Unknown("the output of cibadmin is not valid XML")


def _run(
    name: str, arguments: list[str], reads: dict[str, bytes], writes: list[str], limit: float
) -> SandboxResult | str:
    """Runs a program of `PROGRAMS` with the real passwords, and returns its masked result or an error
    message. The parameters are the fields of a `SandboxJob`."""
    program = find_program(name, PROGRAMS)
    if isinstance(program, Unknown):
        return program.why
    secrets = _secrets()
    if isinstance(secrets, Unknown):
        if any(map(_needs_secrets, reads.values())):
            return f"cannot simulate without the passwords in the CIB: {secrets.why}"
        secrets = Secrets(b"<cib/>")
    files = {option: secrets.unmask(data) for option, data in reads.items()}
    result = _sandbox.run(SandboxJob(program, arguments, files, writes, limit))
    return result if isinstance(result, str) else secrets.mask_result(result)


_sandbox = Sandbox(ENVIRONMENT, SCRATCH_VARIABLES)


def finish() -> None:
    _sandbox.close()
    end_running_programs()


QUESTIONS = {"run": _run, "forget": _secrets.cache_clear}
"""The remote calls that `agent.server` serves, by name. It calls `finish` when the connection ends."""
