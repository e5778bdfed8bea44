"""A renamed field keeps its name in saved facts and on the wire."""

from typing import NamedTuple

import pytest

from hadoctor.facts.serialize import LoadError, dump, load
from hadoctor.facts.stored_names import stored_as
from hadoctor.facts.wire import decode, encode


@stored_as(in_transition="at_work")
class Status(NamedTuple):
    in_transition: bool
    nodes: int = 0


class Other(NamedTuple):
    nodes: int = 0


STORED = {"at_work": True, "nodes": 2}


def test_the_stored_name_is_written():
    assert dump(Status(True, 2)) == decode(encode(Status(True, 2))) == STORED


def test_the_stored_name_is_read():
    assert load(Status, STORED).in_transition is True


def test_the_stored_name_decides_between_types():
    assert isinstance(load(Other | Status, STORED, "fact"), Status)


def test_an_error_names_the_field_as_it_is_stored():
    with pytest.raises(LoadError, match="lacks the field 'at_work'"):
        load(Status, {"in_transition": True})
