// The links table, rendered as a list for small clusters and as a matrix otherwise.

import { element, mark, narrow, shape, write } from "./dom.js";
import { showTable, stated, text } from "./table.js";
import { between, count, duration, rate } from "./words.js";

/**
 * Returns whether to show the links as a matrix. A list is too long with four or more members (twelve rows), or with
 * three or more members (six rows) on a narrow screen.
 */
function isMatrix({ self, members }) {
  return !self && members.length > (narrow.matches ? 2 : 3);
}

/** Returns the SVG polyline points for a sparkline. */
function sparkline(values) {
  const most = Math.max(1, ...values.map((each) => each ?? 0));
  const step = 88 / Math.max(1, values.length - 1);
  const points = values.map((each, i) =>
    each === null ? "" : `${(i * step).toFixed(1)},${(17 - (each / most) * 15).toFixed(1)}`,
  );
  return points.filter(Boolean).join(" ");
}

function listColumns({ self, links, nameOf, now }, history) {
  const name = (cell, link) => {
    if (!cell.firstChild) {
      cell.append(element("a", { href: `#${link.key}` }));
    }
    write(cell.firstChild, self ? nameOf(link.to) : `${nameOf(link.from)} → ${nameOf(link.to)}`);
  };
  const rates = (kind) => (cell, link) => {
    if (!cell.firstChild) {
      cell.append(
        shape(
          "svg",
          { class: "spark", viewBox: "0 0 88 18", "aria-hidden": "true" },
          shape("polyline", { points: "" }),
        ),
        element("b"),
      );
    }
    const all = history.rates(kind, link);
    write(cell.lastChild, rate(all.at(-1)));
    mark(cell.querySelector("polyline"), "points", sparkline(all));
  };
  const since = (link) => (link.activeSince && link.state === "good" ? ` for ${between(link.activeSince, now)}` : "");
  return [
    { title: self ? "Peer" : "From → to", show: name },
    { title: "State", show: stated((link) => [link.state, link.word, since(link)]) },
    { title: self ? "Sent/s" : "Messages/s", show: rates("sent"), isNumber: true },
    { title: "Received/s", show: rates("received"), isNumber: true, isHidden: !self },
    { title: "Queued", show: text((link) => count(link.waiting)), isNumber: true },
    {
      title: "Round trip",
      show: text((link) => (link.roundTripNanos === null || !link.activeSince ? "–" : duration(link.roundTripNanos))),
      isNumber: true,
      isHidden: links.every((link) => link.roundTripNanos === null),
    },
    { title: "In doubt", show: text((link) => count(link.inDoubt)), isNumber: true },
    { title: "Dropped", show: text((link) => count(link.droppedSum)), isNumber: true },
  ];
}

/** Returns one column per receiver; the rows are senders. Cells are empty for links that bypass this process. */
function matrixColumns({ members, links }, history) {
  const cellTo = (to) => (cell, from) => {
    const link = links.find((each) => each.from === from.id && each.to === to.id);
    if (!link) {
      cell.replaceChildren();
      return;
    }
    if (!cell.firstChild) {
      cell.append(
        element("a", {}, element("span", { class: "mark", "aria-hidden": "true" }), element("b"), element("small")),
      );
    }
    const anchor = cell.firstChild;
    const word =
      link.state === "good"
        ? `${rate(history.rates("sent", link).at(-1))}/s`
        : ({ bad: "down", warn: "partial" }[link.state] ?? link.word);
    const counts = [
      link.waiting > 0 && `${count(link.waiting)} queued`,
      link.droppedSum > 0 && `${count(link.droppedSum)} dropped`,
    ].filter(Boolean);
    mark(anchor, "href", `#${link.key}`);
    mark(anchor, "data-state", link.state);
    mark(anchor, "aria-label", `${from.name} → ${to.name}: ${[link.word, ...counts].join(", ")}`);
    write(anchor.children[1], word);
    write(anchor.children[2], counts.join(", "));
  };
  return [
    { title: "From → to", show: text((from) => from.name) },
    ...members.map((to) => ({ title: to.name, show: cellTo(to) })),
  ];
}

/** @param chosen the link to highlight as selected */
export function showLinks(table, cluster, history, chosen) {
  table.className = isMatrix(cluster) ? "matrix" : "cards";
  if (isMatrix(cluster)) {
    showTable(table, matrixColumns(cluster, history), cluster.members, (member) => member.id);
  } else {
    showTable(table, listColumns(cluster, history), cluster.links, (link) => link.key);
  }
  for (const anchor of table.querySelectorAll("a")) {
    mark(anchor, "aria-current", String(anchor.hash === `#${chosen?.key}`));
  }
}
