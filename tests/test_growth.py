"""The helper that finds work which grows faster than the job."""

import pytest

from tests.growth import assert_linear


def step():
    pass


def compare():
    pass


def work(steps, comparisons):
    def run():
        for _ in range(steps):
            step()
        for _ in range(comparisons):
            compare()

    return run


def test_linear_work_passes():
    assert_linear(lambda size: work(size, 3 * size), 10, 40)


def test_a_nested_loop_is_named_even_beside_a_large_constant_cost():
    with pytest.raises(AssertionError, match=r"grew most:\n +100 -> +1600 .* compare$"):
        assert_linear(lambda size: work(10_000, size * size), 10, 40)
