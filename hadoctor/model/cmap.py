"""The flat, typed map (cmap) in which corosync stores a file, built in the same way as by corosync's
parser.

Sections are only prefixes of paths, with a few exceptions: `interface` is collected and stored under its
link number when it closes, `node` under its position, and `logger_subsys` under its subsystem. Everything
else goes directly into the map, and if a key is repeated, its last value applies. Anything that corosync
cannot store becomes a fault. This behaviour was tested on each release of corosync with
`corosync-cmapctl`."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple

from hadoctor.model.c_numbers import parse_dscp, strtol
from hadoctor.model.option import Kind, Option
from hadoctor.model.options import Schema, schema_for
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Document, Pair, Section
from hadoctor.target import Target

PATH_MAX = 255
"""Corosync rejects paths of this length or more."""
KEY_CHARACTERS = frozenset("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/:")

# The state sections: those that put corosync's parser into a state of its own, which changes how the keys
# inside them are read. All other sections keep the state of the enclosing section.
_STATE_SECTIONS = frozenset(
    (
        "totem totem.interface totem.interface.member quorum quorum.device nodelist nodelist.node"
        " logging.logger_subsys logging.logging_daemon uidgid resources resources.system"
        " resources.system.memory_used resources.process resources.process.memory_used"
    ).split()
)
_INTERFACE_KEYS = "bindnetaddr mcastaddr broadcast mcastport ttl"
_INTERFACE_KEYS_V2 = frozenset(f"ringnumber {_INTERFACE_KEYS}".split())
_INTERFACE_KEYS_V3 = frozenset(
    (
        f"linknumber {_INTERFACE_KEYS} knet_link_priority knet_ping_interval knet_ping_timeout"
        " knet_ping_precision knet_pong_count knet_transport"
    ).split()
)


class FaultKind(Enum):
    """The reason why corosync cannot store a key or a section."""

    NOT_A_NUMBER = "not a number"
    OUT_OF_RANGE = "number out of range"
    BAD_DSCP = "not a DSCP value"
    BAD_NAME = "key that cannot be stored"
    PATH_TOO_LONG = "path too long"
    FOREIGN_IN_UIDGID = "foreign key in uidgid"
    FOREIGN_IN_MEMBER = "foreign key in member"
    SUBSECTION = "section inside a section that takes none"
    NO_SUBSYS = "logger_subsys without subsys"
    NO_NAME = "logging_daemon without name"
    NO_RING0 = "node without ring0_addr"


class CmapFault(NamedTuple):
    """A part of the file that corosync cannot store. `rejects_file` is True if corosync rejects the whole
    file because of it."""

    kind: FaultKind
    at: Span
    path: str
    rejects_file: bool = True
    option: Option | None = None
    pair: Pair | None = None
    section: Section | None = None


class Entry(NamedTuple):
    """A key of the map, with its value and the line that sets it. `schema_path` is the path without link
    numbers, node positions and subsystem names."""

    path: str
    value: int | str
    pair: Pair
    section: Section
    schema_path: str
    option: Option | None

    @property
    def number(self) -> int | None:
        return self.value if isinstance(self.value, int) else None

    @property
    def text(self) -> str:
        return self.pair.value

    @property
    def span(self) -> Span:
        return self.pair.value_span


class Cmap(NamedTuple):
    """The map that results from a file, and the parts of the file that could not be stored."""

    entries: dict[str, Entry]
    """The final map: each path with its last value."""
    stored_entries: tuple[Entry, ...]
    """All stored entries in order, including those that a later key replaced."""
    faults: tuple[CmapFault, ...]
    unstored_paths: frozenset[str]
    """Schema paths of keys that are in the file but could not be stored."""

    def text(self, path: str) -> str | None:
        """Returns the text value of a key; None if the key is missing or was stored as a number."""
        entry = self.entries.get(path)
        return entry.value if entry is not None and isinstance(entry.value, str) else None

    def number(self, path: str) -> int | None:
        entry = self.entries.get(path)
        return entry.value if entry is not None and isinstance(entry.value, int) else None


def load(document: Document, target: Target) -> Cmap:
    loader = _Loader(schema_for(target))
    loader.read_tree(document.root)
    return Cmap(
        {entry.path: entry for entry in loader.stored},
        tuple(loader.stored),
        tuple(loader.faults),
        frozenset(loader.unstored_paths),
    )


class _Frame:
    """An open section during the walk. `node` is the section, and `state` the path of the innermost
    state section (see `_STATE_SECTIONS`)."""

    def __init__(self, node: Section, path: str, state: str) -> None:
        self.node = node
        self.path = path
        self.state = state
        self.unread_children = iter(node.children)


class _Loader:
    """Walks the syntax tree and stores its keys, like the callback of corosync's parser."""

    def __init__(self, release_schema: Schema) -> None:
        self.schema = release_schema
        target = release_schema.target
        self.is_corosync_2 = target.before("3.0")
        """Whether this is corosync 2, which skips a key with an invalid name instead of failing."""
        self.tracks_nesting = target.since("3.1.10")
        """Whether the parser tracks sections inside a state section (since 3.1.10). Such a section then
        only extends the path of its keys. Older parsers take its end for the end of an `interface` or
        `node`."""
        self.interface_keys = _INTERFACE_KEYS_V2 if self.is_corosync_2 else _INTERFACE_KEYS_V3
        self.stored: list[Entry] = []
        self.faults: list[CmapFault] = []
        self.unstored_paths: set[str] = set()
        """The schema paths of the keys that could not be stored."""
        self.node_number = 0
        """The position of the current node section in the nodelist, from 0."""
        self.has_ring0 = False
        """Whether the current node section has a ring0_addr so far."""
        self.link = 0
        """The link number of the open interface section."""
        self.interface: dict[str, Entry] = {}
        """The keys of the open interface section. They are stored at its end, when its link number is
        known."""
        self.members: list[Entry] = []
        """The `member` keys of the open interface section."""
        self.logging_entries: list[Entry] = []
        """The keys of the open logger_subsys or logging_daemon section."""
        self.names: dict[str, str] = {}
        """The values of that section's `subsys` and `name` keys."""

    def read_tree(self, root: Section) -> None:
        """Reads a section and everything inside it."""
        stack = [_Frame(root, "", "")]
        while stack:
            frame = stack[-1]
            for child in frame.unread_children:
                if isinstance(child, Pair):
                    self.read_pair(child, frame)
                elif isinstance(child, Section):
                    inner = self.open_section(child, frame)
                    if inner is not None:
                        stack.append(inner)
                        break
            else:
                stack.pop()
                if stack:
                    self.close_section(frame)

    def open_section(self, node: Section, parent: _Frame) -> _Frame | None:
        """Opens a section and returns its frame; None if its path is too long."""
        path = f"{parent.path}.{node.name}" if parent.path else node.name
        if len(parent.path) + len(node.name) + 1 >= PATH_MAX:
            self.faults.append(
                CmapFault(FaultKind.PATH_TOO_LONG, node.name_span, path, section=node)
            )
            return None
        state = path if path in _STATE_SECTIONS else parent.state
        if path == "totem.interface":
            self.link, self.interface, self.members = 0, {}, []
        elif path in ("logging.logger_subsys", "logging.logging_daemon"):
            self.logging_entries, self.names = [], {}
        elif path == "nodelist":
            self.node_number = 0
        elif path == "nodelist.node":
            self.has_ring0 = False
        elif state != path and (
            (state in ("uidgid", "totem.interface.member") and self.tracks_nesting)
            or (state == "logging.logger_subsys" and not self.tracks_nesting)
        ):
            # Since 3.1.10, uidgid and member take no subsections. Before that, logger_subsys takes none.
            self.faults.append(CmapFault(FaultKind.SUBSECTION, node.name_span, path, section=node))
        return _Frame(node, path, state)

    def read_pair(self, pair: Pair, frame: _Frame) -> None:
        """Stores a key, or collects it until its section ends."""
        key, path, state = pair.key, frame.path, frame.state
        full_path = f"{path}.{key}" if path else key
        if len(path) + len(key) + 1 >= PATH_MAX:
            self.faults.append(
                CmapFault(
                    FaultKind.PATH_TOO_LONG, pair.key_span, full_path, pair=pair, section=frame.node
                )
            )
            return
        # Up to 3.1.9 the state sections recognise their keys by name alone, at any depth.
        section = path if self.tracks_nesting or state not in ("nodelist.node", "uidgid") else state
        kind = self.schema.kind_of(section, key, state)
        option = self.schema.option(section, key)
        value = self.typed_value(kind, pair, full_path, option, frame)
        if value is None:
            return
        # The sections between the state section and the key, such as `a.b.`; usually empty.
        subpath = path[len(state) + 1 :] + "." if self.tracks_nesting and path != state else ""
        entry = Entry(
            path=full_path,
            value=value,
            pair=pair,
            section=frame.node,
            schema_path=f"{section}.{key}".lstrip("."),
            option=option,
        )
        match state:
            case "totem.interface" if path == state and key in self.interface_keys:
                if key in ("linknumber", "ringnumber"):
                    self.link = value if isinstance(value, int) else 0
                else:
                    self.interface[key] = entry
            case "totem.interface.member":
                if key != "memberaddr":
                    self.record_fault(FaultKind.FOREIGN_IN_MEMBER, pair, full_path, frame)
                self.members.append(entry)
            case "logging.logger_subsys" | "logging.logging_daemon":
                name = subpath + key
                if name == "subsys" or (name == "name" and state.endswith("daemon")):
                    self.names[name] = str(value)
                self.logging_entries.append(entry._replace(path=name))
            case "uidgid":
                if subpath or key not in ("uid", "gid"):
                    self.record_fault(FaultKind.FOREIGN_IN_UIDGID, pair, full_path, frame)
                else:
                    self.store_account(entry, key)
            case "nodelist.node":
                self.has_ring0 = self.has_ring0 or key == "ring0_addr"
                self.store(entry, f"nodelist.node.{self.node_number}.{subpath}{key}")
            case _:
                self.store(entry, full_path)

    def typed_value(
        self, kind: Kind, pair: Pair, path: str, option: Option | None, frame: _Frame
    ) -> int | str | None:
        """Returns the value converted to the type `kind`; records a fault and returns None if it is
        invalid."""
        text = pair.value
        if kind is Kind.DSCP:
            number = parse_dscp(text)
            if number is None:
                self.record_fault(FaultKind.BAD_DSCP, pair, path, frame, option)
            return number
        bounds = kind.bounds
        if bounds is None:
            return text
        number = strtol(text)
        if number is None:
            self.record_fault(FaultKind.NOT_A_NUMBER, pair, path, frame, option)
            return None
        lowest, highest = bounds
        if kind is Kind.U64 and -highest <= number < 0:
            return number + highest + 1  # strtoull takes a minus sign and wraps around
        if not lowest <= number <= highest:
            self.record_fault(FaultKind.OUT_OF_RANGE, pair, path, frame, option)
            return None
        return number

    def record_fault(
        self,
        kind: FaultKind,
        pair: Pair,
        path: str,
        frame: _Frame,
        option: Option | None = None,
    ) -> None:
        """Records that a pair cannot be stored."""
        at = pair.key_span if kind in _KEY_FAULTS else pair.value_span
        self.faults.append(
            CmapFault(
                kind=kind,
                at=at,
                path=path,
                rejects_file=True,
                option=option,
                pair=pair,
                section=frame.node,
            )
        )
        self.unstored_paths.add(f"{frame.path}.{pair.key}")

    def store(self, entry: Entry, path: str) -> None:
        """Stores an entry under `path`, or records a fault if corosync cannot store a key of that name."""
        path = path[: PATH_MAX - 1]
        if not is_storable(path):
            pair = entry.pair
            self.faults.append(
                CmapFault(
                    kind=FaultKind.BAD_NAME,
                    at=pair.key_span if pair.key else pair.span,
                    path=path,
                    rejects_file=not self.is_corosync_2,
                    option=None,
                    pair=pair,
                    section=entry.section,
                )
            )
            return
        self.stored.append(entry if entry.path == path else entry._replace(path=path))

    def store_account(self, entry: Entry, key: str) -> None:
        """Stores a uid or gid as a flag under the number of the account. Only the node can look up names,
        except root, which is always 0."""
        number = strtol(entry.text)
        name = "0" if entry.text == "root" else str(number) if number is not None else entry.text
        if is_storable(f"uidgid.config.{key}.{name}"):
            self.store(entry._replace(value=1), f"uidgid.config.{key}.{name}")

    def close_section(self, frame: _Frame) -> None:
        """Closes a section and stores the keys that were collected in it."""
        is_state_section = frame.path == frame.state
        match frame.state:
            case "totem.interface" if is_state_section or not self.tracks_nesting:
                for key, entry in self.interface.items():
                    self.store(entry, f"totem.interface.{self.link}.{key}")
                for number, entry in enumerate(reversed(self.members)):
                    self.store(entry, f"totem.interface.{self.link}.member.{number}")
                # Up to 3.1.9, the end of a subsection also gets here, while the interface section is still
                # open. corosync then discards the collected text values, but keeps the numeric ones until the
                # interface section itself ends.
                if not is_state_section:
                    self.interface = {
                        key: entry
                        for key, entry in self.interface.items()
                        if isinstance(entry.value, int)
                    }
            case "logging.logger_subsys" if is_state_section:
                if "subsys" not in self.names:
                    self.note_missing_key(FaultKind.NO_SUBSYS, frame)
                else:
                    self.store_logging_keys(
                        f"logging.logger_subsys.{self.names['subsys']}", ("subsys",)
                    )
            case "logging.logging_daemon" if is_state_section:
                self.store_logging_daemon(frame)
            case "nodelist.node" if is_state_section or not self.tracks_nesting:
                if self.is_corosync_2 and not self.has_ring0:
                    self.note_missing_key(FaultKind.NO_RING0, frame)
                self.node_number += 1

    def note_missing_key(self, kind: FaultKind, frame: _Frame) -> None:
        """Records that a section lacks a required key."""
        self.faults.append(CmapFault(kind, frame.node.head_span, frame.path, section=frame.node))

    def store_logging_daemon(self, frame: _Frame) -> None:
        """Stores a logging_daemon section. `name: corosync` means the logging section itself; corosync
        stores other names but does not use them."""
        name, subsys = self.names.get("name"), self.names.get("subsys")
        if name is None:
            self.note_missing_key(FaultKind.NO_NAME, frame)
        elif name != "corosync":
            suffix = f".{subsys}" if subsys is not None else ""
            self.store_logging_keys(f"logging.logging_daemon.{name}{suffix}", ("name", "subsys"))
        elif subsys is not None:
            self.store_logging_keys(f"logging.logger_subsys.{subsys}", ("subsys",), drop=("name",))
        else:
            self.store_logging_keys("logging", (), drop=("name",))

    def store_logging_keys(
        self, prefix: str, name_keys: tuple[str, ...], drop: tuple[str, ...] = ()
    ) -> None:
        """Stores the collected keys of a logging section below `prefix`, except the keys in `drop`.

        Corosync stores them in reverse order, so the first value of a repeated key applies. Only the
        `name_keys` get their last value."""
        name_entries = {
            entry.path: entry for entry in self.logging_entries if entry.path in name_keys
        }
        for entry in reversed(self.logging_entries):
            if entry.path not in name_keys and entry.path not in drop:
                self.store(entry, f"{prefix}.{entry.path}")
        for entry in name_entries.values():
            self.store(entry, f"{prefix}.{entry.path}")


_KEY_FAULTS = (FaultKind.FOREIGN_IN_UIDGID, FaultKind.FOREIGN_IN_MEMBER)
"""The faults that are reported at the key of a line; all others are reported at the value."""


def is_storable(path: str) -> bool:
    """Returns whether corosync can store a key of this name: it needs at least three characters, and only
    allowed ones."""
    return 3 <= len(path) <= PATH_MAX and KEY_CHARACTERS.issuperset(path)
