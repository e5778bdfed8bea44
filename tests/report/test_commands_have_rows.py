"""The log catalogue marks each command, so that it gets a row. `test_pages.py` checks that for the rules."""

from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.explanations import fill_steps
from hadoctor.facts.logs.remedies import SYSTEM_ERRORS
from tests.commands.prose import misplaced_parts


def test_each_command_of_the_catalogue_has_its_row():
    templates = [
        text
        for kind in message_kinds().values()
        for text in (kind.next_step, kind.step_if_promoted, kind.step_if_alone, kind.where_to_look)
    ]
    assert len(set(templates)) > 100
    assert [text for text in templates if text.count("`") % 2] == []
    advice = [*(fill_steps(text, {}) for text in templates), *SYSTEM_ERRORS.values()]
    assert [(part, text) for text in advice for part in misplaced_parts(text)] == []
