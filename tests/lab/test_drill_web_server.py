"""A drill checks the node that has taken over, and does not leave a web server where it does not work."""

from __future__ import annotations

import re

import pytest

from .fixtures import lab
from .lab import Lab
from .layout import Layout, built
from .mishaps import NO_WEB_ROOT
from .services import NGINX

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
DRILL = ("drill", "--yes", "--ignore", "TIM")


def test_a_web_server_stays_only_where_it_works(lab: Lab) -> None:
    with built(lab, Layout(nginx=True), ssh=True) as cluster:
        first, second = NGINX.active(cluster), NGINX.standby(cluster)
        passed = first.hadoctor(*DRILL, timeout=180)
        unchecked = re.search(r"not checked(: n\d|, so)", passed.out)
        assert (passed.code, unchecked) == (0, None), passed
        assert f"'nginx' on {second.name} answers GET" in passed.out
        assert NGINX.active(cluster) is second

        first.sh(NO_WEB_ROOT, check=True)
        refused = second.hadoctor(*DRILL, timeout=180)
        assert (refused.code, "/var/www/html is missing" in refused.out) == (1, True), refused

        # Without ssh, only the request can show that.
        first.run("systemctl", "stop", "ssh", check=True)
        failed = second.hadoctor(*DRILL, timeout=240)
        print(passed.out, failed.out)
        assert (failed.code, "moved back" in failed.out) == (1, True), failed
        assert "status 404, but it answered with 200 before" in failed.out
        assert "hadoctor-drill" not in second.run("cibadmin", "--query", check=True).out
        assert NGINX.active(cluster) is second
        assert NGINX.answers(cluster)
