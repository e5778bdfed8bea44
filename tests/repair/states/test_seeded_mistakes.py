"""A seeded mistake in all copies of corosync.conf gets one job, which changes nothing else."""

import random

import pytest

from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.work.actions import CONF
from tests.repair.fake_clock import fake_clock
from tests.seeded.mutations import mutate

from .model import Model
from .properties import assert_one_job_for_each_finding, assert_smallest_edit, texts_of
from .runs import connect_to, fix
from .state import RUNS, STOPS, State

__all__ = ["fake_clock"]


def repair(text_of, daemons, monkeypatch, *, ssh):
    connect_to(model := Model(State(2, (), True, daemons, daemons)), monkeypatch)
    wrong = text_of(model.conf.decode()).encode()
    for node in model.nodes.values():
        node.write(CONF, wrong)
    before = texts_of(model)
    assert_one_job_for_each_finding(fix(model, "n1", ssh=ssh))
    assert_smallest_edit(model.conf, before, texts_of(model))
    return model


@pytest.mark.sweep(always=["12", "35"])
@pytest.mark.parametrize("seed", range(60))
def test_a_seeded_mistake(seed, monkeypatch):
    dice = random.Random(seed)
    daemons = dice.choice((RUNS, STOPS))
    repair(lambda text: mutate(text, dice)[1], daemons, monkeypatch, ssh=seed % 2 == 0)


@pytest.mark.parametrize("daemons", [RUNS, STOPS])
def test_a_deleted_nodelist(daemons, monkeypatch):
    def without_nodelist(text):
        head, _, rest = text.partition("nodelist {")
        return head + rest.partition("}\n}\n")[2]

    model = repair(without_nodelist, daemons, monkeypatch, ssh=True)
    assert model.is_one_cluster
    assert all(b"10.0.0.2" in text for text in texts_of(model).values())


def test_a_masked_comment_does_not_block_a_local_rollout(monkeypatch):
    def with_comment(text):
        return text.replace("token:", "tokn:") + "# hacluster password: KeePass\n"

    connect_to(model := Model(State(2, (), True, RUNS, RUNS)), monkeypatch)
    model.nodes["n1"].write(CONF, with_comment(model.conf.decode()).encode())
    (job,) = fix(model, "n1", ssh=False, consent=Consent(dry_run=True)).shown
    assert job.edits_conf
    assert "KeePass" not in repr(job.work)
