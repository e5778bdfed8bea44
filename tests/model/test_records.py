"""What agents write into the configuration is no drift, and stays when a file replaces it."""

import pytest

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.versions.records import (
    copy_cluster_records,
    is_defined_property,
    record_patterns,
)
from hadoctor.syntax.xml_output import render
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.plan.test_drift import differences, model

VM = "primitive vm VirtualDomain params config=/vm.xml"


@pytest.mark.parametrize(
    ("text", "is_record"),
    [
        ("node n1 attributes db2hadr-i1_i2_shop_reint={}\nprimitive db db2", True),
        ("node n1 attributes revision={}\nprimitive etcd ocf:heartbeat:podman-etcd", True),
        ("node n1 attributes revision={}\nprimitive p Dummy", False),
        ("node n1 attributes db_mysql_master_IP=10.0.0.{}\nprimitive db mysql", False),
        ("property hostName_vm1={}\nprimitive events azure-events", True),
        (f"{VM} utilization cpu={{}}", True),
        (f"{VM} utilization gpu={{}}", False),
        (f"{VM} autoset_utilization_cpu=false utilization cpu={{}}", False),
        (f"{VM} autoset_utilization_cpu=no unset_utilization_cpu=1 utilization cpu={{}}", True),
        (f"{VM}\nprimitive p Dummy utilization cpu={{}}", False),
        (f"node n1 utilization cpu={{}}\n{VM}", False),
        ("primitive vm Xen utilization cpu={}", False),
        ("primitive vm Xen params autoset_utilization_cpu=true utilization cpu={}", True),
        ("node n1 utilization cpu={}\nprimitive u NodeUtilization", True),
        ("node n1 attributes cpu={}\nprimitive u NodeUtilization", False),
        ("node n1 utilization cpu={}\nprimitive u NodeUtilization params utilization_cpu=0", False),
    ],
)
def test_only_what_an_agent_writes_is_a_record(text, is_record):
    cluster, wanted = model(text.format(1)), model(text.format(2))
    assert bool(differences(cluster, wanted)) is not is_record
    copy = deep_copy(wanted.configuration)
    copy_cluster_records(cluster, copy)
    assert render(copy, 0) == render((cluster if is_record else wanted).configuration, 0)


def test_one_change_can_replace_an_automatic_utilization():
    cluster = model(f"{VM} utilization cpu=1 hv_memory=512")
    wanted = model(f"{VM} autoset_utilization_cpu=false utilization cpu=4")
    assert len(differences(cluster, wanted)) == 2
    copy = deep_copy(wanted.configuration)
    copy_cluster_records(cluster, copy)
    pairs = next(element for element in copy.walk() if element.tag == "utilization").children
    assert [pair.get("value") for pair in pairs] == ["4", "512"]
    assert "vm/cpu" in record_patterns(cluster)


def test_the_records_of_a_removed_owner_are_not_copied():
    cluster = model(
        f"node n1\nnode n2 attributes db-data-status=LATEST\n{VM} utilization cpu=1\n"
        "location drbd-fence-by-handler-r0-vm vm rule -inf: #uname ne n1"
    )
    copy = deep_copy(model("node n1\nproperty mysql_replication: db_REPL_INFO=n1").configuration)
    copy_cluster_records(cluster, copy)
    assert render(copy, 0) == render(model("node n1").configuration, 0)


@pytest.mark.parametrize(
    ("name", "is_defined"), [("stonith-enabled", True), ("fencing-enabled", True), ("site", False)]
)
def test_a_property_is_defined_under_any_of_its_names(name, is_defined):
    assert is_defined_property(name, DEFAULT_TARGETS.pacemaker) is is_defined
