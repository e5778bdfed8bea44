"""Tells whether a generated folder still matches a description, whichever release has written it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from hashlib import sha256

from hadoctor.generate.installed import raise_config_version
from hadoctor.generate.manifest import MANIFEST_NAME, parse_manifest

_NOT_CONFIGURATIONS = ("README.md", "install-", "services.toml")
"""How the names of the files begin that do not define the cluster."""


def has_drifted(
    files: Mapping[str, bytes],
    description_name: str,
    description: bytes,
    read: Callable[[str], bytes],
) -> bool:
    """Returns whether somebody has changed the folder or its description. `files` is what this release
    generates. `read` returns a file of the folder, which is empty if it is missing."""
    sums = parse_manifest(read(MANIFEST_NAME))

    def is_recorded(name: str, data: bytes) -> bool:
        return sha256(data).hexdigest() == sums[name] if name in sums else not data

    different = {name: old for name in files if (old := read(name)) != files[name]}
    if not sums or not all(is_recorded(name, old) for name, old in different.items()):
        return bool(different)
    if description_name in sums:
        old = read(description_name)
        # The comments of a description that was made from options differ between releases.
        is_same = is_recorded(description_name, old) and _statements(old) == _statements(
            description
        )
        return bool(different) and not is_same
    # A folder that was generated from its own description has no checksum for it.
    return any(
        _statements(raise_config_version(files[name], old)) != _statements(old)
        for name, old in different.items()
        if not name.startswith(_NOT_CONFIGURATIONS)
    )


def _statements(data: bytes) -> list[bytes]:
    lines = (line.strip() for line in data.splitlines())
    return [line for line in lines if line and not line.startswith(b"#")]
