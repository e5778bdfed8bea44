"""NamedTuple as in `typing`, but created in a tenth of the time.

`typing.NamedTuple` compiles the annotation of each field, and a constructor for each class. A run
creates hundreds of these classes before it can look at anything. Here, annotations stay text, and
classes with the same number of fields share one compiled constructor. Modules that use this one need
`from __future__ import annotations`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

__all__ = ["NamedTuple"]

if TYPE_CHECKING:
    from typing import NamedTuple
else:
    from collections import namedtuple
    from functools import cache
    from types import FunctionType

    class _Record(tuple):
        """The methods of all named tuples."""

        __slots__ = ()
        _make = classmethod(tuple.__new__)

        def _replace(self, /, **changes):
            made = tuple.__new__(type(self), map(changes.pop, self._fields, self))
            if changes:
                raise ValueError(f"{type(self).__name__} has no field {', '.join(changes)}")
            return made

        def _asdict(self):
            return dict(zip(self._fields, self, strict=True))

        def __getnewargs__(self):
            return tuple(self)

        def __repr__(self):
            values = ", ".join(map("{}={!r}".format, self._fields, self))
            return f"{type(self).__name__}({values})"

    @cache
    def _pattern(size):
        """The constructor and the field descriptors of a standard named tuple of this size."""
        made = namedtuple("Pattern", [f"field{number}" for number in range(size)])
        return made.__new__, [getattr(made, field) for field in made._fields]

    class _Maker(type):
        def __new__(cls, name, bases, body):
            if not bases:
                return super().__new__(cls, name, bases, body)
            fields = tuple(body.setdefault("__annotations__", {}))
            defaults = {field: body[field] for field in fields if field in body}
            if tuple(defaults) != fields[len(fields) - len(defaults) :]:
                raise TypeError(f"in {name}, a field without a default follows one that has one")
            shared, descriptors = _pattern(len(fields))
            code = shared.__code__.replace(co_varnames=("_cls", *fields))
            new = FunctionType(code, shared.__globals__, "__new__", tuple(defaults.values()))
            new.__qualname__ = f"{name}.__new__"
            body.update(zip(fields, descriptors, strict=True), __new__=new, __slots__=())
            body.update(_fields=fields, __match_args__=fields, _field_defaults=defaults)
            return type(name, (_Record,), body)

    class NamedTuple(metaclass=_Maker):
        """The base class of named tuples."""
