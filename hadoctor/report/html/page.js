"use strict";
// All state is in the address after "#", so that every view can be shared.
const all = (selector, root = document) => [...root.querySelectorAll(selector)];
const search = document.querySelector("input[type=search]");
const cards = all("article").map((card) => ({
  card,
  text: [...card.children].map((part) => part.textContent).join(" ").toLowerCase(),
  about: (card.dataset.about || "").split(" "),
}));
let state = new URLSearchParams();

function change(values) {
  for (const [key, value] of Object.entries(values)) {
    if (value) state.set(key, value);
    else state.delete(key);
  }
  draw();
  history.replaceState(null, "", `#${state}`);
}

// Connects the buttons of one table, and returns the function that draws it.
function cluster(section, number) {
  const { marks, views } = JSON.parse(section.querySelector("script").textContent);
  if (views.length < 2) return () => {};
  const key = number ? `view${number + 1}` : "view";
  const online = views.find((view) => view.key === "online");
  const only = section.querySelector("input");
  const buttons = all("[data-view]", section);
  let drawn;
  for (const button of buttons) {
    const view = views[button.dataset.view];
    button.disabled = false;
    button.onclick = () => change({ [key]: view === drawn || view === views[0] ? "" : view.key });
  }
  only.onchange = () => change({ only: only.checked && "changes" });
  return () => {
    const view = views.find((one) => one.key === state.get(key)) || views[0];
    only.checked = state.has("only");
    only.parentNode.hidden = !view.lost;
    section.classList.toggle("only", only.checked && Boolean(view.lost));
    if (view === drawn) return;
    drawn = view;
    for (const button of buttons) {
      button.setAttribute("aria-pressed", views[button.dataset.view] === view);
    }
    all(".captions > div", section).forEach((one, n) => (one.hidden = views[n] !== view));
    all(".resources tr", section).forEach((row, n) => {
      row.classList.toggle("same", view.rows[n] === online.rows[n]);
      all("em, td", row).forEach((cell, column) => {
        [cell.className, cell.textContent] = marks[view.rows[n][column]] || ["", ""];
        cell.classList.toggle("lost", column === view.lost);
      });
    });
    for (const mark of all(".legend span", section)) {
      mark.parentNode.hidden = !section.querySelector(`.resources td.${mark.className}`);
    }
  };
}

function filter() {
  const [query, severity, resource] = ["q", "severity", "resource"].map((k) => state.get(k) || "");
  const words = query.toLowerCase().split(/\s+/);
  const active = Boolean(query || severity || resource);
  if (search.value !== query) search.value = query;
  for (const { card, text, about } of cards) {
    card.hidden = !(
      (!severity || card.dataset.severity.split(" ").includes(severity)) &&
      (!resource || resource.split(" ").some((id) => about.includes(id))) &&
      words.every((word) => text.includes(word))
    );
  }
  for (const part of all(".part, .part details")) {
    part.hidden = !part.querySelector("article:not([hidden])");
    if (query || resource) part.open = true;
  }
  for (const button of all("button[data-severity]")) {
    button.setAttribute("aria-pressed", button.dataset.severity === severity);
  }
  const shown = cards.filter(({ card }) => !card.hidden).length;
  document.getElementById("reset").hidden = !active;
  document.getElementById("shown").textContent = active
    ? `Showing ${shown} of ${cards.length}${resource && `, about ${resource}`}`
    : "";
}

function draw() {
  for (const table of tables) table();
  if (search) filter();
}

function followAddress() {
  const target = document.getElementById(location.hash.slice(1));
  if (!target || target.hidden) state = new URLSearchParams(target ? "" : location.hash.slice(1));
  draw();
  for (let part = target; part; part = part.parentElement) if (part.matches("details")) part.open = true;
  target?.scrollIntoView();
}

const tables = all(".cluster").map(cluster);
if (search) {
  search.oninput = () => change({ q: search.value });
  document.getElementById("reset").onclick = () => {
    change({ q: "", severity: "", resource: "" });
    search.focus();
  };
}
for (const button of all("button[data-severity]")) {
  const { severity } = button.dataset;
  button.onclick = () => change({ severity: state.get("severity") !== severity && severity });
}
for (const button of all(".resources button")) {
  button.onclick = () => {
    change({ q: "", severity: "", resource: button.value });
    document.getElementById("reset").focus();
  };
}
// Phones show no scroll bar, so a picture that is too wide would seem to end early.
for (const hint of all(".scroll-hint")) {
  const picture = hint.previousElementSibling.querySelector("div");
  new ResizeObserver(() => (hint.hidden = picture.scrollWidth <= picture.clientWidth)).observe(picture);
}
addEventListener("keydown", (event) => {
  if (event.key === "Escape") change(Object.fromEntries([...state.keys()].map((key) => [key, ""])));
  if (event.key === "/" && search && event.target !== search) {
    event.preventDefault();
    search.focus();
  }
});
addEventListener("beforeprint", () => {
  const closed = all("details:not([open])");
  for (const one of closed) one.open = true;
  addEventListener("afterprint", () => closed.forEach((one) => (one.open = false)), { once: true });
});
addEventListener("hashchange", followAddress);
for (const controls of all(".controls")) controls.hidden = false;
followAddress();
