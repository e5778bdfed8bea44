"""Counts the function calls of a piece of work at two sizes, to find what grows faster than the job.

No time is measured, so the load of the machine does not matter. Work inside one call, such as a search in a
long text, is not seen, and neither are other threads and processes.
"""

from __future__ import annotations

import cProfile
from collections import Counter
from collections.abc import Callable
from pathlib import Path

Work = Callable[[], object]

ROOT = f"{Path(__file__).parents[1]}/"
TOLERANCE = 1.5
"""How much faster than the job the calls of a function may grow. Sorting and caches need some room."""
NEGLIGIBLE_SHARE = 0.02
"""The share of all calls that may be beyond that tolerance."""


def assert_linear(
    prepare: Callable[[int], Work], small: int, large: int, *, spare_calls: int | None = None
) -> None:
    """Fails if calls grow faster than the size. `large` should be at least three times `small`.

    `prepare` makes the input of a size, and returns the work to count. Each function is judged by itself, so
    that a constant cost elsewhere cannot hide a nested loop. If each item costs so much that a nested loop
    only matters at sizes that are too slow to test, give `spare_calls`: no function of the product may then
    be further beyond the tolerance."""
    # This imports modules and builds parsers. Its input is smaller, so that caches cannot answer later runs.
    prepare(max(small // 4, 2))()
    few, many = count_calls(prepare(small)), count_calls(prepare(large))
    limit = TOLERANCE * large / small
    excess = +Counter({name: calls - int(limit * few[name]) for name, calls in many.items()})
    share = excess.total() / many.total()
    own = [calls for name, calls in excess.items() if name.startswith(("hadoctor/", "rules/"))]
    if share > NEGLIGIBLE_SHARE or (spare_calls is not None and max(own, default=0) > spare_calls):
        rows = [f"{few[name]:>9} -> {many[name]:>9}  {name}" for name, _ in excess.most_common(15)]
        heading = (
            f"from size {small} to {large}, the calls grew from {few.total()} to {many.total()},"
            f" and {share:.1%} of them are too many. These functions grew most:"
        )
        raise AssertionError("\n".join([heading, *rows]))


def count_calls(work: Work) -> Counter[str]:
    """Returns how often each function is called. Each step of a generator counts as a call."""
    with cProfile.Profile() as profile:
        work()
    calls: Counter[str] = Counter()
    for entry in profile.getstats():
        code = entry.code
        if not isinstance(code, str):
            code = f"{code.co_filename.removeprefix(ROOT)}:{code.co_firstlineno} {code.co_name}"
        calls[code] += entry.callcount
    return calls
