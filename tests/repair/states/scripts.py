"""The documented command lines of scripts, and what each of them changes on the model."""

from __future__ import annotations

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.work.actions import CONF

from .model import Model

COMMAND_LINES = (
    "--fix --yes",
    "--fix --yes --allow failover --select RUN001,RUN006,RUN018,RUN044,FW001,PCM004",
    "--all --fix --yes --allow failover",
    "--fix-cluster --yes",
    "--fix-cluster --yes --allow restart",
    "--fix-cluster --yes --allow failover --select RUN001,RUN006,RUN018,RUN044,FW001,PCM004",
    "--fix-cluster --yes --allow failover --stop-cluster test",
)


def fingerprint(model: Model) -> dict[tuple[str, str], object]:
    """Returns everything that a repair can change, by node and part."""
    values = {("", "CIB"): (dict(model.properties), model.failures)}
    for name, node in model.nodes.items():
        values[name, "corosync.conf"] = node.files[CONF]
        values[name, "key"] = node.files[AUTHKEY]
        values[name, "firewall"] = node.rules
        values[name, "daemons"] = sorted(node.daemons.split()), node.started
        values[name, "reload"] = node.reloaded
    return values


def changes_since(before: dict, model: Model) -> set[tuple[str, str]]:
    return {key for key, value in fingerprint(model).items() if value != before[key]}
