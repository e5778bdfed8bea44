"""The inventory has what is set, and leaves out what varies, is secret or may hang."""

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.probe.inventory import with_inventory
from hadoctor.collect.probe.world import Mounts
from hadoctor.facts.node.inventory import Inventory
from tests.collect.probe.worlds import world

RESOURCES = b"""<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/><resources>
<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="a">
<nvpair id="b" name="directory" value="/srv/data"/></instance_attributes></primitive>
<primitive id="db" class="ocf" provider="heartbeat" type="mysql"><instance_attributes id="c">
<nvpair id="d" name="config" value="/etc/my.cnf"/><nvpair id="e" name="datadir" value="/srv/data/db"/>
<nvpair id="f" name="binary" value="/nfs/mysqld"/><nvpair id="g" name="pid" value="/opt/db/pid"/>
</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>"""


def inventory(*arguments, **options):
    node = NodeSnapshot("n1", 0, {CIB: NodeText(CIB, RESOURCES)}, {})
    return with_inventory(world(*arguments, **options), node).facts[Inventory]


def test_only_kernel_settings_that_somebody_has_chosen():
    names = ("swappiness", "stat_refresh", "min_free_kbytes")
    files = {f"/proc/sys/vm/{name}": "60\n" for name in names}
    found = inventory(
        files | {"/proc/cmdline": "root=UUID=1 quiet ipv6.disable=1 db_password=x\n"},
        folders={"/proc/sys/vm": names},
        stats={"/proc/sys/vm/stat_refresh": ("file", 0o600, "root", "root", 0, 0.0)},
    )
    assert found.kernel == {"vm.swappiness": "60"}
    assert found.boot == {"quiet": "set", "ipv6.disable": "1"}


def test_a_part_without_an_answer_is_unknown_and_not_empty():
    found = inventory()
    assert (found.routing, found.packages, found.mounts, found.files) == (None,) * 4


def test_the_files_of_resources():
    found = inventory({"/etc/my.cnf": "port=1\n"}, measures=[Mounts({"/nfs": "nfs4"})])
    files = {one.path: one for one in found.files}
    assert files["/etc/my.cnf"].digest
    assert files["/usr/lib/ocf/resource.d/heartbeat/mysql"].kind == "missing"
    assert {"/srv", "/opt/db"} <= set(files)
    assert not {"/srv/data/db", "/nfs/mysqld", "/opt/db/pid"} & set(files)
