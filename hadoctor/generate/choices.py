"""Lists the deliberate choices in a description that rules would warn about.

The description has to state them explicitly, and the generated files mention them. Any other finding in
the generated files keeps them from being written."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.generate.description import NONE, Description, platform_of
from hadoctor.generate.pacemaker_config import properties, resource_defaults


class Choice(NamedTuple):
    """A deliberate choice in the description that rules would otherwise warn about."""

    setting: str
    """The setting in the description."""
    codes: frozenset[str]
    """The codes of the rules that the choice silences."""
    consequences: str
    """The consequences of the choice."""


def choices(cluster: Description) -> Iterator[Choice]:
    """Yields the deliberate choices that the description makes."""
    if not cluster.has_fencing:
        yield _choice(
            'fencing.agent = "none"',
            "FEN001 QUO005",
            "a lost node may still be running: services can run twice, and data that both write is"
            " corrupted",
        )
    if cluster.transport == "udpu" and not cluster.corosync_2:
        yield _choice(
            'cluster.transport = "udpu"',
            "TOT001 SEC001 TOT015",
            "anyone who can reach the nodes can join the cluster; there is only one link",
        )
    elif not cluster.encrypted:
        yield _choice(
            "cluster.encryption = false",
            "SEC001 SEC013",
            "anyone who can reach the nodes can join the cluster",
        )
    if cluster.link_count == 1:
        yield _choice(
            "one address per node",
            "TOT015",
            "if that one network fails, the nodes lose each other",
        )
    # With start-failure-is-fatal, one failed start bans a resource from its node, whatever the threshold.
    fatal = properties(cluster)["start-failure-is-fatal"] == "true"
    if fatal and "migration-threshold" in resource_defaults(cluster):
        yield _choice(
            "the vendor's migration-threshold",
            "OPS003",
            "it doesn't apply to starts: after one failed start, a resource leaves its node",
        )
    fencing_platform = platform_of(cluster.fencing)
    if cluster.platform == NONE and fencing_platform != NONE:
        yield _choice(
            f'cluster.platform is not "{fencing_platform}"',
            "CLD001 CLD002 CLD003 CLD004",
            "timeouts and addresses are not adapted to the provider: a pause of a machine can get it"
            " fenced, and a takeover can fail",
        )
    served = {address.group for address in cluster.floating_ips if address.services}
    unserved = [address.name for address in cluster.floating_ips if address.group not in served]
    if unserved:
        yield _choice(
            f"no services for {', '.join(unserved)}",
            "RES007",
            "the address moves when its node is lost, but not when the service behind it fails",
        )


def _choice(setting: str, codes: str, meaning: str) -> Choice:
    return Choice(setting, frozenset(codes.split()), meaning)
