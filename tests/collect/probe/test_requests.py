"""Where the request of a client goes, and what its reply means."""

import json

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.node import all_probes
from hadoctor.collect.probe.outage.requests import send_requests
from hadoctor.collect.probe.tasks.web_ports import WebPort, read_web_ports
from hadoctor.collect.probe.world import Reply
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.requests import Outcome, Requests
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import read_catalogue, service_of, set_site_services
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.secrets import mask_line
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import world

ANSWERED, REFUSED, NOT_TRIED = Outcome
VIP = "10.0.0.100"
ADDRESS = f"primitive vip IPaddr2 params ip={VIP}\n"
DATABASE = (
    f"{ADDRESS}primitive db pgsql\nclone db-clone db meta promotable=true\n"
    "colocation c inf: vip db-clone:Promoted\n"
)
PROMOTED = ("vip", "Started", "n1"), ("db", "Promoted", "n1"), ("db", "Unpromoted", "n2")
GROUP = f"{ADDRESS}primitive web nginx\ngroup g vip web\n"
STARTED = ("vip", "Started", "n1"), ("web", "Started", "n1")
CLONE = f"{ADDRESS}primitive web nginx\nclone web-clone web\ncolocation c inf: vip web-clone\n"
SITE = '[a]\nresources = ["db"]\nrequest = ["ask", "{address}"]\n'
HTTP = WebPort("0.0.0.0", 80)
PAGE = Reply("status 200", status=200)


class Node(Frozen):
    """A node with two links, of which the second is in the network of the clients."""

    def __init__(self, name, replies, ports):
        own = [
            {"ifname": f"eth{n}", "addr_info": [{"local": f"{net}.{name[1]}", "prefixlen": 24}]}
            for n, net in enumerate(("10.9.9", "10.0.0"))
        ]
        members = "".join(
            f"runtime.members.{n}.ip (str) = r(0) ip(10.9.9.{n}) r(1) ip(10.0.0.{n})\n"
            for n in "123"
        )
        answers = world(commands={"ip -j addr": json.dumps(own), "corosync-cmapctl": members})
        super().__init__(answers._answers)
        self.replies, self.ports, self.asked = replies, ports, []

    def on_node(self, task, *arguments):
        return (self.ports,)

    def request(self, commands, gets):
        self.asked += [*commands, *(get[:2] for get in gets)]
        return (
            tuple(self.replies.get(command[-1], Reply()) for command in commands),
            tuple(self.replies.get(get[0], PAGE) for get in gets),
        )


@pytest.fixture(autouse=True)
def _no_site_services():
    yield
    set_site_services(())


def configuration(crm):
    source = Source("cluster.crm", crm.encode())
    return pacemaker_subject(source, "crm", DEFAULT_TARGETS).facts.get(Pacemaker)


def asked(crm, instances, site="", replies=None, ports=(HTTP,), on="n1", **options):
    set_site_services(read_catalogue(site))
    state = ClusterState(
        "n1",
        nodes=tuple(NodeState(f"n{n}", True, id=n) for n in "123"),
        resources=tuple(ResourceState(id_, "", role, (node,)) for id_, role, node in instances),
    )
    node = Node(on, replies or {}, ports)
    return send_requests(node, LocalCluster(configuration(crm), state, on), **options), node.asked


def failure(*lines):
    return Reply("ask exited with 1", is_refused=True, lines=lines)


def test_nothing_is_sent_unless_test_packets_are_allowed():
    assert Requests not in {probe.kind for probe in all_probes()}
    assert Requests in {probe.kind for probe in all_probes(intrusive=True)}
    with pytest.raises(ValueError, match="does not declare"):
        FailureRecordingWorld(world()).request([], [])


def test_a_database_is_only_asked_with_the_request_of_the_site():
    assert asked(DATABASE, PROMOTED) == (Requests(), [])
    requests, sent = asked(DATABASE, PROMOTED, SITE)
    assert sent == [("ask", VIP), ("ask", "10.0.0.2")]
    assert [(result.node, result.is_standby) for result in requests.results] == [
        ("n1", False),
        ("n2", True),
    ]
    assert requests.answering == {"db"}


def test_each_of_all_nodes_asks_only_its_share():
    sent = [asked(DATABASE, PROMOTED, SITE, on=f"n{n}", only_own_share=True)[1] for n in "123"]
    assert sent == [[("ask", VIP)], [("ask", VIP), ("ask", "10.0.0.2")], []]


@pytest.mark.parametrize(
    ("line", "on_replica"),
    [
        ("ERROR:  cannot execute CREATE TABLE in a read-only transaction", NOT_TRIED),
        ("ERROR:  cannot execute txid_current() during recovery", NOT_TRIED),
        (
            "ERROR 1290 (HY000): The MariaDB server is running with the --read-only option",
            NOT_TRIED,
        ),
        ("READONLY You can't write against a read only replica.", NOT_TRIED),
        ("Nur Lesen", NOT_TRIED),
        ('FATAL:  password authentication failed for user "readonly"', REFUSED),
        ('ERROR:  could not open file "base/5/1259": Read-only file system', REFUSED),
        ('could not connect to server: FATAL:  no pg_hba.conf entry for host "10.0.0.2"', REFUSED),
        ("AUTH failed: WRONGPASS invalid username-password pair", REFUSED),
        ("Could not connect to Redis at 10.0.0.2:6379: Connection refused", NOT_TRIED),
        ("", NOT_TRIED),
    ],
)
def test_only_a_replica_may_decline_to_write(line, on_replica):
    replies = dict.fromkeys((VIP, "10.0.0.2"), failure(*filter(None, [line])))
    requests, _ = asked(DATABASE, PROMOTED, SITE + 'replica_answers = ["Nur Lesen"]', replies)
    assert requests.on_node("db", "n1").outcome is REFUSED
    assert requests.on_node("db", "n2").outcome is on_replica
    assert not requests.untried_site_requests


CURL_ADVICE = (
    "More details here: https://curl.se/docs/sslcerts.html",
    "curl failed to verify the legitimacy of the server and therefore could not",
)


@pytest.mark.parametrize(
    ("before", "reason", "after"),
    [
        ((), "curl: (60) SSL certificate problem: certificate has expired", CURL_ADVICE),
        ((), "curl: (60) SSL: no alternative certificate subject name matches", CURL_ADVICE),
        (("-----", "SELECT 1"), "ERROR 1146 (42S02) at line 1: Table 'a.b' doesn't exist", ()),
        (("WARNING: option --ssl is disabled",), "ERROR 2002 (HY000): Can't connect to server", ()),
        ((), "AUTH failed: WRONGPASS invalid username-password pair or user is disabled.", ()),
    ],
)
def test_the_first_specific_error_is_quoted(before, reason, after):
    requests, _ = asked(DATABASE, PROMOTED, SITE, {VIP: failure(*before, reason, *after)})
    text = requests.on_node("db", "n1").text
    assert (text, mask_line(text)) == (f'"{reason}"',) * 2


@pytest.mark.parametrize(
    "words", ["Medlar", "pair Medlar42", 'pair"Medlar', "pair or user is disabled. Medlar42"]
)
def test_only_the_fixed_text_of_redis_is_left_unmasked(words):
    assert "Medlar" not in mask_line(f"WRONGPASS invalid username-password {words}")


def test_an_address_for_readers_does_not_count_as_that_of_the_primary():
    crm = "primitive reader IPaddr2 params ip=10.0.0.99\ncolocation r inf: reader db-clone:Unpromoted\n"
    _, sent = asked(crm + DATABASE, (("reader", "Started", "n2"), *PROMOTED), SITE)
    assert sent == [("ask", VIP), ("ask", "10.0.0.2")]


def test_an_address_that_is_with_the_replica_refuses_clients():
    instances = ("vip", "Started", "n2"), *PROMOTED[1:]
    requests, _ = asked(DATABASE, instances, SITE, {VIP: failure("READONLY You can't write")})
    assert [(result.node, result.is_standby) for result in requests.refused] == [("n2", False)]


@pytest.mark.parametrize(
    ("instances", "site", "replies", "why"),
    [
        ((), SITE, {}, "is not running"),
        (PROMOTED[1:], SITE, {}, "virtual IP 'vip' is not running"),
        (PROMOTED[::2], SITE, {}, "not promoted"),
        (PROMOTED, SITE.replace('"db"', '"bd"'), {}, "no such resource"),
        (
            PROMOTED,
            SITE,
            {VIP: Reply("ask is not installed", False)},
            "on n1, ask is not installed",
        ),
    ],
)
def test_a_request_that_cannot_be_made_neither_passes_nor_is_refused(instances, site, replies, why):
    requests, _ = asked(DATABASE, instances, site, replies)
    (result,) = requests.untried_site_requests
    assert why in result.text
    assert not requests.refused
    assert not requests.answering


def test_a_command_that_is_not_split_into_words_is_masked():
    program = "/bin/ask -ptangerine7"
    replies = {VIP: Reply(f"{program} is not installed", False)}
    assert "tangerine7" not in repr(
        asked(DATABASE, PROMOTED, SITE.replace("ask", program), replies)[0]
    )


@pytest.mark.parametrize(
    "option", ["--password=", "-p", '-a", "', '-u", "app:', "Authorization: Bearer "]
)
def test_the_output_is_masked(option):
    site = SITE.replace('"ask"', f'"ask", "{option}tangerine7"')
    reply = failure("error: tangerine7 is rejected by postgresql://app:quince42@db/app")
    (result, *_) = asked(DATABASE, PROMOTED, site, {VIP: reply})[0].refused
    assert "is rejected" in result.text
    assert "tangerine7" not in repr(result)
    assert "quince42" not in repr(result)


def test_nothing_from_the_cib_gets_into_the_command():
    site = SITE.replace('"ask"', '"ask", "{pgdata}", "{id}"')
    crm = DATABASE.replace("db pgsql", "db pgsql params pgdata='/x; reboot'")
    assert asked(crm, PROMOTED, site)[1][0] == ("ask", "{pgdata}", "{id}", VIP)
    assert asked(crm.replace(VIP, "'1; reboot'"), PROMOTED, site)[1][0][-1] == "10.9.9.1"


@pytest.mark.parametrize(
    "selection", ['resources = ["g"]', 'resources = ["web"]', 'agents = ["nginx"]']
)
def test_the_request_of_the_site_replaces_only_the_get(selection):
    site = f'[a]\n{selection}\nrequest = ["ask", "{{address}}"]'
    assert asked(GROUP, STARTED, site)[1] == [("ask", VIP)]
    assert service_of(configuration(GROUP).resources["web"]).processes == ("nginx",)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ('units = ["a"]\nrequest = "ask {address}"', "list of strings"),
        ('units = ["a"]\nrequest = ["ask {address}"]', "must begin with"),
        ('units = ["a"]\nrequest = ["./ask", "{address}"]', "must begin with"),
        ('units = ["a"]\nrequest = []', "must begin with"),
        ('units = ["a"]\nrequest = ["ask"]', "must contain {address}"),
        ('request = ["ask", "{address}"]', "needs agents or units, or resources"),
        ('units = ["a"]\nresources = ["a"]', "need a request"),
    ],
)
def test_a_wrong_request_is_explained(text, problem):
    with pytest.raises(ValueError, match=problem):
        read_catalogue(f"[a]\n{text}")


def test_an_ipv6_address_gets_brackets_in_a_url():
    site = '[a]\nagents = ["nginx"]\nrequest = ["ask", "http://{address}/", "{address}"]'
    _, sent = asked(GROUP.replace(VIP, "fd00::1"), STARTED, site)
    assert sent == [("ask", "http://[fd00::1]/", "fd00::1")]


@pytest.mark.parametrize(
    ("status", "port", "outcome"),
    [
        (200, HTTP, ANSWERED),
        (403, HTTP, ANSWERED),
        (404, HTTP, ANSWERED),
        (501, HTTP, ANSWERED),
        (500, HTTP, REFUSED),
        (503, HTTP, REFUSED),
        (503, HTTP._replace(has_default=False), ANSWERED),
        (502, HTTP._replace(has_default=False), REFUSED),
    ],
)
def test_the_status_of_a_get(status, port, outcome):
    requests, sent = asked(GROUP, STARTED, replies={VIP: Reply(status=status)}, ports=(port,))
    assert sent == [(VIP, 80)]
    assert requests.on_node("web", "n1").outcome is outcome


def test_a_get_only_goes_to_ports_for_clients():
    elsewhere = WebPort("127.0.0.1", 81), WebPort("::", 82), WebPort("", 83, is_open=False)
    assert asked(GROUP, STARTED, ports=(*elsewhere, WebPort(VIP, 84)))[1] == [(VIP, 84)]
    assert asked(GROUP, STARTED, ports=elsewhere)[0].on_node("web", "n1").outcome is NOT_TRIED
    assert asked(GROUP, STARTED, ports=()) == (Requests(), [])


@pytest.mark.parametrize(
    ("serving", "standby", "outcome"),
    [(200, 404, REFUSED), (404, 404, ANSWERED), (503, 404, ANSWERED)],
)
def test_a_standby_must_answer_as_the_serving_instance_does(serving, standby, outcome):
    replies = {VIP: Reply(status=serving), "10.0.0.2": Reply(status=standby)}
    instances = *STARTED, ("web", "Started", "n2")
    requests, _ = asked(CLONE, instances, replies=replies, on="n2", only_own_share=True)
    assert [(result.is_standby, result.outcome) for result in requests.results] == [(True, outcome)]


@pytest.mark.parametrize(
    ("kind", "text", "ports"),
    [
        (
            "nginx",
            "stream { server { listen 5432; } }\nhttp { upstream a { server b:1; }\n"
            "server { listen 80 default_server; server_name _; location / { return 200 '};'; } }\n"
            "server { listen [::]:443\nssl; listen 81 proxy_protocol; server_name *.a.org a.org; } }",
            [HTTP, WebPort("::", 443, True, "a.org")],
        ),
        ("nginx", "http { server { root /srv; } }", [HTTP]),
        (
            "apache",
            "Listen 80\n<IfModule ssl_module>\nListen 443\nListen 8443\n</IfModule>\n"
            "<VirtualHost _default_:443>\nServerName a.org\nSSLEngine On\n</VirtualHost>",
            [WebPort("", 80), WebPort("", 443, True, "a.org")],
        ),
        ("haproxy", "frontend a\nbind :80\ndefault_backend b", []),
        ("haproxy", "defaults\nmode http\nlisten a\nmode tcp\nbind :3306\nserver b b:3306", []),
        (
            "haproxy",
            "defaults\nmode http\nfrontend a\nbind *:80,10.0.0.100:81\ndefault_backend b\n"
            "frontend c\nbind :443 ssl crt /c.pem\nuse_backend b if { hdr(host) a.org }\npeers p\nbind :1",
            [HTTP, WebPort(VIP, 81), WebPort("0.0.0.0", 443, True, has_default=False)],
        ),
    ],
)
def test_the_ports_that_speak_http(kind, text, ports):
    assert read_web_ports(kind, text.split("\n")) == ports
