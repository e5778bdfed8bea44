"""Writes a services.toml with a request for each database of a new cluster, for its users to adapt."""

from __future__ import annotations

import json

from hadoctor.generate.description import Description
from hadoctor.generate.pacemaker_config import primitives
from hadoctor.model.pacemaker.services import catalogue_entry

_POSTGRESQL = (
    "The password belongs in /root/.pgpass.",
    ("psql", "-Xw", "-h", "{address}", "-U", "app", "-c", "CREATE TEMP TABLE hadoctor ()", "app"),
)
_MARIADB = (
    "The file has the user and the password, under [client].",
    (
        *("mariadb", "--defaults-file=/root/app.cnf", "-h", "{address}"),
        *("-e", "SELECT 1 FROM orders LIMIT 1 FOR UPDATE", "app"),
    ),
)
_REDIS = (
    "The file has only the password.",
    (
        *("sh", "-c"),
        "REDISCLI_AUTH=$(cat /root/redis.pass) redis-cli -e -h $0 --user app SET hadoctor 1 XX",
        "{address}",
    ),
)
EXAMPLES = {"pgsql": _POSTGRESQL, "paf": _POSTGRESQL, "mysql": _MARIADB, "redis": _REDIS}
"""A comment and a request for each value of `ServiceEntry.replication`. Each request needs a server that can
write, but changes no data."""
_HEADER = """\
# Requests with which hadoctor acts as a client. To use them:
# 1. Add the entries to /etc/corosync/hadoctor.toml on each node, with [services.NAME] in place of [NAME].
# 2. Put in the user, database and table of your application.
# 3. Run: hadoctor diagnose --all
"""


def services_toml(cluster: Description) -> str:
    """Returns the file; empty if the cluster has no database that hadoctor knows."""
    tables = []
    for primitive in primitives(cluster):
        entry = catalogue_entry(primitive.agent)
        if entry and entry.replication in EXAMPLES:
            comment, request = EXAMPLES[entry.replication]
            name = json.dumps(primitive.id)
            tables.append(
                f"\n[{name}]\nresources = [{name}]\n# {comment}\nrequest = {json.dumps(request)}\n"
            )
    return _HEADER + "".join(tables) if tables else ""
