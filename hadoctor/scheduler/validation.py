"""Lets crm_simulate validate each configuration only once, as that takes nearly half of the time of a run."""

from __future__ import annotations

import re
from collections.abc import Callable
from hashlib import sha256

from hadoctor.util.sandbox import SandboxResult

_SCHEMA = re.compile(rb'\s*(?:<\?xml[^>]*>\s*)?<cib\s(?:[^>]*\s)?validate-with="([^"]*)"')
_LAYOUT = re.compile(rb'(?<=>)\s+(?=<)|(?<=") (?=/>)')
_NO_SCHEMA = b"none"


class ValidatedConfigurations:
    """Remembers the configurations that one scheduler has accepted. The status needs no validation: the
    schema allows anything there."""

    def __init__(self) -> None:
        self._accepted: set[tuple[bytes, bytes]] = set()
        self._current_schemas: set[bytes] = set()
        """The schemas that the scheduler has kept. It needs validation to upgrade a CIB with any other."""

    def run(self, cib: bytes, simulate: Callable[[bytes], SandboxResult]) -> SandboxResult:
        """Returns the result of `simulate` for the CIB, without a needless validation."""
        schema = _schema_of(cib)
        if schema in (b"", _NO_SCHEMA) or not (digest := _configuration_digest(cib)):
            return simulate(cib)
        if schema in self._current_schemas and (schema, digest) in self._accepted:
            result = simulate(_with_schema(cib, _NO_SCHEMA))
            # A run that fails is repeated, so that its error is about the real CIB.
            if not result.code:
                written = {name: _with_schema(xml, schema) for name, xml in result.written.items()}
                return result._replace(written=written)
        result = simulate(cib)
        if not result.code:
            self._accepted.add((schema, digest))
            if schema in map(_schema_of, result.written.values()):
                self._current_schemas.add(schema)
        return result


def _schema_of(xml: bytes) -> bytes:
    match = _SCHEMA.match(xml)
    return match[1] if match else b""


def _with_schema(xml: bytes, schema: bytes) -> bytes:
    match = _SCHEMA.match(xml)
    return xml[: match.start(1)] + schema + xml[match.end(1) :] if match else xml


def _configuration_digest(cib: bytes) -> bytes:
    """Returns a hash of the configuration without its layout, which crm_simulate changes; empty if there is
    no configuration."""
    start, end = cib.find(b"<configuration"), cib.rfind(b"</configuration>")
    return sha256(_LAYOUT.sub(b"", cib[start:end].rstrip())).digest() if 0 <= start < end else b""
