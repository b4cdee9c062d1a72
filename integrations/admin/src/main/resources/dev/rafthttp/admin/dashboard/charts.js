// Time series charts, rendered with uPlot. The legend shows the latest values.

import { children, element, shape, write } from "./dom.js";
import { rate } from "./words.js";

const HEIGHT = 132;

/** Requests use solid lines; responses use dashed lines of the same color. */
const COLORS = {
  MsgApp: "blue",
  MsgHeartbeat: "violet",
  MsgProp: "green",
  MsgVote: "orange",
  MsgPreVote: "orange",
  MsgReadIndex: "teal",
  MsgSnap: "red",
};
const DASH = [5, 3];

/** Colors for series other than message types. */
export const PALETTE = ["blue", "orange", "violet", "teal", "green", "red", "gray"];

function styleOf({ name, color: own }) {
  return { color: own ?? COLORS[name.replace(/Resp$/, "")] ?? "gray", dash: name.endsWith("Resp") ? DASH : [] };
}

/** Includes the color, so that a line and its legend are both redrawn when it changes. */
function keyOf(line) {
  return `${line.name} ${styleOf(line).color}`;
}

function color(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

function swatch(style) {
  const line = shape("line", {
    x1: 0,
    y1: 5,
    x2: 18,
    y2: 5,
    class: "swatch",
    "stroke-dasharray": style.dash.join(" "),
  });
  line.style.stroke = `var(--${style.color})`;
  return shape("svg", { width: 18, height: 10, "aria-hidden": "true" }, line);
}

/** A line chart. The plot is recreated when its series, its width or the color scheme changes. */
export class Chart {
  #plot;
  #renderedKey = "";
  #title;
  #canvas = element("div", { class: "plot", "aria-hidden": "true" });
  #legend = element("ul", { class: "legend" });
  #data;
  #hasNumbers;

  constructor(title, unit, hasNumbers = true) {
    this.#hasNumbers = hasNumbers;
    this.#title = element("figcaption", {}, title);
    this.#title.append(element("span", {}, ` ${unit}`));
    this.element = element("figure", {}, this.#title, this.#canvas, this.#legend);
  }

  /**
   * Updates the chart.
   *
   * @param times the sample times, in seconds
   * @param lines the series, each with a name, values, and a color unless the name is a message type
   * @param range the time range to display, in seconds
   */
  show(title, times, lines, range) {
    write(this.#title.firstChild, title);
    const sorted = [...lines].sort(
      (a, b) => (b.values.at(-1) ?? 0) - (a.values.at(-1) ?? 0) || (a.name < b.name ? -1 : 1),
    );
    const width = Math.floor(this.#canvas.clientWidth);
    const wanted = [width, color("ink"), range, ...lines.map(keyOf).sort()].join();
    const drawn = [...lines].sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#data = [times, ...drawn.map((each) => each.values)];
    if (width > 0 && wanted !== this.#renderedKey) {
      this.#renderedKey = wanted;
      this.#plot?.destroy();
      this.#plot = new uPlot(this.#options(width, drawn, range), this.#data, this.#canvas);
    } else {
      this.#plot?.setData(this.#data);
    }
    children(
      this.#legend,
      this.#hasNumbers ? sorted : drawn.filter((each) => each.name),
      keyOf,
      (each) => element("li", {}, swatch(styleOf(each)), element("span", {}, each.name), element("b")),
      (row, each) => write(row.lastChild, this.#hasNumbers ? rate(each.values.at(-1)) : ""),
    );
  }

  /** Returns the x-axis range. The range is shortened if the page has not been open long enough to fill it. */
  #period(range) {
    const now = this.#data[0].at(-1) ?? Date.now() / 1000;
    const first = Math.min(this.#data[0][0] ?? now, now - 60);
    return [Math.max(now - range, first), now];
  }

  #options(width, lines, range) {
    const axis = {
      stroke: color("soft"),
      font: `11px ${getComputedStyle(document.body).fontFamily}`,
      grid: { stroke: color("line"), width: 1 },
      ticks: { show: false },
    };
    return {
      width,
      height: HEIGHT,
      padding: [6, 8, 0, 0],
      legend: { show: false },
      cursor: { y: false, points: { show: false }, drag: { setScale: false, x: false } },
      scales: {
        x: { range: () => this.#period(range) },
        y: { range: (_, min, max) => [0, Math.max(1, max * 1.08)] },
      },
      axes: [
        {
          ...axis,
          size: 22,
          space: 70,
          incrs: [60, 120, 300],
          values: (_, all) =>
            all.map((each) =>
              new Date(each * 1000).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" }),
            ),
        },
        { ...axis, size: 48, space: 34, values: (_, all) => all.map((each) => each.toLocaleString("en")) },
      ],
      series: [
        {},
        ...lines.map((each) => {
          const style = styleOf(each);
          return {
            stroke: color(style.color),
            width: 1.5,
            dash: style.dash,
            points: { show: false },
            spanGaps: each.spans ?? false,
          };
        }),
      ],
    };
  }
}
