"""The advice for a name that does not resolve fits the resolver's settings."""

import pytest

from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.stored_unknown import dump_unknown

from .worlds import world


@pytest.mark.parametrize(
    ("sources", "advice"), [("files dns", "add the names to /etc/hosts"), ("dns", "'files' first")]
)
def test_a_name_server_that_does_not_answer(sources, advice):
    files = {
        "/proc/sys/kernel/hostname": "alpha\n",
        "/etc/resolv.conf": "# nameserver 10.0.0.1\nnameserver 10.0.0.53\n",
        "/etc/nsswitch.conf": f"passwd: files\nhosts:  {sources}\n",
    }
    late = dump_unknown(Unknown("the resolver did not answer", Missing.NO_ANSWER))
    (slow,) = rule_of("NET025").check(resolve_names(world(files, names={"alpha": late})))
    assert "/etc/resolv.conf (10.0.0.53)" in slow.fix.title
    assert advice in slow.fix.title
