"""The commands that programs get in the JSON of `plan --stop`."""

import subprocess

import pytest

from hadoctor.diagnosis.stop.request_commands import may_be_printed
from hadoctor.facts.node.cluster import ResourceState
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.services import read_catalogue, set_site_services
from hadoctor.report.forecast.stop import document
from tests.scheduler.plan.votes import cluster

from .test_stop_answer import DATABASE, IDLE, PROMOTION, WEB, WEB_MOVES, ask

__all__ = ["ask"]
ASK_HADOCTOR = "hadoctor plan --stop=n1 --all --fail-on unsafe"
PRIMARY = (
    ResourceState("db", "ocf:pacemaker:Stateful", "Promoted", ("n1",), parent_kind="clone"),
    ResourceState("ip", "ocf:heartbeat:IPaddr2", "Started", ("n1",)),
)


def set_request(resource, program):
    entry = f'[shop]\nresources = ["{resource}"]\nrequest = ["{program}", "{{address}}"]'
    set_site_services(read_catalogue(entry))


def commands(steps):
    return [step["command"] for step in steps]


def test_a_stop_needs_no_hadoctor_on_a_node(ask):
    said = document(ask(cluster(3), "n1", crm=WEB, handover=WEB_MOVES))
    standby, wait, idle, check, shutdown = commands(said["commands"]["stop"])
    assert standby == "crm_standby --node n1 --lifetime reboot --update on"
    assert wait == "crm_resource --wait --timeout=600s"
    assert idle == "crm_mon --one-shot | sed -nE '/ (Starting|Promoting|Migrating) /{p;q1}'"
    assert check == "crm_resource --locate --resource web --quiet | grep -vxF -e n1"
    assert shutdown == "systemctl stop pacemaker corosync"


def test_the_way_back_ends_either_standby_and_empties_the_other_node(ask):
    said = document(ask(cluster(3), "n1", crm=WEB, handover=WEB_MOVES))
    transient, lasting, *_, move, end = commands(said["if_refused"])
    assert transient == "crm_attribute --node n1 --name standby --lifetime reboot --delete"
    assert lasting == "crm_standby --node n1 --delete"
    assert move.split(" && ") == [
        "hadoctor plan --stop=n2 --all --fail-on unsafe",
        "crm_standby --node n2 --update on",
        "crm_attribute --node n2 --name standby --lifetime reboot --delete",
        """cibadmin --delete --xpath '//node_state[@uname="n2"]//nvpair[@name="standby"]'""",
    ]
    assert end == "crm_resource --wait --timeout=600s; crm_standby --node n2 --delete"


def test_an_idle_node_is_only_stopped(ask):
    said = document(ask(cluster(3), "n1"))
    assert commands(said["commands"]["stop"]) == ["systemctl stop pacemaker corosync"]
    assert said["if_refused"] == said["drill"] == []


@pytest.mark.parametrize(("option", "is_shown"), [("-p", True), ("-a", False)])
def test_the_request_comes_between_the_standby_and_the_stop(ask, option, is_shown):
    request = f'["redis-cli", "-h", "{{address}}", "{option}", "4711", "ping"]'
    set_site_services(read_catalogue(f'[db]\nresources = ["db"]\nrequest = {request}\n'))
    plan = ask(cluster(3)._replace(resources=PRIMARY), "n1", crm=DATABASE, handover=PROMOTION)
    stop = commands(document(plan)["commands"]["stop"])
    assert "crm_resource --locate --resource db | grep -E ' (Promoted|Master)$'" in stop
    assert (stop[-2] == "timeout 10 redis-cli -h 192.0.2.7 -p 4711 ping") is is_shown
    assert ("4711" in str(document(plan))) is is_shown
    assert ("hadoctor" not in str(stop)) is is_shown
    assert (stop[-2] == ASK_HADOCTOR) is not is_shown


@pytest.mark.parametrize("handover", [WEB_MOVES, IDLE], ids=["moves", "nothing moves"])
@pytest.mark.parametrize("resource", ["web", "misspelt"])
def test_hadoctor_makes_a_request_without_a_floating_address(ask, resource, handover):
    set_request(resource, "try-shop")
    said = document(ask(cluster(3), "n1", crm=WEB, handover=handover))
    assert commands(said["commands"]["stop"])[-2:] == [
        ASK_HADOCTOR,
        "systemctl stop pacemaker corosync",
    ]


@pytest.mark.real
@pytest.mark.parametrize(("reply", "code"), [("PONG", 0), ("NOAUTH Authentication required.", 1)])
def test_a_refusal_of_redis_fails_despite_the_exit_code(ask, tmp_path, reply, code):
    client = tmp_path / "redis-cli"
    client.write_text(f"#!/bin/sh\necho {reply}\n")
    client.chmod(0o755)
    set_request("db", client)
    plan = ask(cluster(3)._replace(resources=PRIMARY), "n1", crm=DATABASE, handover=PROMOTION)
    requests = [
        line for line in commands(document(plan)["commands"]["stop"]) if str(client) in line
    ]
    assert subprocess.run(["sh", "-ec", "\n".join(requests)], check=False).returncode == code


@pytest.mark.parametrize(
    ("harmless", "secret"),
    [
        ("mariadb -h {address} -u app -e SELECT", "mariadb -h {address} -pMedlar"),
        ("psql -w -h {address} -c SELECT", "psql postgresql://app:Medlar@{address}/shop"),
        ("psql host={address}", "psql host={address},password=Medlar"),
        ("curl -fsS http://{address}/up", "curl -fsS http://{address}/up?k=Medlar"),
        ("curl -f http://{address}/", "curl -fu app:Medlar http://{address}/"),
        (
            "curl -fsS -m5 --cacert /ca.crt --resolve shop:443:{address} https://shop/",
            "curl -fsS --cert /me.pem:Medlar https://{address}/",
        ),
        ("redis-cli -h {address} ping", "redis-cli -h {address} AUTH Medlar"),
        ("/usr/local/bin/try-shop {address}", "/usr/local/bin/try-shop {address} Medlar"),
    ],
)
def test_a_request_is_only_printed_without_a_password(harmless, secret):
    assert (may_be_printed(harmless.split()), may_be_printed(secret.split())) == (True, False)


@pytest.mark.parametrize(
    ("password", "is_shown"), [("$(cat /root/redis.pass)", True), ("x", False)]
)
def test_a_script_is_printed_if_it_reads_the_password_from_a_file(password, is_shown):
    script = f"REDISCLI_AUTH={password} redis-cli -e -h $0 --user app DEL hadoctor"
    assert may_be_printed(["sh", "-c", script, "{address}"]) is is_shown


def test_the_start_includes_the_quorum_device():
    assert Shell.CRM.start_here(has_qdevice=True) == "systemctl start corosync-qdevice pacemaker"
