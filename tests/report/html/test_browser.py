"""The page in headless Chromium."""

from base64 import b64decode

import pytest
from selenium.webdriver import Keys

from tests.browser import browser, emulate, errors, scrolls_sideways  # noqa: F401
from tests.report.html.pages import SHOP, html
from tests.scheduler.verdict import available
from tests.scheduler.verdict.clusters import corosync

pytestmark = pytest.mark.real

HOSTILE = "</script><img/src=x/onerror=alert(1)><!--"


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    available.require()
    folder = tmp_path_factory.mktemp("shop")
    conf = corosync(3).replace("test", '"><svg/onload=alert(1)>').replace("bob", HOSTILE)
    (folder / "corosync.conf").write_text(conf)
    (folder / '"><img src=x>.crm').write_text(SHOP.replace("node 2: bob\n", ""))
    (folder / "page.html").write_text(html("check", folder))
    return (folder / "page.html").as_uri()


@pytest.fixture
def page(browser, shop):  # noqa: F811
    emulate(browser)
    browser.get(shop)
    yield browser
    assert errors(browser) == []


def one(page, selector):
    return page.find_element("css selector", selector)


def visible(page, selector):
    return page.execute_script(
        "return [...document.querySelectorAll(arguments[0])]"
        ".filter(e => e.checkVisibility()).map(e => e.innerText)",
        selector,
    )


def web(page):
    return visible(page, ".resources tr:nth-child(5) td")


def test_choose_a_node_and_share_it(page):
    assert web(page) == ["runs", "", ""]
    assert "starts" not in visible(page, ".legend span")
    one(page, "thead button").send_keys(Keys.ENTER)
    page.refresh()
    assert "starts" in visible(page, ".legend span")
    assert web(page) == ["was here", "", "starts"]
    assert one(page, ".captions").text.startswith("Without alice: outage")
    assert one(page, "thead button").get_attribute("aria-pressed") == "true"
    one(page, "input[type=checkbox]").click()
    assert web(page)
    assert not visible(page, ".group")
    one(page, "thead button").click()
    assert web(page) == ["runs", "", ""]


def test_filter_search_and_link(page):
    every = visible(page, "article")
    one(page, "button[data-severity=warning]").click()
    assert [] != visible(page, "article") == [t for t in every if t.startswith("warning")] != every
    one(page, "body").send_keys(Keys.ESCAPE, "/BILLING")
    assert [] != visible(page, "article") == [t for t in every if "billing" in t] != every
    one(page, ".resources button[value=billing]").click()
    assert one(page, "#shown").text.endswith("about billing")
    one(page, "article:not([hidden]) a").click()
    page.refresh()
    assert "billing" in one(page, "article:target").text
    assert visible(page, "article") == every


def test_hostile_names_stay_text_and_nothing_is_requested(page):
    one(page, "thead th:nth-child(3) button").click()
    page.refresh()
    assert f"Without {HOSTILE}:" in one(page, ".captions").text
    assert not page.find_elements("css selector", "img, svg, [src], a:not([href^='#'])")
    assert page.execute_script("return performance.getEntriesByType('resource')") == []


def test_phone_and_dark_mode(page):
    light = one(page, "body").value_of_css_property("color")
    emulate(page, width=360, scheme="dark")
    assert not scrolls_sideways(page)
    assert one(page, "body").value_of_css_property("color") != light


def test_print(page):
    emulate(page, width=700, media="print")
    assert not scrolls_sideways(page)
    assert not visible(page, "input")
    assert "Without carol" in "".join(visible(page, "details p"))
    assert b64decode(page.print_page()).startswith(b"%PDF")


def test_screen_readers_get_headers_and_names(page):
    nodes = page.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
    found = [
        (n["role"]["value"], n.get("name", {}).get("value")) for n in nodes if not n["ignored"]
    ]
    for role in ("table", "columnheader", "rowheader", "button", "searchbox", "link"):
        assert {bool(name) for own, name in found if own == role} == {True}, role


def test_without_javascript(page):
    page.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": True})
    page.refresh()
    page.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": False})
    assert not visible(page, "input")
    assert web(page) == ["runs", "", ""]
    one(page, ".cluster > details summary").click()
    assert "site will move to carol" in one(page, ".cluster > details").text
    assert visible(page, "article pre")
