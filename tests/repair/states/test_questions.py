"""A person is not asked about more than the repair needs."""

from .model import Model
from .runs import connect_to, fix
from .state import RESTARTS, RUNS, State


def test_two_keys_need_no_stop_of_the_whole_cluster(monkeypatch):
    model = Model(State(2, ("new key",), False, RESTARTS, RESTARTS))
    connect_to(model, monkeypatch)
    outcome = fix(model, "n1", ssh=True)
    assert len(model.nodes["n1"].members) == 2
    assert [job.title for job in outcome.shown if job.stops_cluster] == []


def test_a_wrong_key_is_one_predicted_job(monkeypatch):
    connect_to(model := Model(State(2, ("new key",), False, RUNS, RESTARTS)), monkeypatch)
    (job,) = fix(model, "n1", ssh=True).shown
    assert not job.prediction.not_predicted
    assert model.is_one_cluster


def test_a_new_key_is_not_called_a_copy(monkeypatch):
    connect_to(model := Model(State(2, ("no key",), True, RESTARTS, RESTARTS)), monkeypatch)
    assert [job.title for job in fix(model, "n1", ssh=True).shown] == [
        "create a new key for all nodes"
    ]
