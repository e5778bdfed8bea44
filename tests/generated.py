"""How many inputs a test generates."""

from __future__ import annotations

import os

EXPLORE = int(os.environ.get("HADOCTOR_EXAMPLES", "0"))
"""How many generated inputs to try in a search for new failures; 0 in an ordinary run."""


def rounds(usual: int) -> int:
    """Returns how often to repeat something with generated input."""
    return EXPLORE or usual
