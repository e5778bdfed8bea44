"""Which of the units that a run has started will be down again after the next boot."""

from hadoctor.facts import Unknown
from hadoctor.facts.node.services import Service, Services
from hadoctor.repair.verify import disabled_units
from hadoctor.repair.verify.disabled_units import units_to_enable
from tests.repair.tables import table

from .test_new_starts import snapshots

BOTH = ("corosync", "pacemaker")
DEVICE = "corosync-qdevice"


def node(active=(), enabled=(), unknown=()):
    units = (
        Service(
            name,
            enabled=None if name in unknown else name in enabled,
            active_state="active" if name in active else "inactive",
        )
        for name in (*BOTH, DEVICE)
    )
    return snapshots({Services: Services(tuple(units))})


@table("before, now, units", {
    "both are disabled": (node(), node(BOTH), BOTH),
    "both are enabled": (node(), node(BOTH, enabled=BOTH), None),
    "Pacemaker's unit starts corosync": (node(), node(BOTH, enabled=["pacemaker"]), None),
    "only corosync is enabled": (node(["corosync"]), node(BOTH, enabled=["corosync"]), ("pacemaker",)),
    "Pacemaker waits for another node": (node(), node(["corosync"]), BOTH),
    "a quorum device was started too": (node(), node([*BOTH, DEVICE]), ("corosync", DEVICE, "pacemaker")),
    "they were running before": (node(BOTH), node(BOTH), None),
    "they are still down": (node(), node(), None),
    "it is not known whether they are enabled": (node(), node(BOTH, unknown=BOTH), None),
    "their earlier state is not known": (snapshots({Services: Unknown("no answer")}), node(BOTH), None),
})  # fmt: skip
def test_which_units_must_be_enabled(before, now, units):
    assert units_to_enable([before], now).get("n1") == units


def test_proxmox_ve_does_not_need_pacemaker(monkeypatch):
    monkeypatch.setattr(disabled_units, "has_proxmox", lambda _: True)
    assert units_to_enable([node()], node(["corosync"])) == {"n1": ("corosync",)}
