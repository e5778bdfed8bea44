"""All options of corosync.conf, with the types, ranges and keywords that the daemon accepts. An option
that releases treat differently has one `Option` for each range of releases.

The modules `totem`, `timers`, `links`, `nodes`, `logging` and `system` each list a part of the
options. A `Schema` has the options of one release, and `suggestions` explains the names that it lacks."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cache

from hadoctor.model.option import Kind, Option
from hadoctor.model.options import links, logging, nodes, system, timers, totem
from hadoctor.target import Target

OPTIONS: tuple[Option, ...] = (
    *totem.OPTIONS,
    *timers.OPTIONS,
    *links.OPTIONS,
    *nodes.OPTIONS,
    *logging.OPTIONS,
    *system.OPTIONS,
)
RING_ADDRESS = r"ring\d+_addr"


class Schema:
    """Every option that one release knows. Sections are schema paths (`totem.interface`)."""

    def __init__(self, target: Target) -> None:
        self.target = target
        self.options = {option.path: option for option in OPTIONS if option.applies_to(target)}
        self._keys: dict[str, list[str]] = {}
        self._sections_by_key: dict[str, list[str]] = {}
        for option in self.options.values():
            self._keys.setdefault(option.section, []).append(option.key)
            self._sections_by_key.setdefault(option.key, []).append(option.section)
        self.sections = set(self._keys)
        """The paths of all sections that contain an option, directly or in a subsection."""
        for section in tuple(self.sections):
            while section := section.rpartition(".")[0]:
                self.sections.add(section)

    def option(self, section: str, key: str) -> Option | None:
        """Returns the option `key` of a section. None means that corosync stores the key but ignores it."""
        if "." in key:
            return None  # corosync stores a key with a dot under that path, but it has no effect
        option = self.options.get(f"{section}.{key}" if section else key)
        if option is not None:
            return option
        if section == "nodelist.node" and re.fullmatch(RING_ADDRESS, key):
            return self.options.get("nodelist.node.ringX_addr")
        if section == "quorum.device.heuristics" and key.startswith("exec_"):
            return self.options.get("quorum.device.heuristics.exec_NAME")
        if section.startswith("resources.process."):
            return self.options.get(f"resources.process.NAME.{key}")
        return None

    def keys(self, section: str) -> Sequence[str]:
        """Returns the names of the options of a section."""
        return self._keys.get(section, ())

    def sections_with_option(self, key: str) -> Sequence[str]:
        """Returns the sections that have an option of this name."""
        return self._sections_by_key.get(key, ())

    def kind_of(self, section: str, key: str, state: str) -> Kind:
        """Returns the type with which corosync stores the key. Usually it depends on the whole path, but in
        `resources` only on the key. `state` is the state of corosync's parser, named after the innermost
        enclosing section that the parser treats specially, such as `resources.system`."""
        if state == "resources" and key == "watchdog_timeout":
            return Kind.U32
        if key == "poll_period" and state in self._polled_sections:
            return Kind.U64
        option = self.option(section, key)
        return option.kind if option else Kind.TEXT

    @property
    def _polled_sections(self) -> tuple[str, ...]:
        """Returns the sections in which poll_period is a number."""
        memory = ("resources.system.memory_used", "resources.process.memory_used")
        if self.target.before("3.0"):
            return memory
        return ("resources.system", "resources.process", *memory)


@cache
def schema_for(target: Target) -> Schema:
    return Schema(target)
