"""A fence agent gets only the proxy of root's fencer, as a proxy may see the device's password."""

from types import SimpleNamespace

import pytest

from hadoctor.collect.remote.agent import plugs
from hadoctor.facts import Unknown

ENVIRON = b"https_proxy=http://proxy\0LD_PRELOAD=/a\0"
OF_ROOT = b"Name:\tfenced\nUid:\t0\t0\n"


@pytest.mark.parametrize(
    ("status", "environ", "proxies"),
    [
        pytest.param(OF_ROOT, ENVIRON, {"https_proxy": "http://proxy"}, id="root's process"),
        pytest.param(b"Name:\tfenced\nUid:\t1000\t0\n", ENVIRON, {}, id="another user's"),
        pytest.param(Unknown("gone"), ENVIRON, {}, id="an unknown owner"),
        pytest.param(OF_ROOT, Unknown("gone"), {}, id="an unknown environment"),
    ],
)
def test_whose_proxy_is_used(monkeypatch, status, environ, proxies):
    files = {"/proc/7/status": status, "/proc/7/environ": environ}
    processes = SimpleNamespace(named=lambda _: [SimpleNamespace(pid=7)])
    monkeypatch.setattr(plugs, "System", lambda: SimpleNamespace(read=files.get))
    monkeypatch.setattr(plugs, "ProcessList", lambda _: processes)
    assert plugs._fencer_proxies() == proxies
