// Tables that update their rows in place.

import { children, element, mark, write } from "./dom.js";

/** Returns a renderer for a text cell. */
export const text = (of) => (cell, item) => write(cell, of(item));

/** Returns a renderer for a state cell with an indicator, a label and a remark. */
export const stated = (of) => (cell, item) => {
  const [state, word, remark = ""] = of(item);
  mark(cell, "data-state", state);
  if (!cell.firstChild) {
    cell.append(element("span", { class: "mark", "aria-hidden": "true" }), element("b"), element("small"));
  }
  write(cell.children[1], word);
  write(cell.children[2], remark);
};

/**
 * Renders items as table rows.
 *
 * @param columns the columns, each with a title and a cell renderer; the first is the row header
 */
export function showTable(table, columns, rows, keyOf) {
  const shown = columns.filter((each) => !each.isHidden);
  const titles = JSON.stringify(shown.map((each) => each.title));
  if (table.dataset.titles !== titles) {
    table.dataset.titles = titles;
    table.dataset.numbers = shown.filter((each) => each.isNumber).length;
    const headers = shown.map((each) =>
      element("th", { role: "columnheader", scope: "col", class: each.isNumber ? "number" : "" }, each.title),
    );
    table.replaceChildren(
      element("thead", { role: "rowgroup" }, element("tr", { role: "row" }, ...headers)),
      element("tbody", { role: "rowgroup" }),
    );
  }
  const cell = (column, i) =>
    element(i === 0 ? "th" : "td", {
      ...(i === 0 ? { role: "rowheader", scope: "row" } : { role: "cell" }),
      class: column.isNumber ? "number" : "",
      "data-title": column.title,
    });
  const make = () => element("tr", { role: "row" }, ...shown.map(cell));
  children(table.tBodies[0], rows, keyOf, make, (row, item) =>
    shown.forEach((each, i) => each.show(row.children[i], item)),
  );
}
