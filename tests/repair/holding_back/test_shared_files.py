"""When the planners of the authkey, mcastaddr, bindnetaddr and two_node hold back."""

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.collect.probe.conf_test import quiet_check_command
from hadoctor.defect import Drift
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.changes import Change, Changes, NodeChangeKind
from hadoctor.facts.node.files import AUTHKEY, Authkey, ClusterFiles, FileState
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.traffic import Capture, Flow, Traffic
from hadoctor.finding import Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.choose.transfer import Excluded, conf_transfer, key_transfer, transfer_commands
from hadoctor.repair.choose.wanted import Wanted, _free_group, _with_free_group, choose
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.hosts import assume_alike
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.planners import corosync_files
from hadoctor.repair.plan.planners.cluster_files import restrict_key
from hadoctor.repair.work.actions import CONF, Expect, Install, NewKey, PeerCopy, flatten
from hadoctor.repair.work.step import Access, SetAccess
from hadoctor.source import Source
from hadoctor.target import DEFAULT_COROSYNC
from tests.collect.probe.worlds import world
from tests.repair.distribute.hosts import KEY, OTHER_KEY, conf, host
from tests.repair.distribute.test_wanted_state import (
    CHMOD,
    NO_TWO_NODE,
    PAIR,
    UDP,
    WRONG_BIND,
    alone,
    in_file,
    moves,
    node,
    on_host,
    with_link,
)
from tests.repair.planned import only
from tests.repair.tables import assert_reason, table

from .planners import UNKNOWN, offered, plan_with, printed, reported

CLUSTER = ClusterContext("n1", ("n2",))
COMPLETE = CLUSTER._replace(all_are_members=True)
RUNS = Stack((Process("corosync", 7),))


def without(kind, live):
    return live._replace(facts=live.facts.with_({kind: UNKNOWN}))


def with_totem(line):
    return PAIR.replace(b"totem {", b"totem {\n" + line.encode())


@table("file, folder, expected", {
    "the folder is unknown": (Access(0o644), None, ["file"]),
    "the folder is stricter than usual": (Access(0o644), Access(0o700), ["file"]),
    "a group may write to the folder": (Access(0o644), Access(0o775, "root", "staff"), ["file"]),
    "everybody may write to it": (Access(0o400), Access(0o757), ["folder"]),
    "a user owns both": (Access(0o400, "admin"), Access(0o755, "admin"), ["file", "folder"]),
    "the key has another group": (Access(0o400, "root", "backup"), Access(0o755), ["file"]),
})  # fmt: skip
def test_only_what_exposes_the_key_is_restricted(file, folder, expected):
    key = Authkey(
        FileState(AUTHKEY, "file", *file), folder and FileState("/etc/corosync", "folder", *folder)
    )
    steps = {
        "file": SetAccess(AUTHKEY, file, Access(0o400)),
        "folder": SetAccess("/etc/corosync", folder, Access(0o755)),
    }
    repair = only(plan_with(restrict_key, [reported("SEC003")], key))
    assert repair.steps == tuple(steps[name] for name in expected)


@table("path, folder, changed", {
    "everybody's folder": ("/tmp", Access(0o1777), []),
    "a home": ("/home/admin", Access(0o700, "admin"), []),
    "a safe folder elsewhere": ("/srv", Access(0o755), ["/srv/key"]),
})  # fmt: skip
def test_a_folder_with_other_uses_is_left_alone(path, folder, changed):
    key = Authkey(
        FileState(f"{path}/key", "file", *Access(0o644)), FileState(path, "folder", *folder)
    )
    repairs = plan_with(restrict_key, [reported("SEC003")], key).repairs
    assert [step.path for repair in repairs for step in repair.steps] == changed


def installed(rollouts):
    actions = (action for rollout in rollouts for action in flatten(rollout.actions))
    return [type(action.content) for action in actions if isinstance(action, Install)]


def key_plan(live, cluster):
    return plan_with(corosync_files.get_key, [reported("SEC005")], live, live.conf, cluster)


@table("live, cluster, expected", {
    "corosync is down": (host(1, PAIR), CLUSTER, [PeerCopy, NewKey]),
    "it runs": (node(1, also=[RUNS]), CLUSTER, [PeerCopy]),
    "it may run": (without(Stack, host(1, PAIR)), CLUSTER, []),
    "there is no other node": (host(1, PAIR), ClusterContext("n1"), []),
    "keyfile names a folder": (host(1, with_totem("keyfile: /etc/corosync/")), CLUSTER, []),
})  # fmt: skip
def test_where_a_missing_key_may_come_from(live, cluster, expected):
    plan = key_plan(live, cluster)
    assert offered(plan) == ("procedure" if expected else "")
    assert installed(rollout for item in plan.procedures for rollout in item.rollouts) == expected


@table("has_ssh", {"with ssh": True, "without": False})
def test_the_steps_for_a_key_only_log_in_if_they_may(has_ssh):
    plan = key_plan(host(1, PAIR), CLUSTER._replace(has_ssh=has_ssh))
    assert ("first create it on one" in printed(plan)) is not has_ssh


@table(
    "cluster, expected",
    {"all are members": (COMPLETE, "procedure"), "one is missing": (CLUSTER, "")},
)
def test_a_weak_key_is_replaced_on_all_nodes_or_none(cluster, expected):
    live = node(1)
    plan = plan_with(
        corosync_files.replace_weak_key, [reported("SEC007")], live, live.conf, cluster
    )
    assert offered(plan) == expected


PLAIN = PAIR.replace(b"secauth: on", b"")


@table("old, new, key, is_created, is_compared", {
    "encryption stays on": (PAIR, PAIR, b"", False, False),
    "it stays off": (PLAIN, PLAIN, b"", False, False),
    "it is turned on without a key": (PLAIN, PAIR, b"", True, False),
    "there is a good key": (PLAIN, PAIR, KEY, False, True),
    "the key is text": (PLAIN, PAIR, bytes(range(32, 127)) * 2, True, False),
    "udpu has not read the key": (with_totem("transport: udpu"), PAIR, KEY, False, True),
})  # fmt: skip
def test_a_change_of_the_file_keeps_a_good_key(old, new, key, is_created, is_compared):
    observed = assume_alike(node(1, old, runs=old), COMPLETE)
    first, *_ = corosync_files._with_key(world({AUTHKEY: key}), observed, Wanted(host(1, new).conf))
    assert (NewKey in installed([first.rollout])) is is_created
    comparison = Expect(COMPLETE.nodes, ("sha256sum", AUTHKEY), host(1).key.digest)
    assert (comparison in first.rollout.actions) is is_compared


def keyless(text=PAIR, **fields):
    return [node(number, text, key=None, **fields) for number in (1, 2)]


UNLISTED = PAIR.partition(b"nodelist")[0]
THREE_VOTES = UNLISTED + b"quorum {\nprovider: corosync_votequorum\nexpected_votes: 3\n}\n"
FIRST, SECOND = keyless()


@table("hosts, expected", {
    "no node has one": (keyless(), True),
    "one is a byte too short": ([FIRST, node(2, key=KEY[:127])], True),
    "one is just long enough": ([FIRST, node(2, key=KEY[:128])], None),
    "one cannot be read": ([FIRST, without(Authkey, SECOND)], None),
    "a node was not reached": ([FIRST], None),
    "the file is unknown": ([without(CorosyncFile, FIRST), SECOND], None),
    "the files differ": ([FIRST, node(2, with_totem("token: 9000"), key=None)], None),
    "all are down": (keyless(runs=None), True),
    "one is down": ([FIRST, keyless(runs=None)[1]], True),
    "two hosts without a nodelist": (keyless(UNLISTED, runs=None), True),
    "only one such host": (keyless(UNLISTED, runs=None)[:1], None),
    "two that expect three votes": (keyless(THREE_VOTES, runs=None), None),
    "encryption is off": (keyless(PLAIN), False),
    "the key is in corosync.conf": (keyless(with_totem("key: " + "0f" * 128)), False),
})  # fmt: skip
def test_whether_all_nodes_get_a_new_key(hosts, expected):
    wanted = choose(hosts, [reported("SEC005")], ["SEC005"])
    assert (wanted and wanted.new_key) is expected
    if expected:
        assert [cure.code for cure in wanted.cures] == ["SEC005"]


def test_no_key_is_created_if_only_its_path_is_wrong():
    hosts = keyless(
        with_totem("keyfile: /etc/corosync/autkey"),
        runs=None,
        also=[ClusterFiles(has_unused_authkey=True)],
    )
    finding = on_host(hosts[0], "SEC005")._replace(severity=Severity.ERROR)
    wanted = choose(hosts, [finding], ["SEC005"])
    assert (wanted.conf.entry("totem.keyfile"), wanted.new_key) == (None, False)


def test_no_key_is_created_for_a_finding_that_is_not_selected():
    assert choose(keyless(), [reported("SEC005")], ["SEC003"]) is None


@table("third, for_person, for_script", {
    "it has none": (host(3, key=None), ["n3"], ["n3"]),
    "its key cannot be read": (without(Authkey, host(3)), [], []),
    "its key is too weak to be compared": (host(3, key=bytes(256)), ["n3"], []),
    "its key is in corosync.conf": (host(3, conf(key="0f" * 128), key=None), [], []),
})  # fmt: skip
def test_whether_a_node_gets_the_key_of_the_majority(third, for_person, for_script):
    copies = [copy for file in proposals([host(1), host(2), third]) for copy in file.transfers]
    assert [copy.node for copy in copies if copy.is_key] == for_person
    assert [copy.node for copy in copies if copy.is_key and not copy.is_proposed] == for_script


@table("size, asks", {"corosync rejects it": (127, False), "it is just long enough": (128, True)})
def test_a_usable_key_is_only_replaced_after_a_question(size, asks):
    transfer = key_transfer(host(1), host(2, key=KEY[:size]))
    assert (bool(transfer.why_confirm), transfer.order.mode) == (asks, 0o400)


def test_a_copy_expects_the_keys_that_were_compared():
    source, target = host(1), host(2, key=OTHER_KEY)
    order = key_transfer(source, target).order
    assert (order.path, order.origin) == (AUTHKEY, ("n1", AUTHKEY, ("192.0.2.1",)))
    assert (order.before.digest, order.after.digest) == (target.key.digest, source.key.digest)


OTHER_CLUSTER, ONE_NODE = conf((3, 4)), conf((3,))
LINKED_KEY = Authkey(FileState("/srv/other", "file", 0o400, "root", "root"))


@table("target, is_excluded", {
    "it has quorum in another cluster": (host(3, OTHER_CLUSTER, runs=OTHER_CLUSTER), True),
    "it has none there": (host(3, OTHER_CLUSTER, runs=OTHER_CLUSTER, members=(3,)), False),
    "its file only lists itself": (host(3, ONE_NODE, runs=ONE_NODE), False),
    "its key is a link to another file": (host(3, also=[LINKED_KEY]), True),
})  # fmt: skip
def test_a_key_that_may_have_another_use_stays(target, is_excluded):
    assert isinstance(key_transfer(host(1), target), Excluded) is is_excluded


@table("key, runs, expected", {
    "the majority has a good key": (KEY[:128], None, ["n3"]),
    "only the third node has quorum": (KEY, conf(), []),
    "the majority's key is too short": (KEY[:127], None, []),
})  # fmt: skip
def test_whether_a_script_follows_the_majority_of_keys(key, runs, expected):
    (proposal,) = proposals([host(1, key=key), host(2, key=key), host(3, key=OTHER_KEY, runs=runs)])
    assert [copy.node for copy in proposal.without_guess().transfers] == expected


REWRITTEN = Changes((Change(NodeChangeKind.FILE, 9, "", AUTHKEY),))


@table("hosts", {
    "the other was written later": [alone(1, key=OTHER_KEY, also=[REWRITTEN]), alone(2)],
    "the other is not random": [node(1, key=bytes(128)), node(2)],
    "the other may have been copied in": [node(1, key=OTHER_KEY, times=CHMOD), node(2)],
    "only its node has quorum": [alone(1, key=OTHER_KEY), alone(2, quorate=True, times=CHMOD)],
})  # fmt: skip
def test_a_person_is_offered_the_key_that_is_probably_in_use(hosts):
    assert (moves(hosts, is_reviewed=True), moves(hosts, is_reviewed=False)) == ("n2>n1", "")


@table("target, expected", {
    "it has none": (node(2, NO_TWO_NODE), "copied"),
    "it is in no network of the host": (node(2, WRONG_BIND), "proposed"),
    "the networks are unknown": (without(Interfaces, node(2, WRONG_BIND)), "excluded"),
    "it fits the host": (node(2, with_link(PAIR, "bindnetaddr: 192.0.2.0")), "excluded"),
    "it means any address": (node(2, with_link(PAIR, "bindnetaddr: 0.0.0.0")), "excluded"),
})  # fmt: skip
def test_a_copy_does_not_take_away_the_bindnetaddr_of_a_node(target, expected):
    transfer = conf_transfer(node(1), target)
    if expected == "excluded":
        assert isinstance(transfer, Excluded)
    else:
        assert transfer.is_proposed is (expected == "proposed")


READS_ANOTHER = Stack((Process("corosync", 7, "/srv/corosync.conf"),))


@table("text, facts, why", {
    "nothing speaks against it": (PAIR, [], ""),
    "the node reads another file": (PAIR, [READS_ANOTHER], "another file"),
    "the node would reject it": (conf((1, 2), version=3), [], "would reject"),
    "it has the ID of one node": (with_totem("nodeid: 1"), [], "totem.nodeid"),
})  # fmt: skip
def test_whether_a_node_gets_the_file_of_its_peer(text, facts, why):
    transfer = conf_transfer(node(1, text), node(2, NO_TWO_NODE, also=facts))
    assert_reason(transfer.why if isinstance(transfer, Excluded) else "", why)


LACKING = [node(number, NO_TWO_NODE, runs=NO_TWO_NODE) for number in (1, 2)]


@table("others, is_set", {
    "both lack it": (LACKING[1:], True),
    "the other node was not reached": ([], False),
    "its file is unknown": ([without(CorosyncFile, LACKING[1])], False),
    "its file would be rejected": ([node(2, conf((1, 2), version=3), runs=NO_TWO_NODE)], False),
    "its file would still differ": ([node(2, conf((1, 2), token=9000), runs=NO_TWO_NODE)], False),
    "its corosync reads another file":
        ([node(2, NO_TWO_NODE, runs=NO_TWO_NODE, also=[READS_ANOTHER])], False),
})  # fmt: skip
def test_whether_two_node_is_set_on_all_nodes(others, is_set):
    wanted = choose([LACKING[0], *others], in_file(NO_TWO_NODE, "QUO001"), ["QUO001"])
    assert bool(wanted) is is_set
    assert not (wanted and wanted.new_key)


DEBUG = NO_TWO_NODE + b"logging {\ndebug: on\n}\n"


def reload_plan(text=DEBUG, cluster=COMPLETE, exit_code=0, on_disk=b"", elsewhere=(), **fields):
    """`exit_code` is that of corosync's test of the file. `elsewhere` has the findings of other nodes."""
    live = node(1, text, runs=NO_TWO_NODE, **fields)
    file = corosync_subject(Source(CONF, text), DEFAULT_COROSYNC)
    live = live._replace(facts=file.facts.merged(live.facts))
    test = "\0".join(quiet_check_command(DEFAULT_COROSYNC))
    return plan_with(
        corosync_files.reload_conf,
        [reported("RUN003", Drift())],
        live,
        live.conf,
        cluster,
        HealthyPeers(cluster_findings=elsewhere),
        files={CONF: on_disk or text},
        commands={} if exit_code is None else {test: (exit_code, "", "")},
    )


@table("arguments, expected", {
    "it only changes the logging": ({}, ["reload"]),
    "it sets two_node": ({"text": PAIR}, ["decide"]),
    "a node is missing": ({"text": PAIR, "cluster": CLUSTER}, []),
    "the file has changed again": ({"text": PAIR, "on_disk": DEBUG}, []),
    "another node finds an error in it": ({"elsewhere": (reported("NET006", origin=CONF),)}, []),
    "there is no quorum": ({"quorate": False}, []),
    "corosync rejects it": ({"exit_code": 1}, []),
    "corosync cannot be asked": ({"exit_code": None}, []),
})  # fmt: skip
def test_whether_an_edit_is_loaded(arguments, expected):
    assert [item.title.split()[0] for item in reload_plan(**arguments).procedures] == expected


@table("cause, is_corrected", {
    "no other fault": ("", True),
    "the files differ": ("CLU001", True),
    "a fault of the host": ("RUN016", False),
})  # fmt: skip
def test_bindnetaddr_stays_if_the_host_is_at_fault(cause, is_corrected):
    hosts = [node(number, WRONG_BIND, runs=WRONG_BIND) for number in (1, 2)]
    finding = on_host(hosts[0], "NET006")._replace(follows_from=cause)
    assert bool(choose(hosts, [finding], ["NET006"])) is is_corrected


GROUP, STRANGER = "239.1.1.1", "192.0.2.50"
DISRUPTED, SHARED = reported("NET353"), reported("NET353", severity=Severity.WARNING)


def multicast(text=UDP, target=GROUP, also=()):
    """Returns two nodes that see a stranger's packets to `target`."""
    paths = PacketPaths(foreign_flows=(Flow(STRANGER, 5404, target, 5405, 9),))
    cmap = {"totem.interface.0.mcastaddr": GROUP}
    return [node(number, text, runs=text, cmap=cmap, also=[paths, *also]) for number in (1, 2)]


UNCAPTURED = [without(PacketPaths, live) for live in multicast()]


@table("hosts, finding, is_moved, strangers", {
    "a stranger sends to the group": (multicast(), SHARED, True, (STRANGER,)),
    "it only sends to a node": (multicast(target="192.0.2.1"), SHARED, False, ()),
    "the packets are unknown": (UNCAPTURED, SHARED, False, ()),
    "they are unknown, but it has joined": (UNCAPTURED, DISRUPTED, True, ()),
    "only something else is reported": (multicast(), reported("QUO001"), False, ()),
    "only one node was reached": (multicast()[:1], DISRUPTED, False, ()),
    "a file is unknown": ([*multicast(), host(3, None)], DISRUPTED, False, ()),
    "the file has knet": (multicast(PAIR), DISRUPTED, False, ()),
    "the file has udpu": (multicast(UDP.replace(b"udp", b"udpu")), DISRUPTED, False, ()),
    "the file has broadcast": (multicast(with_link(UDP, "broadcast: yes")), DISRUPTED, False, ()),
    "the file has no link": (multicast(UDP.partition(b"nodelist")[0]), DISRUPTED, False, ()),
})  # fmt: skip
def test_whether_the_cluster_gets_another_mcastaddr(hosts, finding, is_moved, strangers):
    (result,), blocked = _with_free_group(hosts, [finding])
    fix = result.finding.fix
    assert (bool(fix and fix.edits and fix.evidence), blocked) == (is_moved, strangers)


def test_mcastaddr_stays_if_the_finding_has_a_correction_of_its_own():
    findings = [on_host(node(1, WRONG_BIND), "NET006")._replace(code="NET353"), DISRUPTED]
    assert _with_free_group(multicast(), findings) == (findings, ())


def test_the_new_mcastaddr_is_none_that_a_node_uses_or_has_seen():
    first, second = multicast()
    usual = _free_group([first, second])
    seen = Traffic(Capture(1.0, (Flow(STRANGER, 5404, usual, 5405, 9),)))
    assert _free_group([first, node(2, also=[seen])]) != usual
    assert _free_group([first, node(2, UDP, runs=with_link(UDP, f"mcastaddr: {usual}"))]) != usual


def test_a_manual_copy_without_a_digest_first_removes_an_earlier_one():
    transfer = key_transfer(host(1), host(2, key=KEY[::-1]))
    order = transfer.order._replace(after=transfer.order.after._replace(digest=""))
    commands = transfer_commands(transfer._replace(order=order))
    assert commands.copy.startswith(f"rm -f {order.path}.new && scp ")


def test_a_manual_copy_checks_both_files_before_it_replaces_one():
    transfer = key_transfer(host(1), host(2, key=KEY[::-1]))
    order = transfer.order
    copy, (new, old), install = commands = transfer_commands(transfer)
    assert copy == f"scp -p root@n1:{order.path} {order.path}.new"
    assert new == f"sha256sum {order.path}.new | grep -q ^{order.after.digest[:16]}"
    assert old == f"sha256sum {order.path} | grep -q ^{order.before.digest[:16]}"
    assert commands.for_a_program == (copy, f"{new} && {old} && {install}")
    assert [part.split()[0] for part in install.split(" && ")] == ["chown", "chmod", "cp", "mv"]
