"""The guest agent of Google Cloud."""

import pytest

from hadoctor.collect.probe.network.google_cloud import (
    GUEST_AGENT_PROGRAMS,
    GUEST_AGENT_ROUTES,
    guest_agent,
)
from hadoctor.facts.node.routing import GuestAgent
from hadoctor.model.cloud_platforms import GUEST_AGENT_FILE
from tests.collect.probe.worlds import world

GOOGLE = {
    "/sys/class/dmi/id/sys_vendor": "Google\n",
    "/sys/class/dmi/id/product_name": "Google Compute Engine\n",
}
AGENT = {GUEST_AGENT_PROGRAMS[0]: ""}


@pytest.mark.parametrize(
    ("end", "text", "forwards"),
    [
        ("", "", True),
        ("", "[NetworkInterfaces]\nip_forwarding = true\n", True),
        ("", "[NetworkInterfaces]\n# ip_forwarding = false\n", True),
        ("", "[IpForwarding]\nip_forwarding = false\ntarget_instance_ips = false\n", True),
        ("", "[addressManager]\ndisable = false\n", True),
        ("", "[NetworkInterfaces]\nip_forwarding = false\n", False),
        (".template", "[networkinterfaces]\r\nip_forwarding=False # SAP\r\n", False),
        (".distro", "[Daemons]\nnetwork_daemon = false\n", False),
        ("", "[addressManager]\ndisable = true\n", False),
    ],
)
def test_the_settings(end, text, forwards):
    files = GOOGLE | AGENT | {GUEST_AGENT_FILE + end: text}
    assert guest_agent(world(files, {GUEST_AGENT_ROUTES: ""})) == GuestAgent(forwards)


def test_routes_stay_without_the_agent():
    found = guest_agent(
        world(GOOGLE, {GUEST_AGENT_ROUTES: "local 10.0.0.100 dev eth0 scope host \n"})
    )
    assert found == GuestAgent(forwards=False, routes=(("10.0.0.100", "eth0"),))


def test_elsewhere():
    assert guest_agent(world(AGENT)) == GuestAgent()
