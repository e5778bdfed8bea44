"""What `plan` predicts for corosync.conf is what real daemons then do."""

from __future__ import annotations

import json
import re

import pytest

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.model.option import Kind
from hadoctor.model.options import schema_for
from hadoctor.model.reload import Requires
from hadoctor.repair.observe.conf_checks import why_rejected
from hadoctor.scheduler.plan import CurrentConfiguration
from hadoctor.scheduler.plan.corosync import CorosyncAction
from hadoctor.scheduler.plan.corosync.predict import predict
from hadoctor.source import Source
from hadoctor.target import DEFAULT_COROSYNC

from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .plan import Plan
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab


def case(*values, name, typical=False):
    return pytest.param(*values, id=name, marks=() if typical else pytest.mark.exhaustive)


def predicted(old, new):
    before, after = (
        corosync_subject(Source(CONF, text.encode()), DEFAULT_COROSYNC) for text in (old, new)
    )
    return predict(after, CurrentConfiguration(CONF, (before,)), why_rejected)


def setting(text, path, value):
    """The text with a key added at its end, where it replaces an earlier one."""
    *sections, key = path.split(".")
    link = "linknumber: 0\n" * (sections[-1] == "interface")
    opened = "".join(f"{name} {{\n" for name in sections)
    return f"{text}{opened}{link}{key}: {value}\n" + "}\n" * len(sections)


def reloaded(nodes, text):
    for node in nodes:
        node.write(CONF, text)
    return nodes[0].run("corosync-cfgtool", "-R").code == 0


def status(node):
    out = node.run("corosync-quorumtool", "-s").out
    return dict(re.findall(r"(?m)^(\w[\w ]*): +(\S.*?) *$", out))


def joined(node, count, limit=30):
    def enough(found):
        return found.get("Nodes") == str(count)

    return until(lambda: status(node), enough, limit)


def quorate_pair(node):
    """The tool asks for the quorum before the members, so one answer can mix two moments."""

    def state():
        found = status(node)
        return found.get("Nodes"), found.get("Quorate")

    return until(state, ("2", "Yes").__eq__, 30) == ("2", "Yes")


LOG = "/var/log/corosync/corosync.log"
# Prints what the daemon uses. The rest of the map only shows what it has stored.
IN_USE = (
    "corosync-cmapctl runtime.config. runtime.votequorum.; corosync-quorumtool -s | grep -E"
    " 'xpected|Flags|Quorum:'; ss -Hlun | awk '{print $4}'; corosync-cfgtool -s | grep -E 'LINK|addr'"
)
CRYPTO = f"grep 'crypto reconfigured' {LOG} | tail -n 1 | grep -o '[^ ]*$'"
VALUES = {
    "totem.version": (),
    "totem.cluster_name": ("one", "other"),
    "totem.token": (1500, 2000),
    "totem.consensus": (5000, 6000),
    "totem.token_warning": (50, 60),
    "totem.netmtu": (1300, 1400),
    "totem.knet_mtu": (1300, 1400),
    "totem.knet_compression_level": (1, 2),
    "totem.knet_compression_model": ("zlib", "lz4"),
    "totem.token_retransmits_before_loss_const": (5, 6),
    "totem.crypto_cipher": ("aes128", "aes192"),
    "totem.crypto_hash": ("sha1", "sha512"),
    "totem.transport": ("udpu",),
    "totem.ip_version": ("ipv4", "ipv4-6"),
    "totem.interface.linknumber": (),
    "totem.interface.mcastport": (5500, 5600),
    "totem.interface.knet_ping_timeout": (800, 900),
    "totem.interface.knet_pong_count": (3, 4),
    "totem.interface.knet_transport": ("sctp",),
    "quorum.expected_votes": (5, 7),
    "quorum.provider": ("corosync_ykd",),
}
ONLY_SHOWN = {"totem.heartbeat_failures_allowed"}
"""The daemon shows the new value after a reload, but reads it only when it starts."""
NOT_SHOWN = {"totem.token_coefficient", "totem.config_version", "quorum.votes", "totem.secauth"}


def values(option):
    if option.path in VALUES:
        return VALUES[option.path]
    if option.kind is Kind.WORD:
        return [word for word in option.words if word != option.default][:2]
    if option.kind is Kind.U8 and option.high == 1:
        return (1,)
    return (110, 120) if option.kind.bounds else ()


def options():
    sections = ("totem", "totem.interface", "quorum", "system", "logging")
    return [one for one in schema_for(DEFAULT_COROSYNC).options.values() if one.section in sections]


@pytest.mark.exhaustive
def test_options_are_reloaded_as_predicted(lab):
    """Adds, changes and removes the options that take numbers or words."""
    wrong, tried = [], set()
    with lab.cluster(nodes=1) as cluster:
        (node,) = cluster.nodes
        base = node.read(CONF)
        known = node.run("corosync-cmapctl", "runtime.config.").out
        script = (
            f"cat > {CONF}; corosync-cfgtool -R >/dev/null 2>&1 || echo FAILED; {IN_USE}; {CRYPTO}"
        )

        def reload(text):
            return node.run("sh", "-c", script, stdin=text).out

        # From now on, the log shows the cipher and the hash.
        reload(setting(base, "totem.crypto_hash", "sha384"))
        before = reload(base)
        for option in options():
            old = base
            texts = [setting(base, option.path, value) for value in values(option)]
            for new in [*texts, base] if texts else ():
                plan = predicted(old, new)
                if plan.rejected or not plan.edits:
                    continue
                (edit,) = plan.edits
                after = reload(new)
                tried.add(option.path)
                failed, changed = "FAILED" in after, after.replace("FAILED\n", "") != before
                shown = f".{option.key} " in known or option.section == "quorum"
                shown = (shown or "crypto" in option.key) and option.path not in NOT_SHOWN
                expected = edit.required_action is Requires.RELOAD or option.path in ONLY_SHOWN
                if failed != edit.fails_reload or (changed != expected and (shown or changed)):
                    wrong.append(
                        (
                            option.path,
                            edit.new and edit.new.text,
                            edit.required_action,
                            failed,
                            changed,
                        )
                    )
                if failed:
                    reload(base)
                    break
                old, before = new, after
    assert wrong == []
    assert len(tried) > len(options()) / 2


PORT = "totem.interface.mcastport"


def with_key(path, value):
    return lambda text: setting(text, path, value)


def moved(text):
    return text.replace("10.10.0.2", "10.10.0.22")


@pytest.mark.parametrize(
    ("links", "change", "needs"),
    [
        case(2, with_key(PORT, 5500), Requires.ROLLING_RESTART, name="port-of-two", typical=True),
        case(1, with_key(PORT, 5500), Requires.FULL_STOP, name="only-port", typical=True),
        case(1, with_key("totem.netmtu", 1400), Requires.ROLLING_RESTART, name="netmtu"),
        case(1, with_key("totem.cluster_name", "new"), Requires.ROLLING_RESTART, name="name"),
        case(
            2,
            with_key("totem.link_mode", "active"),
            Requires.ROLLING_RESTART,
            name="link-mode",
        ),
        case(
            1,
            with_key("quorum.wait_for_all", 0),
            Requires.ROLLING_RESTART,
            name="wait-for-all",
        ),
        case(2, moved, Requires.ROLLING_RESTART, name="address-of-two"),
        case(1, moved, Requires.FULL_STOP, name="only-address"),
        case(
            1,
            lambda t: t.replace("nodeid: 2", "nodeid: 5"),
            Requires.FULL_STOP,
            name="nodeid",
        ),
        case(
            1,
            lambda text: re.sub(r".*crypto_.*\n", "", text).replace("knet", "udpu"),
            Requires.FULL_STOP,
            name="transport",
        ),
    ],
)
def test_a_restart_in_turn_keeps_or_splits_the_cluster(lab, links, change, needs):
    with lab.cluster(links=links) as cluster:
        one, two = cluster.nodes
        old = one.read(CONF)
        new = change(old)
        plan = predicted(old, new)
        assert plan.required_action is needs
        if change is moved:
            two.sh(
                "ip addr add 10.10.0.22/24 dev $(ip -o addr | awk '/10.10.0.2\\//{print $2}')",
                check=True,
            )
            assert plan.edits[0].fails_reload
            assert not reloaded(cluster.nodes, new)
        for node in cluster.nodes:
            node.write(CONF, new)
        two.restart("corosync")
        if needs is Requires.FULL_STOP:
            # Nodes that can meet do so within the consensus timeout; this looks twice as long.
            seen = two.sh("for i in $(seq 12); do corosync-quorumtool -s; sleep .2; done").out
            assert set(re.findall(r"Nodes: +(\d)", seen)) == {"1"}
        else:
            assert quorate_pair(two)
        one.restart("corosync")
        assert quorate_pair(one)


@pytest.mark.parametrize(
    ("before", "after", "two_node"),
    [
        case(3, 2, True, name="3-to-2", typical=True),
        case(1, 2, False, name="1-to-2-without-two-node", typical=True),
        case(1, 2, True, name="1-to-2"),
        case(2, 3, True, name="2-to-3"),
        case(2, 4, True, name="2-to-4"),
        case(2, 1, True, name="2-to-1"),
        case(3, 1, True, name="3-to-1"),
    ],
)
@pytest.mark.exhaustive
def test_quorum_while_nodes_are_added_or_removed(lab, before, after, two_node):
    with lab.cluster(nodes=before) as cluster:
        first, staying = cluster.nodes[0], cluster.nodes[:after]
        new = corosync_conf(Plan(nodes=after)).replace("two_node: 1", f"two_node: {two_node:d}")
        steps = predicted(first.read(CONF), new).steps
        counted = [
            step for step in steps if step.action in (CorosyncAction.STOP, CorosyncAction.RELOAD)
        ]
        assert len(counted) == 1 + (after < before)
        for step in counted:
            if step.action is CorosyncAction.STOP:
                for name in step.nodes:
                    next(one for one in cluster.nodes if one.name == name).stop("corosync")
                joined(first, after)
            else:
                assert reloaded(staying, new)

            def votes():
                found = status(first)
                needed = int(found["Quorum"].split()[0])
                return int(found["Total votes"]), needed, found["Quorate"] == "Yes"

            assert until(votes, step.quorum.__eq__, 10) == step.quorum


def test_the_running_daemon_counts_and_not_its_file(lab):
    with lab.cluster() as cluster:
        node = cluster.nodes[0]
        text = setting(setting(node.read(CONF), PORT, 5500), "quorum.wait_for_all", 0)
        assert reloaded(cluster.nodes, text.replace("token: 1000", "token: 1500"))
        node.write(CONF, node.read(CONF).replace("token: 1500", "token: 2000"))
        result = node.hadoctor("plan", CONF, "--format", "json")
        edits = json.loads(result.out)["corosync"]["edits"]
        assert [(one["key"], one["old"], one["needs"]) for one in edits] == [
            ("totem.token", "1500", "reload"),
            ("totem.interface.0.mcastport", "5405", "full-stop"),
            ("quorum.wait_for_all", "1", "rolling-restart"),
        ]
        assert result.code == 1


@pytest.mark.exhaustive
def test_the_running_daemon_counts_and_not_its_file_but_a_single_node_has_no_port(lab):
    """knet opens a port only for another node, and then takes the one that a reload has stored."""
    with lab.cluster(nodes=1) as cluster:
        (node,) = cluster.nodes

        def ports():
            return re.findall(r":(5405|5500)\b", node.run("ss", "-Hlun").out)

        assert reloaded([node], setting(node.read(CONF), PORT, 5500))
        assert ports() == []
        result = node.hadoctor("plan", CONF, "--format", "json")
        assert (result.code, json.loads(result.out)["corosync"]["edits"]) == (0, [])
        assert reloaded([node], setting(corosync_conf(Plan(nodes=2)), PORT, 5500))
        assert until(ports, bool, 10) == ["5500"]
