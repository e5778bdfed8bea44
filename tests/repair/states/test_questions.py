"""A person is not asked about more than the repair needs."""

from .model import Model
from .runs import connect_to, fix
from .state import RESTARTS, State


def test_two_keys_need_no_stop_of_the_whole_cluster(monkeypatch):
    model = Model(State(2, ("new key",), False, RESTARTS, RESTARTS))
    connect_to(model, monkeypatch)
    outcome = fix(model, "n1", ssh=True)
    assert len(model.nodes["n1"].members) == 2
    assert [job.title for job in outcome.shown if job.stops_cluster] == []
