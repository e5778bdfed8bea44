"""Finds the releases that are installed on this machine. Every run of `check` needs them, so the probes are
imported only if that cannot be avoided."""

from __future__ import annotations

import os

from hadoctor.target import PROGRAMS, TWIN_AGENTS, Targets

IGNORE_INSTALLED = "HADOCTOR_IGNORE_INSTALLED"
DPKG_STATUS = "/var/lib/dpkg/status"
OCF_PROVIDERS = "/usr/lib/ocf/resource.d"
BINARIES = ("/usr/sbin/corosync", "/usr/sbin/crm_verify", "/usr/sbin/crm")


def with_installed_releases(targets: Targets) -> Targets:
    """Returns `targets` with the installed release for each program whose release the user has not
    chosen."""
    if os.environ.get(IGNORE_INSTALLED) or not any(target.assumed for target in targets):
        return targets
    targets = targets.with_found(_installed(), "installed")
    if targets.corosync.origin == "installed" and targets.corosync.since("3.2"):
        from hadoctor.collect.probe.identity.host import corosync_build
        from hadoctor.collect.probe.machine import Machine

        targets = targets.with_corosync_build(corosync_build(Machine()))
    if targets.pcs.origin == "installed":
        targets = targets._replace(pcs=targets.pcs._replace(features=_installed_twins()))
    return targets


def _installed_twins() -> tuple[str, ...]:
    return tuple(
        agent
        for agent in TWIN_AGENTS
        if all(
            os.path.exists(f"{OCF_PROVIDERS}/{name}/{agent}") for name in ("heartbeat", "pacemaker")
        )
    )


def _installed() -> dict[str, str]:
    if not any(map(os.path.exists, BINARIES)):
        return {}
    try:
        # Loading the probes and running dpkg-query would take longer than checking a file.
        with open(DPKG_STATUS, "rb") as stream:
            versions = dpkg_versions(stream.read())
    except OSError:
        versions = {}
    if versions:
        return versions
    from hadoctor.collect.probe.identity.host import package_versions
    from hadoctor.collect.probe.machine import Machine

    return package_versions(Machine(), tuple(PROGRAMS))


def dpkg_versions(status: bytes) -> dict[str, str]:
    """Returns the installed versions in dpkg's status file, without their epochs."""
    versions = {}
    for program in PROGRAMS:
        # A workstation may have Pacemaker's tools without the daemon. Both depend on pacemaker-common, so
        # that package shows the release.
        package = "pacemaker-common" if program == "pacemaker" else program
        start = status.find(f"Package: {package}\n".encode())
        if start < 0:
            continue
        lines = status[start : status.find(b"\n\n", start)].decode("latin-1").split("\n")
        fields = dict(line.partition(": ")[::2] for line in lines)
        if fields.get("Status", "").endswith(" installed"):
            versions[program] = fields.get("Version", "").split(":", 1)[-1]
    return versions
