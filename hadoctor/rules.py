"""Makes the rules importable as `hadoctor.rules`. A wheel has them in a folder of that name, and a
checkout in the folder `rules/` beside the package."""

import os

_PACKAGE = os.path.dirname(os.path.abspath(__file__))
_CHECKOUT = os.path.dirname(_PACKAGE)
_IN_CHECKOUT = os.path.isfile(os.path.join(_CHECKOUT, "pyproject.toml"))
# With `__path__`, Python treats this module as a package whose submodules are in that folder.
__path__ = [os.path.join(_CHECKOUT if _IN_CHECKOUT else _PACKAGE, "rules")]
