"""Our NamedTuple behaves like that of `typing`."""

from __future__ import annotations

import copy
import inspect
import pickle
import typing

import pytest

from hadoctor.util import record


class Ours(record.NamedTuple):
    name: str
    votes: int = 1


class Standard(typing.NamedTuple):
    name: str
    votes: int = 1


@pytest.mark.parametrize("kind", [Ours, Standard])
def test_values(kind):
    one = kind(votes=2, name="n1")
    assert (one, one.name, one.votes, kind("n2").votes) == (("n1", 2), "n1", 2, 1)
    assert repr(one) == f"{kind.__name__}(name='n1', votes=2)"
    assert one._asdict() == {"name": "n1", "votes": 2}
    assert one._replace(name="n2") == ("n2", 2)
    for same in (one._replace(), kind._make(one), copy.copy(one), pickle.loads(pickle.dumps(one))):
        assert (type(same), same) == (kind, one)


@pytest.mark.parametrize("kind", [Ours, Standard])
def test_descriptions(kind):
    assert kind._fields == kind.__match_args__ == tuple(inspect.signature(kind).parameters)
    assert kind._field_defaults == {"votes": 1}
    assert typing.get_type_hints(kind) == {"name": str, "votes": int}


@pytest.mark.parametrize("kind", [Ours, Standard])
def test_mistakes(kind):
    with pytest.raises(TypeError, match="name"):
        kind()
    with pytest.raises((TypeError, ValueError), match="vote"):
        kind("n1")._replace(vote=2)
    with pytest.raises(AttributeError):
        kind("n1").other = 2


@pytest.mark.parametrize("base", [record.NamedTuple, typing.NamedTuple])
def test_defaults_come_last(base):
    with pytest.raises(TypeError):

        class Wrong(base):
            votes: int = 1
            name: str
