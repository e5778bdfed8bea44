"""The hooks with which HANA reports the state of its replication."""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.applications import HanaDatabase, HanaDatabases, HanaHook
from hadoctor.model.pacemaker.agent_info import databases
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

CLASSIC, ANGI, RED_HAT = "SAPHanaSR", "susHanaSR", "HanaSR"
_REPORTING = {one.lower() for one in (CLASSIC, ANGI, RED_HAT, "SAPHanaSrMultiTarget")}
RISK = "after a failure, the cluster can promote a secondary that is out of sync"


def on_this_node(
    pacemaker: Pacemaker, hana: HanaDatabases | Unknown
) -> Iterator[tuple[Resource, HanaDatabase]]:
    for sid, resource in databases(pacemaker).items():
        known = (
            {}
            if isinstance(hana, Unknown)
            else {database.sid: database for database in hana.databases}
        )
        why = hana.why if isinstance(hana, Unknown) else f"the node's CIB has no database {sid}"
        yield resource, known.get(sid, HanaDatabase(sid, None, None, why, why))


def reporting(hooks: tuple[HanaHook, ...]) -> list[HanaHook]:
    """Without those for other events, such as susChkSrv."""
    return [hook for hook in hooks if hook.provider.lower() in _REPORTING]


def is_classic(resource: Resource) -> bool:
    """The classic agents for scale-out have the name SAPHanaController, like the new ones."""
    return resource.agent is not None and resource.agent.type == "SAPHana"
