"""Reads an archive or folder once, and keeps only the files that a diagnosis uses."""

from __future__ import annotations

import heapq
import os
import re
import stat
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import chain, count

from hadoctor.collect.bundle import layouts
from hadoctor.collect.bundle.logs import condense_log
from hadoctor.collect.bundle.supportconfig import SUPPORTCONFIG_FILES, condense_topic_file
from hadoctor.collect.bundle.tree import LINKS_MAX, BundleFile, FileTree
from hadoctor.collect.inputs.archive import (
    SUFFIXES,
    ArchiveEntry,
    UnpackBudget,
    entries,
    folder_entries,
    is_archive,
    safe_entry_name,
    tar_entries,
)
from hadoctor.collect.inputs.compression import MIB, TruncatedError, UnpackError, is_compressed
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.logs.files import ArchiveLogs
from hadoctor.collect.probe.tasks.cib_backups import SCHEDULER_INPUT_NAME
from hadoctor.collect.probe.world import FileStat

FILE_MAX = 64 * MIB
KEPT_MAX = 256 * MIB
"""The maximum number of bytes that all kept files of a bundle may take in memory."""
OVERHEAD = 1024
"""The bytes of memory that a kept file costs besides its content."""
INPUTS_MAX = 32 * MIB
"""Maximum bytes to keep of the scheduler's inputs, of which there may be thousands. The latest ones are
kept."""
PATH_MAX = 1024
NESTING_MAX = 2
"""How many levels of archives inside the input are unpacked."""
_WAITING_CHUNKS_MAX = 64
"""How many chunks of a file may wait for the scanner of logs. Only a crafted file leaves more than a few."""
_NODE_FOLDER = re.compile(r"/(?:etc|var|usr|sos_commands)/")
"""Folders with a node's own files. An archive in one of them is not a nested bundle, and is not
unpacked."""
_SCHEDULER_INPUT = re.compile(f"/pengine/{SCHEDULER_INPUT_NAME}$")
_SAVED_FACTS = re.compile(r"(?:[^/]+/)?[^/]+\.json")
_FILES, _LOGS, _SUPPORTCONFIG_FILES = (
    re.compile(f"/(?:{'|'.join(patterns)})$")
    for patterns in (layouts.FILE_PATTERNS, layouts.LOG_PATTERNS, SUPPORTCONFIG_FILES)
)
_Condenser = Callable[[Iterable[bytes]], Iterator[bytes]]
"""Yields the pieces to keep from a file. It yields at least once for every few chunks that it reads."""


def load(path: str, archive_logs: ArchiveLogs | None = None) -> tuple[FileTree, list[str]]:
    """Returns the useful files of an archive or folder, and messages about what could not be read. The
    entries of an archive are also passed to `archive_logs`.

    Raises UnpackError and OSError."""
    kept = _KeptFiles()
    if os.path.isdir(path):
        kept.add(folder_entries(path), "", None, 0)
    elif not stat.S_ISREG(os.stat(path).st_mode):
        raise UnpackError("not a regular file")
    else:
        with open(path, "rb") as file:
            head, size = file.read(MIB), os.fstat(file.fileno()).st_size
            file.seek(0)
            if is_archive(head) or (is_compressed(head) and path.endswith(SUFFIXES)):
                budget = UnpackBudget(size)
                if archive_logs:
                    kept.scan = archive_logs.begin(path, size)
                kept.add(entries(file, budget), "", budget, 0)
            elif path.endswith(".gpg"):
                raise UnpackError("the file is encrypted: decrypt it with gpg first")
            elif path.endswith((".zst", ".7z", ".rar")):
                raise UnpackError(
                    "the compression method is not supported: unpack the archive first"
                )
            elif size <= FILE_MAX:
                # A single file may hold saved facts. `diagnosis.bundles` looks for those in files that end
                # with `.json`.
                kept.files[".json"] = BundleFile(file.read(FILE_MAX))
    kept.add_size(_max_link_growth(kept.files))
    return FileTree(
        kept.files | {name: file for _, name, file in kept.scheduler_inputs}
    ), kept.problems


class _KeptFiles:
    """The files that were kept so far, within the limits on their size."""

    def __init__(self) -> None:
        self.files: dict[str, BundleFile] = {}
        self.problems: list[str] = []
        self.scheduler_inputs: list[tuple[tuple[float, int, int], str, BundleFile]] = []
        """A heap of the scheduler's inputs, the oldest on top. Each is (sort key, path, file), and the key
        is (modification time, number in the name, order of arrival)."""
        self.scan: Callable[[ArchiveEntry, str], None] = lambda entry, prefix: None
        """Gets each entry once, whether it is kept or not; see `ArchiveLogs.begin`."""
        self._order = count()
        self._size = self._inputs_size = 0

    def add(
        self,
        source_entries: Iterator[ArchiveEntry],
        prefix: str,
        budget: UnpackBudget | None,
        depth: int,
    ) -> None:
        """Keeps the useful entries, also from nested archives. `budget` is None for a folder, in which each
        archive gets its own."""
        try:
            for entry in source_entries:
                name = prefix + entry.name
                if len(name) + len(entry.target) > PATH_MAX:
                    continue
                if numbered := _SCHEDULER_INPUT.search(f"/{name}"):
                    self._keep_scheduler_input(entry, prefix, int(numbered[1]))
                elif not name.endswith(SUFFIXES):
                    self._keep(entry, prefix)
                elif entry.kind == "file" and not _NODE_FOLDER.search(f"/{name}"):
                    if depth == NESTING_MAX:
                        raise UnpackError(f"{name} is nested too deeply: unpack the archive first")
                    nested_budget = budget or UnpackBudget(entry.size)
                    self.add(
                        tar_entries(entry.content, nested_budget),
                        f"{name}/",
                        nested_budget,
                        depth + 1,
                    )
        except TruncatedError as error:
            self.problems.append(f"{prefix[:-1]}: {error}" if prefix else str(error))

    def _keep(self, entry: ArchiveEntry, prefix: str) -> None:
        path = f"/{entry.name}"
        wanted = _LOGS.search(path) or _FILES.search(path) or _SAVED_FACTS.fullmatch(entry.name)
        if not wanted or entry.kind == "folder":
            self.scan(entry, prefix)
            return
        file: BundleFile | None
        alterations: set[Alteration] = set()
        if entry.kind == "hard link":
            file = self.files.get(prefix + safe_entry_name(entry.target))
        elif entry.kind == "link":
            file = BundleFile(link=entry.target)
        elif (data := self._read_content(entry, prefix, alterations)) is None:
            self.problems.append(f"{entry.name} is larger than {FILE_MAX // MIB} MiB")
            return
        else:
            file = _make_file(entry, data)
        if Alteration.CUT in alterations:
            self.problems.append(f"{entry.name}: {Alteration.CUT.value}")
        if file:
            self.add_size(OVERHEAD + len(file.data))
            self.files[prefix + entry.name] = file

    def _keep_scheduler_input(self, entry: ArchiveEntry, prefix: str, number: int) -> None:
        if entry.kind != "file" or entry.size > MIB:
            self.scan(entry, prefix)
            return
        file = _make_file(entry, self._read_and_scan(entry, prefix, iter))
        key = entry.modified, number, next(self._order)
        heapq.heappush(self.scheduler_inputs, (key, prefix + entry.name, file))
        self._inputs_size += OVERHEAD + len(file.data)
        while self._inputs_size > INPUTS_MAX:
            self._inputs_size -= OVERHEAD + len(heapq.heappop(self.scheduler_inputs)[2].data)

    def _read_content(
        self, entry: ArchiveEntry, prefix: str, alterations: set[Alteration]
    ) -> bytes | None:
        """Returns the content of a file with its logs condensed, or None if it is too large. What was undone
        in the logs is added to `alterations`."""
        condense: _Condenser = iter
        if _LOGS.search(f"/{entry.name}"):
            condense = partial(condense_log, alterations=alterations)
        elif _SUPPORTCONFIG_FILES.search(f"/{entry.name}"):
            condense = partial(condense_topic_file, alterations=alterations)
        elif entry.size > FILE_MAX:
            self.scan(entry, prefix)
            return None
        data = self._read_and_scan(entry, prefix, condense)
        return data if len(data) <= FILE_MAX else None

    def _read_and_scan(self, entry: ArchiveEntry, prefix: str, condense: _Condenser) -> bytes:
        """Returns the condensed content of a file, which is cut off soon after FILE_MAX. The content can only
        be read once, so `scan` gets each chunk right after `condense` has taken it."""
        data = bytearray()
        waiting: deque[bytes] = deque(maxlen=_WAITING_CHUNKS_MAX)
        errors: list[OSError | UnpackError] = []

        def recorded_chunks() -> Iterator[bytes]:
            for chunk in entry.content:
                waiting.append(chunk)
                yield chunk

        def shared_chunks() -> Iterator[bytes]:
            try:
                for piece in condense(recorded_chunks()):
                    data.extend(piece)
                    if len(data) > FILE_MAX:
                        break
                    while waiting:
                        yield waiting.popleft()
            except (OSError, UnpackError) as error:
                errors.append(error)
            yield from waiting
            if errors:
                raise errors[0]
            yield from entry.content

        # Unlike a generator, a chain cannot be closed by a reader that stops early.
        content = chain(shared_chunks())
        self.scan(entry._replace(content=content), prefix)
        if len(data) <= FILE_MAX:
            deque(content, maxlen=0)
        # The scanner may have caught the error.
        if errors:
            raise errors[0]
        return bytes(data)

    def add_size(self, size: int) -> None:
        """Adds `size` bytes to the total. Raises UnpackError if that exceeds KEPT_MAX."""
        self._size += size
        if self._size > KEPT_MAX:
            raise UnpackError(f"has more than {KEPT_MAX // MIB} MiB of cluster data")


def _make_file(entry: ArchiveEntry, data: bytes) -> BundleFile:
    file_stat = FileStat(
        kind="file",
        mode=entry.mode,
        owner=entry.owner,
        group=entry.group,
        size=entry.size,
        modified=entry.modified,
    )
    return BundleFile(data, file_stat)


def _max_link_growth(files: dict[str, BundleFile]) -> int:
    """Returns an upper bound for the bytes that following all links can add. Each link counts as a copy of
    the largest file that has the same base name as its target."""
    sizes: Counter[str] = Counter()
    links = []
    for path, file in files.items():
        name = os.path.basename(path)
        sizes[name] = max(sizes[name], len(file.data))
        if file.link:
            links.append((name, os.path.basename(os.path.normpath(file.link))))
    # Each of the LINKS_MAX passes carries the sizes one step further along a chain of links.
    for name, target in links * LINKS_MAX:
        sizes[name] = max(sizes[name], sizes[target])
    return sum(sizes[target] for _, target in links)
