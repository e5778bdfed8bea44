"""With the site's requests, no drill passes and no wait succeeds while the lab's own client is refused."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from . import service_faults, services
from .cluster import Cluster
from .fixtures import lab
from .inside import Result
from .lab import Lab
from .node import Node
from .polling import until
from .service_faults import FAULTS, Fault, Kind
from .service_layer import PASSWORD
from .services import HAPROXY, LIMIT, MARIADB, NGINX, PAF, REDIS, options
from .test_services import cluster_with

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
SETTINGS = "/etc/hadoctor/hadoctor.toml"
AS_SHOP = f"--user shop --pass {PASSWORD} --no-auth-warning"
_CURL = "curl -fsSk -m 3 -o /dev/null"
_PSQL = f"{PAF.programs}/psql -XAtq -c TABLE/**/writes postgresql://app:{PASSWORD}@{{address}}/app"
REQUESTS = {
    "nginx": f"{_CURL} http://{{address}}/",
    "apache": f"{_CURL} http://{{address}}:8080/",
    "haproxy": f"{_CURL} https://{{address}}/",
    "mariadb": f"mariadb -h {{address}} -uapp -p{PASSWORD} app -e SELECT/**/1",
    "redis": f"redis-cli -e -h {{address}} --pass {PASSWORD} --no-auth-warning SET tried 1",
    "pgsql": _PSQL,
    "paf": _PSQL,
}
_SET_WEB_ROOT = "sed -i 's|root /var/www/.*;|root /var/www/{};|' /etc/nginx/sites-available/default"
"""The folder itself must stay, as the backend of HAProxy serves it too."""
FURTHER_FAULTS = (
    Fault(
        "nginx-no-web-root", Kind.LATENT, NGINX, "", *map(_SET_WEB_ROOT.format, ("gone", "html"))
    ),
    *(
        service_faults.BY_NAME[f"{service.name}-port-closed"]._replace(
            name=f"{service.name}-port-closed-on-standby", kind=Kind.LATENT
        )
        for service in (HAPROXY, MARIADB)
    ),
)


def set_requests(cluster: Cluster, **others: str) -> None:
    commands = REQUESTS | others
    catalogue = "".join(
        f'[{service.name}]\nresources = ["{service.resource}"]\n'
        f"request = {json.dumps(commands[service.name].split())}\n"
        for service in services.of(cluster.plan)
    )
    for node in cluster.nodes:
        node.run("mkdir", "-p", "/etc/hadoctor/site", check=True)
        node.write(SETTINGS, 'rules = ["site"]\n')
        node.write("/etc/hadoctor/site/services.toml", catalogue, 0o600)


def run(node: Node, *arguments: str) -> Result:
    done = node.hadoctor(*arguments, "--config", SETTINGS, timeout=400)
    print(f"{node.name}$ hadoctor {' '.join(arguments)}\n{done.out}{done.err}exit code {done.code}")
    assert PASSWORD not in done.out + done.err
    assert done.code in (0, 1, 3), done
    return done


@contextmanager
def without_ssh(cluster: Cluster) -> Iterator[None]:
    for node in cluster.nodes:
        node.run("systemctl", "stop", "ssh", check=True)
    try:
        yield
    finally:
        for node in cluster.nodes:
            node.run("systemctl", "start", "ssh", check=True)


def test_a_redis_user_that_only_the_primary_has(lab: Lab) -> None:
    with lab.cluster(**options(REDIS)) as cluster:
        primary, replica = REDIS.active(cluster), REDIS.standby(cluster)
        user = f"shop on >{PASSWORD} ~* +@all"
        primary.sh(f"echo 'user {user}' >> {REDIS.config}", check=True)
        assert REDIS.ask(cluster, f"ACL SETUSER {user}").code == 0
        set_requests(cluster, redis=f"redis-cli -e -h {{address}} {AS_SHOP} SET tried 1")

        def shop_can_write() -> bool:
            return REDIS.ask(cluster, f"{AS_SHOP} SADD writes shop").code == 0

        assert shop_can_write()
        assert run(primary, "plan", "--stop", primary.name, "--all").out.startswith("no: ")
        with without_ssh(cluster):
            refused = run(primary, "drill", "--yes")
        assert (refused.code, REDIS.active(cluster)) == (1, primary)

        failed = run(primary, "drill", "--yes", "--allow-down")
        assert (failed.code, "moved back" in failed.out) == (1, True)
        assert f"at the end, 'redis' on {replica.name} refuses" in failed.out
        assert (REDIS.active(cluster), shop_can_write()) == (primary, True)

        cluster.wait_sound(LIMIT)
        REDIS.fail_over(cluster)
        assert not shop_can_write()
        for node in cluster.nodes:
            assert run(node, "diagnose", "--wait", "0").code == 1

        replica.sh(f"echo 'user {user}' >> {REDIS.config}", check=True)
        assert REDIS.ask(cluster, f"ACL SETUSER {user}").code == 0
        assert until(lambda: run(replica, "diagnose", "--all", "--wait", "0").code == 0, bool)
        planned = run(replica, "plan", "--stop", replica.name, "--all")
        assert planned.out.startswith(f"yes: stopping {replica.name} ")
        assert re.search("[Nn]o health check", " ".join(planned.out.split()))
        assert (run(replica, "drill", "--yes").code, shop_can_write()) == (0, True)


@pytest.mark.parametrize(
    "fault",
    sorted((*FAULTS, *FURTHER_FAULTS), key=lambda fault: fault.service.name),
    ids=lambda fault: fault.name,
)
def test_success_means_that_the_client_is_served(lab: Lab, fault: Fault) -> None:
    service = fault.service
    cluster = cluster_with(lab, service)
    set_requests(cluster)

    def check(done: Result) -> None:
        assert done.code != 0 or service.answers(cluster), done

    with service_faults.present(cluster, fault) as faulty:
        other = next(node for node in cluster.nodes if node is not faulty)
        check(run(other, "diagnose", "--all", "--wait", "0"))
        check(run(faulty, "diagnose", "--wait", "0"))
        drilled = other if fault.kind is Kind.LATENT or fault.on_standby else faulty
        check(run(other, "drill", "--yes", drilled.name))
        # A start that fails in a drill is tested elsewhere, and can get its node fenced.
        if fault in FURTHER_FAULTS:
            with without_ssh(cluster):
                for node in cluster.nodes:
                    assert run(node, "drill", "--yes", drilled.name).code == 1
                    assert service.answers(cluster)
