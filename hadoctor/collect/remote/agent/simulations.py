"""The agent behind `remote.simulator`: runs crm_simulate on copies of a CIB, and changes nothing.

The CIB that arrives has stars instead of passwords. The scheduler would take them for new parameters and
restart their resources, so the passwords are put back for the run, and taken out of its results.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from xml.etree.ElementTree import Element, ParseError, fromstring, tostring

from hadoctor.collect.probe.system import find, run
from hadoctor.collect.probe.world import ENVIRONMENT, SCRATCH
from hadoctor.facts import Unknown
from hadoctor.util.sandbox import Job, Result, Sandbox
from hadoctor.util.secrets import Masks

PROGRAMS = frozenset(("crm_simulate", "crm_mon"))
_STARS = re.compile(r"\*{3}|\A\*+\Z")


class Secrets:
    """The parameters of a CIB that do not leave the node as they are. Raises ParseError."""

    def __init__(self, cib: bytes) -> None:
        self._masks = Masks([cib])
        masked = self._masks.text(cib)
        both = [_parameters(fromstring(one)) for one in (cib, masked)]
        self._real = {
            (owner, shown.get("name"), shown.get("value")): real.get("value", "")
            for (_, real), (owner, shown) in zip(*both)  # noqa: B905 - Python 3.6
            if real.get("value") != shown.get("value")
        }
        self._shown = {(name, real): stars or "" for (_, name, stars), real in self._real.items()}

    def put_back(self, cib: bytes) -> bytes:
        if not self._real:
            return cib
        root = fromstring(cib)
        for owner, pair in _parameters(root):
            real = self._real.get((owner, pair.get("name"), pair.get("value")))
            if real is not None:
                pair.set("value", real)
        return tostring(root)

    def take_out(self, ran: Result) -> Result:
        """Whatever else the files contain has come from the other side."""
        written = {option: self._from_file(data) for option, data in ran.written.items()}
        return Result(ran.code, self._masks.text(ran.out), self._masks.messages(ran.err), written)

    def _from_file(self, data: bytes) -> bytes:
        """A CIB has parameters as elements, a transition graph as attributes."""
        if not self._real:
            return data
        root = fromstring(data)
        for one in root.iter():
            for key, value in one.items():
                name = one.get("name") if key == "value" and one.tag == "nvpair" else key
                one.set(key, self._shown.get((name, value), value))
        return tostring(root)


def _parameters(root: Element) -> Iterator[tuple[str | None, Element]]:
    """With the ID of their resource, template or operation. Their own IDs depend on the shell."""
    for owner in root.iterfind("configuration/resources//*[instance_attributes]"):
        for pair in owner.iterfind("instance_attributes/nvpair"):
            yield owner.get("id"), pair


def _needs_secrets(cib: bytes) -> bool:
    """Returns whether a parameter is masked that the cluster has used. Only its own history has digests of
    the real values: the saved CIB of a stopped cluster can be simulated with stars."""
    try:
        root = fromstring(cib)
    except ParseError:
        return False  # The scheduler says what is wrong with it.
    origins = {one.get("crm-debug-origin") for one in root.iter("lrm_rsc_op")}
    values = (pair.get("value", "") for _, pair in _parameters(root))
    return bool(origins - {None, "crm_simulate"}) and any(map(_STARS.search, values))


@lru_cache(maxsize=1)
def _secrets() -> Secrets | Unknown:
    program = find("cibadmin")
    ran = program if isinstance(program, Unknown) else run((program, "--query"), 8.0)
    if isinstance(ran, Unknown):
        return ran
    if not ran.ok:
        return Unknown(f"cibadmin failed with exit code {ran.code}")
    try:
        return Secrets(ran.out.encode())
    except ParseError:
        return Unknown("the output of cibadmin is not valid XML")


def _run(
    name: str, arguments: list[str], reads: dict[str, bytes], writes: list[str], limit: float
) -> Result | str:
    program = find(name, PROGRAMS)
    if isinstance(program, Unknown):
        return program.why
    secrets = _secrets()
    if isinstance(secrets, Unknown):
        if any(map(_needs_secrets, reads.values())):
            return f"cannot simulate without the passwords in the CIB: {secrets.why}"
        secrets = Secrets(b"<cib/>")
    files = {option: secrets.put_back(data) for option, data in reads.items()}
    ran = _sandbox.run(Job(program, arguments, files, writes, limit))
    return ran if isinstance(ran, str) else secrets.take_out(ran)


_sandbox = Sandbox(ENVIRONMENT, SCRATCH)
finish = _sandbox.close
QUESTIONS = {"run": _run}
