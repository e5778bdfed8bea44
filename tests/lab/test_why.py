"""`hadoctor why` on a running cluster: the commands that it prints start the resource."""

import json

import pytest

from .fixtures import lab  # noqa: F401 a fixture
from .polling import until

pytestmark = pytest.mark.lab

CONFIGURATION = """
primitive mail ocf:pacemaker:Dummy params state=/run/why/mail meta target-role=Stopped
location not-there mail -inf: n2
"""


@pytest.mark.exhaustive
def test_the_printed_commands_start_a_resource(lab):  # noqa: F811 pytest passes fixtures by name
    with lab.cluster(pacemaker=True, ssh=True, fencing=False) as cluster:
        one = cluster.nodes[0]

        def ask(state, *options):
            def once():
                return json.loads(one.hadoctor("why", "mail", "--format", "json", *options).out)

            answer = until(once, lambda found: found["state"] == state, 40)
            assert answer["state"] == state, answer
            return answer

        def follow(answer):
            for step in answer["topics"][0]["remedies"][0]["steps"]:
                for command in step["commands"]:
                    one.sh(command, check=True, timeout=60)

        one.run("crm", "-F", "configure", "load", "update", "-", stdin=CONFIGURATION, check=True)
        follow(ask("stopped"))
        # The start fails, as the folder of the state file is missing.
        until(lambda: one.sh("crm_mon -1 --failcounts").out, lambda out: "fail-count" in out, 40)
        answer = ask("stopped", "--on", "n2")
        (reason,) = answer["topics"][0]["reasons"]
        assert [fact["kind"] for fact in reason["facts"]] == ["failure", "ban"]
        one.run("mkdir", "/run/why", check=True)
        follow(answer)
        assert ask("running")["text"] == "'mail' is running on n1"
