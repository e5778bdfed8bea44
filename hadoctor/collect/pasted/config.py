"""A configuration from a pasted text. An incomplete one is judged only by what it shows."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.inputs.configuration import read_pasted
from hadoctor.collect.inputs.notations import CONF, Recognised
from hadoctor.collect.inputs.partial_configs import as_partial
from hadoctor.collect.inputs.size_limits import too_large
from hadoctor.dropped import Dropped
from hadoctor.facts.subject import Input, Subject, allow_no_edit
from hadoctor.source import Source
from hadoctor.target import Targets


class PastedConfig(NamedTuple):
    """A pasted configuration. Blank lines pad it, so that it keeps its line numbers from the pasted
    text."""

    path: str
    notation: str
    data: bytes
    is_complete: bool
    """Whether the configuration is complete, and not an excerpt."""
    file: Recognised | None = None
    """The whole file, if that is the configuration. `data` is then its restored text."""
    dropped: tuple[Dropped, ...] = ()
    """The lines of the configuration that are not in `data`."""

    def read(self, source: Source, targets: Targets) -> Subject | Input:
        """Parses the configuration. `source` is its text, under the name that findings use."""
        kind, data = self.notation, source.data
        if why := too_large(kind, data.lstrip(b"\n")):
            return Input(source.name, kind, why)
        subject = read_pasted(source, kind, targets, self.file)
        if isinstance(subject, Input):
            return subject
        subject = subject._replace(dropped=(*subject.dropped, *self.dropped))
        # The check before an upgrade tries the edits of a whole corosync.conf on the present release.
        if kind != CONF or self.file is None or self.file.alterations:
            subject = subject._replace(allows_edit=allow_no_edit)
        if self.is_complete:
            return subject
        if kind == CONF:
            # An excerpt only gets the findings that are valid whatever the rest of the file has. Its own
            # example key keeps it from being paired with other inputs.
            return subject._replace(excerpt=True, example_key=source.name)
        return as_partial(subject)._replace(excerpt=True)
