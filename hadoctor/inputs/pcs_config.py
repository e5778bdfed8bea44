"""Facts from the output of `pcs config` and its parts."""

from __future__ import annotations

from itertools import islice

from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.inputs.cib import Read
from hadoctor.inputs.language import PCS_CONFIG
from hadoctor.model.cib.schema import validate
from hadoctor.model.cib.schemas import newest, number_of
from hadoctor.model.pacemaker.cib_release import for_cib
from hadoctor.model.pacemaker.pacemaker import Hidden, Pacemaker
from hadoctor.model.pcs.output.load import load
from hadoctor.model.refusal import MOST_REFUSALS
from hadoctor.source import Source
from hadoctor.target import Targets


def from_output(source: Source, targets: Targets) -> Read:
    loaded = load(source, targets)
    targets = for_cib(None, loaded.configuration, targets)
    # Pacemaker has accepted this configuration. So nothing is rejected, and what a constraint names
    # exists, even if the text does not show it.
    refusals = validate(loaded.configuration, number_of(newest(targets.pacemaker)))
    elsewhere = tuple(one.at for one in islice(refusals, MOST_REFUSALS) if one.missing)
    hidden = loaded.hidden | Hidden.STATEMENTS if elsewhere else loaded.hidden
    file = PacemakerFile(
        source,
        PCS_CONFIG,
        (),
        targets,
        accepted=True,
        elsewhere=elsewhere,
        not_understood=loaded.not_understood,
    )
    pacemaker = Pacemaker(
        loaded.configuration,
        targets.pacemaker,
        notation=PCS_CONFIG,
        partial=Hidden.STATEMENTS in hidden,
        sure=loaded.sure,
        hidden=hidden,
    )
    return file, pacemaker, loaded.remarks
