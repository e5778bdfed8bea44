"""Pacemaker only stops a resource with its old parameters if it has started it."""

from xml.etree.ElementTree import fromstring

from hadoctor.scheduler.plan.pacemaker.forgotten_parameters import to_restart_separately
from tests.repair.tables import table

from .test_drift import model

TEXT = "primitive ip ocf:heartbeat:IPaddr2 params ip=192.0.2.1 op monitor interval=10s\n"
NEW_ADDRESS = "192.0.2.1", "192.0.2.2"


def entry(operation, code=0, kind="last", restart=None):
    more = "" if restart is None else f' op-force-restart="{restart}"'
    return f'<lrm_rsc_op id="ip_{kind}_0" operation="{operation}" interval="0" rc-code="{code}"{more}/>'


FOUND = entry("monitor", kind="last_failure")


@table(
    "history, edit, is_stopped_first",
    {
        "a probe has found it": (entry("monitor") + FOUND, NEW_ADDRESS, True),
        "as a primary": (entry("monitor", 8), NEW_ADDRESS, True),
        "and it was promoted since": (entry("promote") + FOUND, NEW_ADDRESS, True),
        "it was started": (entry("start"), NEW_ADDRESS, False),
        "and promoted": (entry("promote"), NEW_ADDRESS, False),
        "it was restarted since": (entry("start") + FOUND, NEW_ADDRESS, False),
        "it was stopped since": (entry("stop") + FOUND, NEW_ADDRESS, False),
        "the probe has found nothing": (entry("monitor", 7), NEW_ADDRESS, False),
        "only a monitor changes": (entry("monitor"), ("10s", "20s"), False),
        "a reload is enough": (entry("monitor", restart=" nic "), NEW_ADDRESS, False),
        "a reload is not enough": (entry("monitor", restart=" ip nic "), NEW_ADDRESS, True),
    },
)
def test_which_resources_are_stopped_first(history, edit, is_stopped_first):
    cib = fromstring(f'<cib><status><lrm_resource id="ip">{history}</lrm_resource></status></cib>')
    names = to_restart_separately(cib, model(TEXT), model(TEXT.replace(*edit)))
    assert names == ("ip",) * is_stopped_first


@table(
    "nodes, expected",
    {"they are swapped": (("n2", "n1"), ("ip",)), "they stay": (("n1", "n2"), ())},
)
def test_addresses_that_a_rule_chooses(nodes, expected):
    text = "primitive ip IPaddr2 params rule #uname eq {} ip=a params rule #uname eq {} ip=b\n"
    history = f'<lrm_resource id="ip">{entry("monitor")}</lrm_resource>'
    cib = fromstring(f"<cib><status>{history}</status></cib>")
    assert (
        to_restart_separately(cib, model(text.format("n1", "n2")), model(text.format(*nodes)))
        == expected
    )


TWO_SETS = """<configuration><resources>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="first" score="2">RULE<nvpair id="a" name="ip" value="a"/></instance_attributes>
<instance_attributes id="second" score="1"><nvpair id="b" name="ip" value="b"/>
<nvpair id="c" name="nic" value="eth0"/></instance_attributes>
</primitive></resources><constraints><rsc_location id="place" rsc="ip"><rule id="shared" score="1">
<expression id="node" attribute="#uname" operation="eq" value="n1"/></rule></rsc_location>
</constraints></configuration>"""
OWN_RULE = (
    '<rule id="own" score="0" boolean-op="and">'
    '<expression id="test" attribute="site" operation="defined"/></rule>'
)


@table(
    "rule, edit, expected",
    {
        "the other set comes first": ("", ('score="2"', 'score="0"'), ("ip",)),
        "a shared rule changes": ('<rule id-ref="shared"/>', ("n1", "n2"), ("ip",)),
        "a default is left out": (OWN_RULE, (' boolean-op="and"', ""), ()),
        "a reloadable parameter changes": (OWN_RULE, ("eth0", "eth1"), ()),
    },
)
def test_addresses_in_two_sets(rule, edit, expected):
    history = f'<lrm_resource id="ip">{entry("monitor", restart=" ip ")}</lrm_resource>'
    cib, text = fromstring(f"<cib><status>{history}</status></cib>"), TWO_SETS.replace("RULE", rule)
    old, new = model(text, "cib"), model(text.replace(*edit), "cib")
    assert to_restart_separately(cib, old, new) == expected
