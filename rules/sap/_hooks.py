"""The hooks with which HANA reports the state of its replication."""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.hana_hooks import HanaDatabase, HanaDatabases, HanaHook
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sap_hana import hana_databases

CLASSIC, ANGI, RED_HAT = "SAPHanaSR", "susHanaSR", "HanaSR"
"""The provider names of the hooks: of the classic agents, of SAPHanaSR-angi, and of sap-hana-ha."""
_REPLICATION_PROVIDERS = {name.lower() for name in (CLASSIC, ANGI, RED_HAT, "SAPHanaSrMultiTarget")}
RISK = "after a failure, the cluster can promote a secondary that is out of sync"


def local_databases(
    pacemaker: Pacemaker, hana: HanaDatabases | Unknown
) -> Iterator[tuple[Resource, HanaDatabase]]:
    """Yields each HANA resource with what is known about its database on this node."""
    for sid, resource in hana_databases(pacemaker).items():
        by_sid = (
            {}
            if isinstance(hana, Unknown)
            else {database.sid: database for database in hana.databases}
        )
        why = hana.why if isinstance(hana, Unknown) else f"the node's CIB has no database {sid}"
        # For an unknown database, the hooks and the refused sudo commands are None, each with `why` as the
        # reason.
        yield resource, by_sid.get(sid, HanaDatabase(sid, None, None, why, why))


def replication_hooks(hooks: tuple[HanaHook, ...]) -> list[HanaHook]:
    """Returns the hooks that report the replication state, without those for other events, such as
    susChkSrv."""
    return [hook for hook in hooks if hook.provider.lower() in _REPLICATION_PROVIDERS]


def is_classic(resource: Resource) -> bool:
    """Returns whether the resource uses the classic agent SAPHana.

    The classic agent for scale-out is not recognised: it is called SAPHanaController, like the new ones."""
    return resource.agent is not None and resource.agent.type == "SAPHana"
