"""Configures SAP HANA scale-up with system replication, with the classic agents or those of
SAPHanaSR-angi."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.generate.cib_specs import (
    CloneSpec,
    ElementSpec,
    OrderSpec,
    PrimitiveSpec,
    monitor,
    role_monitors,
    timeouts,
)
from hadoctor.generate.description import Description, Workload
from hadoctor.generate.floating_ips import address_resources
from hadoctor.generate.reading.addresses import ADDRESS_KEYS
from hadoctor.generate.reading.values import TextFormat
from hadoctor.generate.workloads.promotable import promotable, with_promotion_constraints
from hadoctor.generate.workloads.sap import (
    INSTANCE,
    OPERATION_DEFAULTS,
    PROPERTIES,
    SID,
    TOKEN_TIMEOUT_MS,
    sap_provider,
    sap_resource_defaults,
)
from hadoctor.generate.workloads.table import WorkloadTable

_HANA_AGENTS = TextFormat(
    ("angi", "classic").__contains__, '"angi" (SAPHanaController) or "classic" (SAPHana)'
)
_CLONE_META = {"clone-node-max": "1", "interleave": "true"}
_COLOCATION_SCORE = 2000
"""The score that keeps the floating IP with the primary, per resource that makes up the floating IP. It is
finite, because a colocation adds a share of the address's stickiness to the promotion score of its node.
With INFINITY the whole stickiness would be added, which would prevent the takeover."""


def hana(section: WorkloadTable, cluster: Description) -> Workload | None:
    """Reads the table `[hana]`: a promotable clone for the database, the clones that watch it, and a
    floating IP on the primary."""
    section.allow_keys("sid", "instance", "agents", *ADDRESS_KEYS, "parameters")
    section.require_nodes(cluster, count_fits=len(cluster.nodes) == 2, required_count="2 nodes")
    provider = sap_provider(section, cluster)
    sid, number = section.required("sid", SID), section.required("instance", INSTANCE)
    uses_angi = section.required("agents", _HANA_AGENTS) != "classic"
    # SUSE with corosync 3 is SLES 16.
    if not uses_angi and cluster.distribution == "suse" and not cluster.corosync_2:
        section.validator.report_value(
            (*section.path, "agents"),
            'SLES 16 no longer has the classic agents: use "angi", or [host] distribution = "sles15"',
        )
    instance_parameters = {"SID": sid, "InstanceNumber": number}
    agent = f"{provider}:{'SAPHanaController' if uses_angi else 'SAPHana'}"
    parameters = section.parameters(
        agent,
        instance_parameters,
        PREFER_SITE_TAKEOVER="true",
        DUPLICATE_PRIMARY_TIMEOUT="7200",
        AUTOMATED_REGISTER="false",
    )
    address = section.address("hana-ip")
    if address is None or not number:
        return None
    operations = (
        *role_monitors(cluster.targets, interval=60, timeout=700),
        *timeouts(
            start=3600,
            stop=600 if uses_angi else 3600,
            promote=900 if uses_angi else 3600,
            demote=320,
        ),
    )
    database = PrimitiveSpec("hana", agent, parameters, operations, {"priority": "100"})
    clone = promotable(database, cluster)
    ip_resources = address_resources(cluster, address)
    return Workload(
        elements=(
            database,
            clone,
            *_hana_monitoring(provider, instance_parameters, clone, cluster, uses_angi=uses_angi),
            *with_promotion_constraints(
                clone, ip_resources, cluster, str(_COLOCATION_SCORE * len(ip_resources))
            ),
        ),
        addresses=(address,),
        resource_defaults=sap_resource_defaults(stickiness=1000, threshold=5000),
        operation_defaults=OPERATION_DEFAULTS,
        properties=PROPERTIES,
        # HANA's ports are 3NN00 to 3NN99 and 4NN00 to 4NN99, where NN is the instance number.
        ports=tuple(
            (int(f"{first_digit}{number}00"), int(f"{first_digit}{number}99"))
            for first_digit in (3, 4)
        ),
        preparations=tuple(_hana_preparations(sid, number, uses_angi=uses_angi)),
        healthy_status="hana promoted on the primary, hana-ip on the same node",
        takeover_advice="Before each test, wait until `SAPHanaSR-showAttr` shows SOK for the secondary: there"
        " is no takeover without it. Unless AUTOMATED_REGISTER is true, register the former primary"
        " after a takeover (`hdbnsutil -sr_register`), then run `crm_resource --cleanup --resource hana`.",
        token=TOKEN_TIMEOUT_MS,
    )


def _hana_monitoring(
    provider: str,
    instance_parameters: dict[str, str],
    database_clone: CloneSpec,
    cluster: Description,
    *,
    uses_angi: bool,
) -> Iterator[ElementSpec]:
    """Yields the resources that watch HANA on each node, with their constraints."""
    operations = (
        monitor(interval=50 if uses_angi else 10, timeout=600),
        *timeouts(start=600, stop=300),
    )
    topology = CloneSpec("hana-topology", _CLONE_META)
    yield PrimitiveSpec(
        topology.resource, f"{provider}:SAPHanaTopology", instance_parameters, operations
    )
    yield topology
    order = OrderSpec(
        "hana-topology-first", "Optional", (topology.id, "start"), (database_clone.id, "start")
    )
    if cluster.distribution == "rhel":
        order = order._replace(kind="Mandatory", options={"symmetrical": "false"})
    yield order
    # SAPHanaFilesystem can only react to a failure by having the node fenced, so it is left out without
    # fencing.
    if uses_angi and cluster.has_fencing:
        operations = (monitor(interval=120, timeout=120), *timeouts(start=10, stop=20))
        yield PrimitiveSpec(
            "hana-filesystem", f"{provider}:SAPHanaFilesystem", instance_parameters, operations
        )
        yield CloneSpec("hana-filesystem", _CLONE_META)


def _hana_preparations(sid: str, number: str, *, uses_angi: bool) -> Iterator[str]:
    user = f"{sid.lower()}adm"
    yield (
        f"Install SAP HANA as {sid}, instance {number}, and the SAP Host Agent on both nodes. Leave"
        f" instance number {int(number) + 1:02} unused. HANA must not start at boot (`Autostart = 0`)."
    )
    yield (
        f"Back up the database and set up synchronous system replication, as {user}:"
        " `hdbnsutil -sr_enable` on the primary, `hdbnsutil -sr_register` on the secondary."
        " Check: `HDBSettings.sh systemReplicationStatus.py` on the primary prints ACTIVE."
    )
    packages = (
        "SAPHanaSR-angi on SUSE, sap-hana-ha on RHEL"
        if uses_angi
        else "SAPHanaSR on SUSE, resource-agents-sap-hana on RHEL"
    )
    yield f"Install the agents on both nodes: {packages}."
    yield (
        "Enable that package's hook for srConnectionChanged in global.ini on both nodes, and allow"
        f" {user} to run `/usr/sbin/crm_attribute -n hana_{sid.lower()}_site_srHook_*` with sudo."
        " Without the hook, the cluster can promote a secondary that is out of sync."
        " `hadoctor diagnose` checks both once the cluster has the resources."
    )
