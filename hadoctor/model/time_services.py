"""Describes chrony, ntpd (also ntpsec) and systemd-timesyncd in one table, and edits their files."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from hadoctor.model.distributions import CHRONY_FILES, CHRONY_UNITS, SUSE, from_all_distributions
from hadoctor.spelling import suggest

Files = Mapping[str, str]
"""The texts of a daemon's files by path, the main file first."""


class TimeService(NamedTuple):
    process: str
    units: tuple[str, ...]
    """Its unit, under the names that the distributions use."""
    client: str = ""
    """The program that reports whether it is synchronised."""
    files: tuple[str, ...] = ()
    """The possible paths of its main file. The first that exists counts."""
    drop_ins: tuple[tuple[str, str], ...] = ()
    """The folders with further files, each with the ending of their names."""
    directives: tuple[str, ...] = ("server", "pool")
    """The words that begin a line with a source."""
    source_form: str = "{directive} {host} iburst {options}"
    section: str = ""
    """The header that must precede a source."""
    rejection: str = ""
    """A pattern for its message about a line that it rejects."""
    wait: tuple[str, ...] = ()
    """A command that fails unless it soon selects a source. Without one, the next diagnosis decides."""
    can_forbid_steps: bool = False
    names_its_files: bool = False
    """Whether it reads only the further files that its main file names, which are usually `drop_ins`."""
    packaged_file: tuple[str, str] | None = None
    """The main file that it reads if none of `files` exists, and the path of a copy that overrides it."""


CHRONY = TimeService(
    "chronyd",
    CHRONY_UNITS,
    "chronyc",
    CHRONY_FILES,
    (
        *((folder, ".conf") for folder in from_all_distributions(lambda row: row.chrony.folders)),
        ("/etc/chrony/sources.d", ".sources"),
    ),
    rejection=r" at line (?P<line>\d+) in file (?P<path>/etc/\S+)$",
    wait=("chronyc", "waitsync", "40", "0", "0", "1"),
    can_forbid_steps=True,
    names_its_files=True,
    packaged_file=(f"/usr{SUSE.chrony.conf}", SUSE.chrony.conf),
)
TIME_SERVICES = {
    "chrony": CHRONY,
    "ntp": TimeService(
        "ntpd",
        ("ntp", "ntpd", "ntpsec"),
        "ntpq",
        # An upgrade from ntp to ntpsec can leave /etc/ntp.conf behind.
        ("/etc/ntpsec/ntp.conf", "/etc/ntp.conf", "/etc/ntp/ntp.conf"),
        (("/etc/ntpsec/ntp.d", ".conf"),),
        rejection=r"syntax error in (?P<path>/etc/\S+) line (?P<line>\d+)",
    ),
    "timesyncd": TimeService(
        "systemd-timesyncd",
        ("systemd-timesyncd",),
        "timedatectl",
        ("/etc/systemd/timesyncd.conf",),
        (("/etc/systemd/timesyncd.conf.d", ".conf"),),
        directives=("NTP",),
        source_form="NTP={host}",
        section="[Time]\n",
        rejection=r"(?P<path>/etc/systemd/timesyncd\S+):(?P<line>\d+): ",
    ),
    "openntpd": TimeService("openntpd", ("openntpd",)),
}
"""The time services by kind. OpenNTPD is only started and stopped."""
_MINIMUM = re.compile(r"(?i)^(\s*(?:minsources|tos\b[^#]*\bminsane)\s+)(\d{1,9})\b")
_RESTRICT = re.compile(r"\s*restrict\s+(?:-([46])\s+)?(\S+)(?:\s+mask\s+(\S+))?([^#]*)")
_TAG = "# hadoctor:"
_POOL_SIZE = 4
_ONLY_TIME = "nomodify noquery"
_HOST_ITSELF = 1000
"""The rank of a `restrict` line for one host. That of a network is the length of its prefix."""


class ConfiguredSource(NamedTuple):
    directive: str
    host: str
    options: tuple[str, ...] = ()
    """Its options except iburst, which only speeds up the start."""

    def line_for(self, service: TimeService) -> str:
        fields = self._asdict() | {"options": " ".join(self.options)}
        return service.source_form.format_map(fields).rstrip()


class Obstacle(NamedTuple):
    """A line that keeps a daemon from using its sources. `kind` is minimum, noselect or ignore."""

    kind: str
    path: str
    line: int
    text: str
    replacement: str


def path_to_edit(service: TimeService, path: str) -> str:
    """Returns where a changed version of a file belongs. An update would overwrite the packaged file."""
    packaged, copy = service.packaged_file or ("", "")
    return copy if path == packaged else path


def numbered_lines(files: Files) -> Iterator[tuple[str, int, str]]:
    for path, text in files.items():
        for number, line in enumerate(text.split("\n"), 1):
            yield path, number, line


def sources_of(service: TimeService, line: str) -> frozenset[ConfiguredSource]:
    line = line.partition("#")[0]
    if service.section:
        key, _, value = line.partition("=")
        hosts = value.split() if key.strip() in service.directives else []
        return frozenset(ConfiguredSource("server", host) for host in hosts)
    words = line.split()
    # ntpd gives its reference clocks the addresses 127.127.*.
    if (
        not words[1:]
        or words[0].lower() not in service.directives
        or words[1].startswith("127.127.")
    ):
        return frozenset()
    options = tuple(word for word in words[2:] if word != "iburst")
    return frozenset([ConfiguredSource(words[0].lower(), words[1], options)])


def sources_in(service: TimeService, files: Files) -> frozenset[ConfiguredSource]:
    return frozenset(
        item for *_, line in numbered_lines(files) for item in sources_of(service, line)
    )


def respelt_source(service: TimeService, line: str) -> str:
    """Returns the source that a rejected line was probably meant to be. Returns nothing for other lines."""
    words = line.partition("#")[0].replace("=", " ").split()
    known = ("server", "pool", *map(str.lower, service.directives))
    if not words[1:] or (directive := _respelt(words[0].lower(), known)) not in known:
        return ""
    rest = [words[1], *(_respelt(word, ("iburst", "burst", "prefer")) for word in words[2:])]
    if service.section:
        hosts = " ".join(word for word in rest if word != "iburst")
        return service.section + service.source_form.format(host=hosts)
    meant = [directive, *rest]
    return "" if meant == line.partition("#")[0].split() else " ".join(meant)


def _respelt(word: str, known: tuple[str, ...]) -> str:
    same_letters = (other for other in known if sorted(other) == sorted(word))
    return next(same_letters, None) or suggest(word, known) or word


def find_obstacles(
    service: TimeService, files: Files, answering: int, silent: Collection[str] = ()
) -> Iterator[Obstacle]:
    """Yields the lines because of which a daemon selects no source. `answering` is the number of sources that
    answer, and `silent` has the addresses of the others."""
    sources = [item for item in sources_in(service, files) if item.host not in silent]
    excluded = {item for item in sources if "noselect" in item.options}
    has_no_other = len(excluded) == len(sources)
    usable = answering if has_no_other else answering - len(excluded)
    for path, number, line in numbered_lines(files):
        if (minimum := _MINIMUM.match(line)) and 0 < usable < int(minimum[2]):
            yield Obstacle("minimum", path, number, line, _MINIMUM.sub(r"\g<1>1", line))
        elif answering and has_no_other and sources_of(service, line) & excluded:
            yield Obstacle("noselect", path, number, line, re.sub(r"\s+noselect\b", "", line))


def ignoring_lines(service: TimeService, files: Files) -> Iterator[Obstacle]:
    """Yields the `restrict` lines with which ntpd drops the answers of its sources. Their replacements admit
    only the sources."""
    rules = [(at, rule) for at in numbered_lines(files) if (rule := _RESTRICT.match(at[2]))]
    replacements: dict[tuple[str, int, str], list[str]] = {}
    for host in sorted(source.host for source in sources_in(service, files)):
        ranked = [(_rank(rule, host), "ignore" in rule[4].split(), at) for at, rule in rules]
        rank, ignores, at = max(ranked, default=(-1, False, ("", 0, "")))
        if ignores and rank == _HOST_ITSELF:
            replacements[at] = [re.sub(r"(?<=\s)ignore\b", _ONLY_TIME, at[2], count=1)]
        elif ignores and rank >= 0:
            target = host if re.fullmatch(r"[\d.]+|.*:.*", host) else "source"
            replacements.setdefault(at, [at[2]]).append(f"restrict {target} {_ONLY_TIME}")
    for at, lines in replacements.items():
        yield Obstacle("ignore", *at, "\n".join(dict.fromkeys(lines)))


def _rank(rule: re.Match[str], host: str) -> int:
    """Returns how closely a `restrict` line matches a source, or -1. The closest line counts."""
    family, target, mask, _ = rule.groups()
    if target == "source" or (target == host and not mask):
        return _HOST_ITSELF
    if target == "default":
        return 0 if family in (None, "6" if ":" in host else "4") else -1
    try:
        network = ip_network(f"{target}/{mask}" if mask else target, strict=False)
        if ip_address(host) not in network:
            return -1
    except ValueError:
        return -1
    return _HOST_ITSELF if network.num_addresses == 1 else network.prefixlen


def with_lines(files: Files, replacements: Mapping[tuple[str, int], str]) -> dict[str, str]:
    """Replaces lines, by path and number. An empty replacement leaves its line as it is."""
    lines: dict[str, list[str]] = {path: [] for path in files}
    for path, number, line in numbered_lines(files):
        lines[path].append(replacements.get((path, number)) or line)
    return {path: "\n".join(text) for path, text in lines.items()}


def without_obstacles(
    service: TimeService, files: Files, answering: int = 0, silent: Collection[str] = ()
) -> dict[str, str]:
    """Lets a daemon use its sources. If none answers yet, all are expected to."""
    sources = sources_in(service, files)
    expected = sum(_POOL_SIZE if source.directive == "pool" else 1 for source in sources)
    found = [*find_obstacles(service, files, answering or expected, silent)]
    found += () if answering else ignoring_lines(service, files)
    return with_lines(files, {(item.path, item.line): item.replacement for item in found})


def with_sources(
    service: TimeService, files: Files, wanted: frozenset[ConfiguredSource]
) -> dict[str, str]:
    """Comments out the other sources, and adds the missing ones to the main file."""
    unwanted = {
        (path, number): f"{_TAG} {line}"
        for path, number, line in numbered_lines(files)
        # An empty list makes timesyncd forget the sources before it.
        if sources_of(service, line) - wanted or "".join(line.split()) == "NTP="
    }
    after, main = with_lines(files, unwanted), next(iter(files))
    if missing := sorted(wanted - sources_in(service, after)):
        separator = "" if after[main][-1:] in ("", "\n") else "\n"
        after[main] += f"{separator}{_TAG} the sources of the other nodes\n{service.section}"
        after[main] += "".join(f"{source.line_for(service)}\n" for source in missing)
    return after
