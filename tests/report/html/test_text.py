"""Titles are short, and commands are set as code."""

import pytest

from hadoctor.command import in_order, sh
from hadoctor.report.html.markup import code
from hadoctor.scheduler import simulate
from tests.report.accounts import account, fencing, told
from tests.report.html.pages import FIXTURES, html, parsed, words


def test_the_title_does_not_repeat_the_services(monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    header = parsed(html("diagnose", FIXTURES / "demo/facts")).find("header")
    assert words(header[0]) == "Services: nginx is down; nginx-ip is running on n2"
    assert words(header[1]) == "n1 was lost and fenced"
    assert words(header.findall("p")[-2]).startswith("next, manually, on n1: accept these packets")


def test_a_long_cause_goes_below_the_title():
    cause = "; ".join([fencing().cause] * 3)
    header = parsed(told("html", account(fencing()._replace(cause=cause)))).find("header")
    assert words(header[0]).endswith(": fencing of node3")
    assert words(header[1]) == cause


@pytest.mark.parametrize(("before", "after"), [("", ""), ("use", "on <n1>"), ("look", "then wait")])
def test_a_command_is_code(before, after):
    command = sh("crm_resource --cleanup -r <web>")
    advice = in_order(before, command, after)
    page = parsed(told("html", account(fencing()._replace(advice=(advice,)))))
    item = page.find(".//li[code]")
    assert (words(item), words(item[0])) == (advice, command)


def test_an_option_stays_in_one_piece():
    assert code("ls --all") == "<code>ls <span>--all</span></code>"
