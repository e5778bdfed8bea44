"""The page of `hadoctor history` in headless Chromium."""

from itertools import combinations

import pytest
from selenium.webdriver import Keys

from tests.browser import browser, emulate, errors, scrolls_sideways  # noqa: F401 a fixture
from tests.report.accounts import DAY, NIGHT, PAUSE, account, fencing, told
from tests.report.html.test_browser import HOSTILE, one, visible

pytestmark = pytest.mark.real

MANY = account(*(fencing(NIGHT + day * DAY) for day in range(120)), nodes=16)
BOXES = "return [...document.querySelectorAll(arguments[0])].map(e => e.getBoundingClientRect())"


@pytest.fixture
def show(browser, tmp_path):  # noqa: F811 pytest passes fixtures by name
    def opened(found, **screen):
        (path := tmp_path / "page.html").write_text(told("html", found))
        emulate(browser, **screen)
        browser.get(path.as_uri())
        return browser

    yield opened
    assert errors(browser) == []


def middle(box):
    return box["y"] + box["height"] / 2


def test_each_step_is_in_the_lane_of_its_node(show):
    page = show(account(fencing()))
    names = visible(page, ".lanes li")
    assert names == ["node1", "node2", "node3", "db", "ip"]
    rows = dict(zip(names, map(middle, page.execute_script(BOXES, ".lanes li")), strict=True))
    marks = page.execute_script(BOXES, "circle")
    assert [*map(middle, marks)] == pytest.approx([rows[s.node] for s in fencing().steps], abs=1)
    assert [box["x"] for box in marks] == sorted(box["x"] for box in marks)
    outages = page.execute_script(BOXES, "rect.out")
    assert [*map(middle, outages)] == pytest.approx([rows["db"], rows["ip"]], abs=1)


def test_the_keyboard_leads_from_a_mark_to_its_log_lines(show):
    page = show(account(fencing()))
    assert visible(page, "pre") == [f"node3/journal.log:100\n{PAUSE}"]
    one(page, "body").send_keys(Keys.TAB, Keys.TAB, Keys.ENTER)
    assert visible(page, ":target pre") == ["node1/journal.log:104\nA processor failed"]


def test_many_incidents(show):
    page = show(MANY)
    assert "(120 times, always near 02:00)" in visible(page, ".list li")[0]
    assert len(visible(page, ".steps")) == 1
    one(page, "a[href='#incident-21'] text").click()
    assert len(visible(page, "#incident-21 .steps")) == 1


@pytest.mark.parametrize("screen", [{"width": 340}, {"width": 700, "media": "print"}])
def test_narrow_pages_keep_simultaneous_steps_apart(show, screen):
    steps = tuple(step._replace(time=NIGHT, node="node1") for step in fencing().steps)
    page = show(account(fencing(node="n" * 200)._replace(steps=steps), nodes=16), **screen)
    assert not scrolls_sideways(page)
    marks = page.execute_script(BOXES, "circle")
    assert all(abs(a["x"] - b["x"]) >= a["width"] - 2 for a, b in combinations(marks, 2))


@pytest.mark.parametrize(("width", "hints"), [(390, 1), (1200, 0)])
def test_a_picture_that_does_not_fit_says_so(show, width, hints):
    page = show(account(fencing()), width=width)
    page.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")
    assert len(visible(page, ".scroll-hint")) == hints


def test_text_from_logs_stays_text(show):
    page = show(account(*[fencing(node=HOSTILE, resource=f'">{HOSTILE}')] * 2))
    assert HOSTILE in visible(page, ".lanes li")
    assert page.find_elements("css selector", "img") == []


def test_no_incident(show):
    assert visible(show(account()), "h1.good")[0].startswith("No incident in the logs of node1")
