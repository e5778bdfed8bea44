"""Configures an availability group of Microsoft SQL Server, with the address of its listener."""

from __future__ import annotations

from hadoctor.generate.cib_specs import PrimitiveSpec, role_monitors, timeouts
from hadoctor.generate.description import Description, Workload
from hadoctor.generate.floating_ips import address_resources
from hadoctor.generate.reading.addresses import ADDRESS_KEYS
from hadoctor.generate.reading.values import IDENTIFIER
from hadoctor.generate.workloads.promotable import promotable, with_promotion_constraints
from hadoctor.generate.workloads.table import WorkloadTable

_SQLSERVER_AGENT = "ocf:mssql:ag"


def sqlserver(section: WorkloadTable, cluster: Description) -> Workload | None:
    """Reads the table `[sqlserver]`: a promotable clone for the availability group, and a floating IP on
    its primary replica."""
    section.allow_keys("availability_group", *ADDRESS_KEYS, "replication_port", "parameters")
    section.require_nodes(
        cluster,
        count_fits=len(cluster.nodes) >= 3,
        required_count="at least 3 nodes (one may be a configuration-only replica)",
    )
    name = section.required("availability_group", IDENTIFIER)
    port = section.port("replication_port", 5022)
    parameters = section.parameters(_SQLSERVER_AGENT, {"ag_name": name})
    address = section.address("ag-ip")
    if address is None:
        return None
    operations = (
        *role_monitors(cluster.targets, interval=11, timeout=60),
        *timeouts(start=60, stop=60, promote=60, demote=60, notify=60),
    )
    replica = PrimitiveSpec(
        "ag", _SQLSERVER_AGENT, parameters, operations, {"failure-timeout": "60s"}
    )
    clone = promotable(replica, cluster, notify="true")
    credentials = parameters.get("monitoring_credentials_file", "/var/opt/mssql/secrets/passwd")
    return Workload(
        elements=(
            replica,
            clone,
            *with_promotion_constraints(clone, address_resources(cluster, address), cluster),
        ),
        addresses=(address,),
        # The stickiness is kept low. The address is colocated with the promoted replica, so its stickiness
        # counts towards that replica's promotion score. The agent's own scores are small, and more stickiness
        # would outweigh them.
        resource_defaults={"resource-stickiness": "1"},
        operation_defaults={"timeout": "60s"},
        properties={"cluster-recheck-interval": "2min", "start-failure-is-fatal": "true"},
        ports=((port, port),),
        preparations=(
            "Install mssql-server and mssql-server-ha on all nodes, run"
            " `/opt/mssql/bin/mssql-conf set hadr.hadrenabled 1`, and restart SQL Server. Leave"
            " mssql-server.service enabled: the cluster doesn't start it.",
            f"Create a mirroring endpoint on port {port} on all nodes, and the availability group {name}"
            " with `CLUSTER_TYPE = EXTERNAL`, `FAILOVER_MODE = EXTERNAL` and synchronous commit. The"
            " replicas must have the names of the nodes.",
            "On all nodes, create a login for Pacemaker with VIEW SERVER STATE, and with ALTER, CONTROL"
            f" and VIEW DEFINITION on {name}. Write its name and password on two lines to {credentials},"
            " readable only by root.",
            f"Create the listener with the address {address.address}, and register its name in DNS.",
        ),
        healthy_status="ag promoted on the primary replica, ag-ip on the same node",
        takeover_advice="Before each test, wait until the secondary replicas are SYNCHRONIZED. Always fail"
        " over with the cluster's tools, never with Transact-SQL.",
    )
