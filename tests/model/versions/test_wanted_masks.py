"""A value that consists of the mask means "keep the cluster's value"."""

from hadoctor.model.versions.wanted import wanted_from_file
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import FIXTURES, model

from .building import BASE, EDIT, SCHEMA, assert_means, build, edited, obstacles, value_of, xml

MASKED = 'Plugh7x => "******"'


def test_the_cluster_keeps_a_masked_value():
    wanted = build(BASE, edited(MASKED, EDIT))
    assert_means(wanted.lasting, edited(EDIT))
    assert (wanted.masked, obstacles(wanted)) == (("password of 'fence'",), [])


def test_a_part_can_mask_a_value_too():
    part = 'primitive fence stonith:fence_ipmilan params password="******" ip=192.0.2.2'
    wanted = build(BASE, part, is_whole=False)
    assert_means(wanted.lasting, edited("192.0.2.1 => 192.0.2.2"))


@table(
    "cluster, file, is_refused",
    {
        "any parameter": ("", ['fake=one => fake="******"'], False),
        "a new parameter": ("", ['fake=one += passwd="******"'], True),
        "a renamed parameter": ("", [MASKED, "password= => passwd="], True),
        "a renamed resource": ("", [MASKED, "primitive fence => primitive ipmi"], True),
        "the value of a member": ("", ['group g a b += params fake="******"'], True),
        "a part of a value": ("", ['Plugh7x => "db://me:******@host"'], True),
        "fewer stars": ("", ['Plugh7x => "***"'], True),
        "more stars": ("", ['Plugh7x => "*******"'], True),
        "the mark of a support bundle": ("", ['Plugh7x => "*CENSORED*"'], True),
        "a pattern": ("", ['fake=one => fake="/srv/**/*.log"'], False),
        "stars that the cluster has": ('Plugh7x => "a***b"', ['Plugh7x => "a***b"'], False),
    },
)
def test_a_mask_needs_a_whole_value_to_keep(cluster, file, is_refused):
    wanted = build(edited(cluster), edited(*file))
    assert obstacles(wanted) == ["mask"] * is_refused
    assert is_refused or "******" not in xml(wanted.lasting)
    assert "Plugh7x" not in repr([refusal.text for refusal in wanted.refusals])


def test_a_refusal_has_the_line_of_the_value():
    (refusal,) = build(BASE, edited('fake=one += passwd="******"')).refusals
    assert refusal.at.line == 3


def test_each_node_keeps_its_own_value():
    text = "primitive d Dummy params rule #uname eq n1 passwd={} params rule #uname eq n2 passwd={}"
    cluster = edited(text.format("first", "second"))
    wanted = build(cluster, edited(text.format('"******"', '"******"'), EDIT))
    assert_means(wanted.lasting, edited(EDIT, text=cluster))


def test_values_are_never_exchanged_between_nodes():
    sets = "params rule #uname eq n1 passwd={0}", "params rule #uname eq n2 passwd={1}"
    cluster = edited(f"primitive d Dummy {sets[0]} {sets[1]}".format("first", "second"))
    wanted = build(cluster, edited(f"primitive d Dummy {sets[1]}".format("", '"******"')))
    assert (obstacles(wanted), value_of(wanted.lasting, "passwd")) == ([], "second")


def test_an_export_by_crm_has_no_edits():
    """crm prints stars for each parameter whose name begins with "passw"."""
    cluster = model((FIXTURES / "drift/password-script.xml").read_text(), "cib")
    export = model(
        "node 1: n1\nnode 2: n2\nprimitive ipmi stonith:fence_ipmilan"
        ' params ip=192.0.2.201 password_script="******" pcmk_host_list="n1 n2"\n'
    )
    wanted = wanted_from_file(cluster, export, SCHEMA, is_whole=True)
    assert (xml(wanted.lasting), obstacles(wanted)) == (xml(cluster), [])
    assert wanted.masked == ("password_script of 'ipmi'",)


def alert(*recipients):
    parts = (f'to {{ "{name}" attributes password="{word}" }}' for name, word in recipients)
    return edited(f'alert mail "/bin/x" {" ".join(parts)}')


def test_a_masked_password_stays_with_its_recipient():
    cluster = alert(("ann", "Plover1"), ("bob", "Plover2"))
    reordered = build(cluster, alert(("bob", "******"), ("ann", "******")))
    assert_means(reordered.lasting, cluster)
    assert obstacles(build(cluster, alert(("bob", "******"), ("eve", "******")))) == ["mask"]


def test_a_recipient_whose_address_is_masked_keeps_its_password():
    cluster = alert(("ann", "Plover1"), ("bob", "Plover2"))
    wanted = build(cluster, alert(("******", "******"), ("bob", "******")))
    assert (xml(wanted.lasting), obstacles(wanted)) == (xml(model(cluster)), [])


def device(*sets):
    parts = (f"params {score}: ip={ip} password={word}" for score, ip, word in sets)
    return edited(f"primitive bmc stonith:fence_ipmilan {' '.join(parts)}")


@table(
    "sets, expected",
    {
        "the scores are swapped": ([(1, "a"), (2, "b")], "12"),
        "other scores": ([(20, "a"), (10, "b")], "12"),
        "the sets are swapped": ([(1, "b"), (2, "a")], "21"),
        "the addresses are swapped": ([(2, "b"), (1, "a")], "21"),
        "a new address": ([(2, "a"), (1, "c")], "12"),
        "a new address, and a new order": ([(2, "b"), (1, "c")], None),
        "new addresses and scores": ([(1, "c"), (2, "d")], None),
    },
)
def test_a_masked_password_stays_with_the_other_values_of_its_set(sets, expected):
    cluster = device((2, "a", "Plover1"), (1, "b", "Plover2"))
    wanted = build(cluster, device(*((*item, "******") for item in sets)))
    if expected is None:
        assert set(obstacles(wanted)) == {"mask"}
    else:
        words = (f"Plover{number}" for number in expected)
        filled = ((*item, word) for item, word in zip(sets, words, strict=True))
        assert_means(wanted.lasting, device(*filled))


@table(
    "first, second, edits",
    {
        "the rules are swapped": (
            "rule #uname eq n1 ip=a",
            "rule #uname eq n2 ip=b",
            ("rule #uname eq n2 ip=a", "rule #uname eq n1 ip=b"),
        ),
        "the addresses, with a new delay": (
            "2: ip=a delay=1",
            "1: ip=b delay=1",
            ("2: ip=b delay=5", "1: ip=a delay=5"),
        ),
        "the addresses, with a newer name": ("2: ipaddr=a", "1: ipaddr=b", ("2: ip=b", "1: ip=a")),
        "the addresses of unequal sets": (
            "2: ip=a lanplus=1",
            "1: ip=b",
            ("2: ip=b lanplus=1", "1: ip=a"),
        ),
    },
)
def test_a_masked_password_is_not_given_to_another_address(first, second, edits):
    form = "primitive bmc stonith:fence_ipmilan params {0} password={2} params {1} password={3}"
    cluster = edited(form.format(first, second, "Plover1", "Plover2"))
    assert set(obstacles(build(cluster, edited(form.format(*edits, *["******"] * 2))))) == {"mask"}
