"""A hard error is only cleared if no copy of the resource can be left."""

from hadoctor.facts.node.cluster import Failure, ResourceState
from hadoctor.facts.node.instances import Instances
from hadoctor.repair.plan.planners.failures import may_have_left_copy

from .tables import table


@table("task, code, nodes, expected", {
    "a failed start": ("start", 5, (), True),
    "it runs elsewhere": ("start", 5, ("n2",), True),
    "a failed stop": ("stop", 6, (), False),
    "a monitor without the program": ("monitor", 5, (), False),
    "a monitor without the configuration": ("monitor", 2, (), False),
    "a monitor with a wrong parameter": ("monitor", 6, (), True),
})  # fmt: skip
def test_whether_no_copy_can_be_left(task, code, nodes, expected):
    state, failure = ResourceState("web", "ocf:a:b", "", nodes), Failure("web", task, "n1", code)
    assert may_have_left_copy(Instances("web", (state,), (failure,), ())) is not expected
