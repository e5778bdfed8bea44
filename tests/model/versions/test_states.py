"""Which settings are an operator's states, and which are lasting."""

from hadoctor.model.versions.states import state_settings, without_temporary_states
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import MAINTENANCE, MOVED, STANDBY, STOPPED, UNMANAGED, assert_means, edited, meta

WEEKLY = "property window: rule date spec weekdays=7 maintenance-mode=true"


@table(
    "edit, expected",
    {
        "a standby": (STANDBY, ["standby n2"]),
        "another word for it": ("node 2: n2 += attributes standby=yes", ["standby n2"]),
        "an ended standby": ("node 2: n2 += attributes standby=off", []),
        "a node in maintenance": ("node 2: n2 += attributes maintenance=on", ["maintenance n2"]),
        "the cluster in maintenance": (MAINTENANCE, ["maintenance "]),
        "a weekly window": (WEEKLY, []),
        "a resource in maintenance": (meta("g", "maintenance=true"), ["maintenance g"]),
        "unmanaged": (UNMANAGED, ["unmanaged c"]),
        "managed": (meta("c", "is-managed=true"), []),
        "all unmanaged": ("rsc_defaults is-managed=false", ["unmanaged "]),
        "stopped": (STOPPED, ["stopped c"]),
        "started": (meta("c", "target-role=Started"), []),
        "a parameter of that name": ("fake=one += target-role=Stopped", []),
        "all stopped": ("stonith-enabled=true += stop-all-resources=true", ["stopped "]),
        "unpromoted": (meta("db-clone", "target-role=Unpromoted"), ["unpromoted db-clone"]),
        "its old name": (meta("db-clone", "target-role=Slave"), ["unpromoted db-clone"]),
        "a move": (MOVED, ["move cli-prefer-c"]),
        "a ban": ("location cli-ban-c-on-n1 c -inf: n1", ["move cli-ban-c-on-n1"]),
        "an ordinary ban": ("location client-ban c -inf: n1", []),
    },
)
def test_the_states(edit, expected):
    settings = state_settings(model(edited(edit)).configuration)
    assert [
        f"{item.kind.value} {item.key.owner.name}" for item in settings if item.kind
    ] == expected


def test_only_a_stop_and_an_unmanaged_resource_outlast_an_export():
    lasting = meta("c", "target-role=Stopped is-managed=false"), WEEKLY
    cluster = model(edited(*lasting, STANDBY, MAINTENANCE, MOVED, meta("g", "maintenance=true")))
    exported = cluster.with_configuration(without_temporary_states(cluster.configuration))
    assert_means(exported, edited(*lasting))
