"""The web pages, in a real browser."""

import re

import pytest

from hadoctor.engine.registry import rule_files
from hadoctor.report.rule_urls import page_url
from hadoctor.rule import RELEASED
from tests.browser import emulate, errors, scrolls_sideways

pytestmark = pytest.mark.real


def shown(browser, selector):
    return browser.find_element("css selector", selector)


def test_every_link_leads_to_a_page(dist, monkeypatch):
    for page in dist.rglob("*.html"):
        for link in re.findall(r'(?:href|src)="([^":]*)"', page.read_text(encoding="utf-8")):
            assert (page.parent / link).is_file(), page
    monkeypatch.setenv("HADOCTOR_DOCS_URL", "html/")
    assert [one.code for one in rule_files() if not (dist / page_url(one.code)).is_file()] == []
    assert page_url("OURS001") == ""


def test_the_addresses_that_releases_print_still_work(dist):
    """Stored SARIF reports and older installations link to them."""
    codes = " ".join(RELEASED.values()).split()
    assert [code for code in codes if not (dist / f"html/rules/{code}.html").is_file()] == []


def test_a_page_names_the_version_that_introduced_its_rule(dist):
    for code, version in (("COR006", "0.1"), ("COR270", "0.2")):
        assert f"Since hadoctor {version}." in (dist / f"html/rules/{code}.html").read_text("utf-8")


def test_search_and_follow(dist, browser):
    browser.get((dist / "html/index.html").as_uri())
    shown(browser, "input").send_keys("two_node")
    assert not shown(browser, "#all").is_displayed()
    shown(browser, "#results a").click()
    assert shown(browser, "h1").text == "quorum.two_node"
    shown(browser, "li a[href*=QUO]").click()
    assert shown(browser, "#bad pre").text != shown(browser, "#good pre").text
    browser.get((dist / "html/index.html").as_uri() + "?q=<img src=x>(")
    assert shown(browser, "#count").text.startswith("0 of ")
    assert errors(browser) == []


@pytest.mark.parametrize("page", ["index", "rules/TOT001", "options/totem.token"])
def test_fits_a_phone(page, dist, browser):
    emulate(browser, width=360, scheme="dark")
    browser.get((dist / f"html/{page}.html").as_uri())
    assert shown(browser, "header").is_displayed()
    assert not scrolls_sideways(browser)
