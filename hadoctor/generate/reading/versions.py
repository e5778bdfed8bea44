"""Reads the distribution and the program versions that the files are written for."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from hadoctor.generate.description import DISTRIBUTIONS
from hadoctor.generate.reading.values import Validator
from hadoctor.target import DEFAULT_TARGETS, PROGRAMS, Targets


class DistributionSeries(NamedTuple):
    """A release of a distribution, with the series of the cluster programs that it ships."""

    title: str
    distribution: str
    """The family of the distribution: one of DISTRIBUTIONS."""
    series: Mapping[str, tuple[str, ...]]
    """The release series of each program across the service packs; the first is the default."""


RELEASES = {
    "sles15": DistributionSeries(
        "SLES 15",
        "suse",
        {"corosync": ("2.4",), "pacemaker": ("2.1", "2.0"), "crmsh": ("4.4", "4.5", "4.6")},
    ),
    "sles16": DistributionSeries(
        "SLES 16", "suse", {"corosync": ("3.1",), "pacemaker": ("3.0",), "crmsh": ("5",)}
    ),
}


def read_distribution_and_targets(
    validator: Validator, host: dict[str, Any], versions: object
) -> tuple[str, Targets]:
    """Returns the family of the distribution, which may be empty, and the target releases."""
    name = ""
    if "distribution" in host:
        name = validator.choice(host, ("host", "distribution"), (*DISTRIBUTIONS, *RELEASES), "")
    # A family without a release (such as debian), or no distribution at all, allows every release series.
    release = RELEASES.get(name, DistributionSeries(name, name, {}))
    if name in RELEASES and (firewall := host.get("firewall")) in ("ufw", "iptables"):
        validator.report_value(
            ("host", "firewall"),
            f"{release.title} has no service that loads {firewall} rules at boot; use firewalld",
        )
    return release.distribution, _read_targets(validator, versions, release)


def _read_targets(validator: Validator, value: object, release: DistributionSeries) -> Targets:
    targets = DEFAULT_TARGETS
    table = validator.table(value, ("versions",))
    validator.check_keys(table, ("versions",), tuple(PROGRAMS))
    for program, known_series in PROGRAMS.items():
        path, shipped = ("versions", program), release.series.get(program, ())
        if program not in table and not shipped:
            continue
        default = shipped[0] if shipped else getattr(DEFAULT_TARGETS, program).name
        series = validator.choice(table, path, tuple(known_series), default)
        if shipped and series not in shipped:
            validator.report_value(
                path, f"{release.title} has {program} {' or '.join(shipped)}, not {series}"
            )
            series = default
        targets = targets.with_(program, series)
    # The nodes may run any release of Pacemaker's series, and its older releases ignore the option names
    # that later ones introduced. So the files are written for the first release of the series.
    return targets._replace(pacemaker=targets.pacemaker.first)
