"""The program versions that a file is checked against.

For corosync, these are the releases whose behaviour was tested: 2.4.6, 3.0.4, 3.1.7 (in Debian 12)
and 3.2.0. `next` is a program's main branch.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Literal, NamedTuple

Release = tuple[int, ...]
Origin = Literal["chosen", "node", "cib", "file", "installed", "default"]
"""Where a target comes from, in order of precedence: the user's choice, the facts of a node, the version
recorded in a CIB, the syntax of the checked file, the programs installed on this machine, or hadoctor's
default."""

_FULL_BUILD = ("unencrypted", "udpu")
_DEFAULT_BUILD = ("enforce_encryption", "without_udpu")
BUILD_FEATURES = (*_FULL_BUILD, *_DEFAULT_BUILD)
"""The words in `corosync -v` that say whether a build of 3.2 or later has unencrypted traffic and udpu."""


def build_features(version_output: str) -> tuple[str, ...]:
    """Returns the `BUILD_FEATURES` in the output of `corosync -v`."""
    listed = re.search(r"Built-in features:(.*)", version_output)
    return tuple(word for word in BUILD_FEATURES if listed and word in listed[1].split())


@lru_cache(maxsize=100)
def release(text: str) -> Release:
    return tuple(map(int, text.split(".")))


def dotted(numbers: Release) -> str:
    return ".".join(map(str, numbers))


def leading_release(version: str) -> Release:
    """Returns the numbers that a version such as `2.1.5+20221208` or `5.0.0~rc1` begins with; may be
    empty."""
    match = re.match(r"[0-9]{1,4}(?:\.[0-9]{1,4}){1,2}", version)
    return release(match[0]) if match else ()


class Target(NamedTuple):
    """The version of one program to check against. `name` is a series such as `3.1`, and `release` is the
    known release whose behaviour applies."""

    name: str
    release: Release
    origin: Origin = "chosen"
    exact: Release = ()
    """The release that was asked for or found; empty if the target is a whole series."""
    distribution: str = ""
    """The key in DISTRIBUTIONS, if the user chose a distribution instead of a release."""
    features: tuple[str, ...] = ()
    """What the installed program has beyond its release; empty if it was not asked. For corosync, these are
    its `BUILD_FEATURES`. For pcs, they are the `TWIN_AGENTS` that it finds twice."""

    @property
    def build(self) -> tuple[str, ...]:
        """Returns the `BUILD_FEATURES` of a corosync.

        A version that the user has chosen is the default build. An installed one that could not be asked may
        have everything that 3.1 has."""
        if self.before("3.2") or (not self.features and self.origin in ("node", "installed")):
            return _FULL_BUILD
        return self.features or _DEFAULT_BUILD

    @property
    def lacks_udp(self) -> bool:
        """Returns whether a corosync is built without the transports udp and udpu."""
        return "udpu" not in self.build

    @property
    def requires_encryption(self) -> bool:
        """Returns whether a corosync encrypts by default, and rejects a file that disables encryption."""
        return "unencrypted" not in self.build

    def since(self, text: str) -> bool:
        """Returns whether the target is the release `text` or a later one."""
        return self.release >= release(text)

    def before(self, text: str) -> bool:
        return self.release < release(text)

    @property
    def series(self) -> Release:
        """Returns the numbers that all releases of the series start with; empty for an unreleased
        version."""
        return release(self.name) if self.name[0].isdecimal() else ()

    @property
    def beyond(self) -> bool:
        """Returns whether the exact release is newer than the known release used for it, so that its new
        features are unknown."""
        return self.exact > self.release

    @property
    def pinned(self) -> bool:
        """Returns whether the user asked for exactly this release."""
        return self.origin == "chosen" and bool(self.exact)

    @property
    def assumed(self) -> bool:
        """Returns whether neither the user nor the input has named the release."""
        return self.origin in ("installed", "default")

    @property
    def words(self) -> str:
        """Returns the name for display: the exact release if there is one, otherwise the series."""
        return dotted(self.exact) or self.name

    @property
    def known(self) -> bool:
        """Returns whether hadoctor knows the exact release, so that `release` is not a substitute for it.
        True for a whole series."""
        return self.release[: len(self.exact)] == self.exact

    @property
    def first(self) -> Target:
        """Returns the target for the first release of the same series, such as 2.1.0. What that release
        accepts is accepted by the whole series."""
        return self._replace(release=(*self.release[:2], 0))


COROSYNC_TARGETS = {
    "2.4": Target("2.4", (2, 4, 6)),
    "3.0": Target("3.0", (3, 0, 4)),
    "3.1": Target("3.1", (3, 1, 7)),
    "3.2": Target("3.2", (3, 2, 0)),
    # The main branch reads its configuration as 3.2.0 does.
    "next": Target("next", (3, 2, 0)),
}
"""The targets for corosync, by series."""
DEFAULT_COROSYNC = COROSYNC_TARGETS["3.1"]._replace(origin="default")
COROSYNC_2 = COROSYNC_TARGETS["2.4"]._replace(origin="file")
"""For a file that shows by itself that it is for corosync 2."""

PACEMAKER_TARGETS = {
    "2.0": Target("2.0", (2, 0, 5)),
    "2.1": Target("2.1", (2, 1, 5)),
    "3.0": Target("3.0", (3, 0, 2)),
}
"""The tested releases of Pacemaker; 2.1.5 is in Debian 12."""
CRMSH_TARGETS = {
    "4.4": Target("4.4", (4, 4, 1)),
    "4.5": Target("4.5", (4, 5, 1)),
    "4.6": Target("4.6", (4, 6, 2)),
    "5": Target("5", (5, 1, 0)),
}
PCS_TARGETS = {
    "0.9": Target("0.9", (0, 9, 169)),
    "0.10": Target("0.10", (0, 10, 18)),
    "0.11": Target("0.11", (0, 11, 5)),
    "0.12": Target("0.12", (0, 12, 0)),
    # The main branch, which will become 1.0.
    "next": Target("next", (1, 0, 0)),
}
TWIN_AGENTS = ("ClusterMon", "Dummy", "Stateful", "SysInfo")
"""The OCF agents that both resource-agents and Pacemaker provide."""


PROGRAMS = {
    "corosync": COROSYNC_TARGETS,
    "pacemaker": PACEMAKER_TARGETS,
    "crmsh": CRMSH_TARGETS,
    "pcs": PCS_TARGETS,
}
_NEWEST_RELEASES = {
    ("corosync", "3.1"): (3, 1, 10),
    ("pacemaker", "2.1"): (2, 1, 11),
    ("pacemaker", "3.0"): (3, 0, 3),
    ("crmsh", "4.4"): (4, 4, 2),
    ("pcs", "0.12"): (0, 12, 3),
}
"""The newest known release of a series, where it is newer than the release in PROGRAMS."""


class DistributionRelease(NamedTuple):
    """A release of a distribution, with the cluster programs that it ships."""

    title: str
    programs: str
    """The releases of the programs, in the syntax of `--target`. Only the series is given if the release is
    not certain."""
    previous_release: str = ""
    """The key of the distribution's previous release in DISTRIBUTIONS; empty if there is none."""


DISTRIBUTIONS = {
    "sles15": DistributionRelease("SLES 15", "corosync=2.4 pacemaker=2.1 crmsh=4.6"),
    "sles16": DistributionRelease("SLES 16", "corosync=3.1 pacemaker=3.0.0 crmsh=5.0", "sles15"),
    "rhel8": DistributionRelease("RHEL 8", "corosync=3.1 pacemaker=2.1 pcs=0.10"),
    "rhel9": DistributionRelease("RHEL 9", "corosync=3.1 pacemaker=2.1.10 pcs=0.11", "rhel8"),
    "rhel10": DistributionRelease("RHEL 10", "corosync=3.1.10 pacemaker=3.0.1 pcs=0.12", "rhel9"),
    "debian11": DistributionRelease("Debian 11", "corosync=3.1.2 pacemaker=2.0.5 pcs=0.10"),
    "debian12": DistributionRelease(
        "Debian 12", "corosync=3.1.7 pacemaker=2.1.5 crmsh=4.4.1 pcs=0.11", "debian11"
    ),
    "debian13": DistributionRelease(
        "Debian 13", "corosync=3.1.9 pacemaker=3.0.0 crmsh=5.0.0 pcs=0.12", "debian12"
    ),
    "ubuntu22.04": DistributionRelease("Ubuntu 22.04", "corosync=3.1 pacemaker=2.1 pcs=0.10"),
    "ubuntu24.04": DistributionRelease(
        "Ubuntu 24.04", "corosync=3.1 pacemaker=2.1.6 pcs=0.11", "ubuntu22.04"
    ),
    "ubuntu26.04": DistributionRelease(
        "Ubuntu 26.04", "corosync=3.1 pacemaker=3.0.1 pcs=0.12", "ubuntu24.04"
    ),
    # Proxmox VE builds its own corosync; a Pacemaker there would be Debian's.
    "pve7": DistributionRelease("Proxmox VE 7", "corosync=3.1.2 pacemaker=2.0.5"),
    "pve8": DistributionRelease("Proxmox VE 8", "corosync=3.1.7 pacemaker=2.1.5", "pve7"),
    "pve9": DistributionRelease("Proxmox VE 9", "corosync=3.1.9 pacemaker=3.0.0", "pve8"),
}
"""The known distribution releases. `model/pacemaker/dropped_features.py` lists the agents that each has
dropped."""


def nearest_target(program: str, exact: Release, origin: Origin) -> Target:
    """Returns the target for a release. An unknown release is treated as the newest known release before
    it, or otherwise as the oldest."""
    released = [target for target in PROGRAMS[program].values() if target.series]
    upcoming = PROGRAMS[program].get("next")
    if upcoming and released[-1].release < upcoming.release <= (*exact, 0):
        return upcoming._replace(origin=origin, exact=exact)
    older = [target for target in released if target.series <= exact]
    if not older:
        return released[0]._replace(origin=origin, exact=exact)
    name = older[-1].name
    newest = _NEWEST_RELEASES.get((program, name), older[-1].release)
    # `exact` is padded to three numbers, and capped at the newest release of the series that hadoctor
    # knows.
    return Target(name, min((*exact, 0)[:3], newest), origin, exact)


def supported(program: str, exact: Release) -> bool:
    """Returns whether a release belongs to a known series, or is newer than all of them."""
    known_series = [target.series for target in PROGRAMS[program].values() if target.series]
    return exact > known_series[-1] or any(
        exact[: len(series)] == series for series in known_series
    )


class Targets(NamedTuple):
    """The versions that a run checks against."""

    corosync: Target = DEFAULT_COROSYNC
    pacemaker: Target = PACEMAKER_TARGETS["2.1"]._replace(origin="default")
    crmsh: Target = CRMSH_TARGETS["4.4"]._replace(origin="default")
    pcs: Target = PCS_TARGETS["0.11"]._replace(origin="default")

    @property
    def distribution(self) -> str:
        """Returns the key of the distribution that the user chose; empty if none."""
        return self.pacemaker.distribution

    def with_(self, program: str, text: str) -> Targets:
        """Returns these targets with the series or release that the user chose for `program`, which may
        also be `distribution`. Raises KeyError if `text` is unknown."""
        if program == "distribution":
            return self._with_distribution(text)
        target = PROGRAMS[program].get(text)
        if target is None:
            exact = leading_release(text)
            if dotted(exact) != text or not supported(program, exact):
                raise KeyError(text)
            target = nearest_target(program, exact, "chosen")
        target = target._replace(distribution=getattr(self, program).distribution)
        return self._replace(**{program: target})

    def _with_distribution(self, name: str) -> Targets:
        shipped = {}
        for word in DISTRIBUTIONS[name].programs.split():
            program, _, text = word.partition("=")
            target: Target = getattr(DEFAULT_TARGETS.with_(program, text), program)
            shipped[program] = target._replace(distribution=name)
        return self._replace(**shipped)

    def until_upgrade(self, running: Targets) -> Targets:
        """Returns the targets for a node as it is now. Choosing a distribution means that an upgrade to it
        is planned, so the targets that come from a distribution are replaced by those in `running`."""
        pairs = zip(self, running, strict=True)
        return Targets(*(current if chosen.distribution else chosen for chosen, current in pairs))

    def with_found(self, versions: Mapping[str, str | None], origin: Origin) -> Targets:
        """Returns these targets with the versions found on a machine, by program. Releases named by the
        user or the input are kept."""
        detected = {
            program: nearest_target(program, exact, origin)
            for program, version in versions.items()
            if getattr(self, program).assumed and (exact := leading_release(version or ""))
        }
        return self._replace(**detected)

    def with_corosync_build(self, features: tuple[str, ...]) -> Targets:
        """Returns these targets with the `build_features` of the installed corosync."""
        if self.corosync.before("3.2"):
            return self
        return self._replace(corosync=self.corosync._replace(features=features))


DEFAULT_TARGETS = Targets()


def release_range(since: str, until: str) -> str:
    """Returns the range of releases that support an option, in words; either limit may be empty."""
    if since and until:
        return f"{since} and later, before {until}"
    if since:
        return f"{since} and later"
    return f"before {until}" if until else "2.x and 3.x"
