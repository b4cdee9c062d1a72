// The cluster diagram. Each link is an arrow whose width reflects its message rate.

import { shape } from "./dom.js";
import { rate } from "./words.js";

const WIDTH = 360;

/** Arrows are labeled with their rates only up to this cluster size. Larger diagrams have no room for labels. */
const MAX_LABELED_MEMBERS = 3;

/** The longest name that fits beside its neighbors. */
const MAX_NAME_CHARACTERS = 14;

/** Distance from a member's center to its arrows. */
const CLEARANCE = 24;

function places(members, self) {
  const around = (count, radius, middle, first) =>
    Array.from({ length: count }, (_, i) => {
      const angle = first + (2 * Math.PI * i) / count;
      return { x: WIDTH / 2 + radius * Math.cos(angle), y: middle + radius * Math.sin(angle) };
    });
  if (members.length <= 2) {
    return {
      height: 120,
      all: [
        { x: 60, y: 46 },
        { x: WIDTH - 60, y: 46 },
      ],
    };
  }
  if (members.length === 3) {
    return {
      height: 290,
      all: [
        { x: WIDTH / 2, y: 46 },
        { x: 54, y: 240 },
        { x: WIDTH - 54, y: 240 },
      ],
    };
  }
  if (self) {
    return { height: 330, all: [{ x: WIDTH / 2, y: 164 }, ...around(members.length - 1, 122, 164, -Math.PI / 2)] };
  }
  // Rotate the layout so that no member is directly left or right of the center, where its label would overlap the
  // arrows.
  const turn = members.length % 4 === 0 ? Math.PI / members.length : 0;
  return { height: 330, all: around(members.length, members.length === 4 ? 156 : 122, 164, -Math.PI / 2 - turn) };
}

/** Returns each directed link with its message rate. A sidecar reports both directions of each link. */
function directions(cluster, history) {
  const newest = (kind, link) => history.rates(kind, link).at(-1) ?? null;
  return cluster.links.flatMap((link) => [
    { ...link, rate: newest("sent", link) },
    ...(cluster.self ? [{ ...link, from: link.to, to: link.from, rate: newest("received", link) }] : []),
  ]);
}

/** Draws an arrow, shifted to the right so that it does not overlap the arrow in the opposite direction. */
function arrow(direction, from, to, hasNumber) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const along = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  const at = (forward, right) => ({
    x: from.x + along.x * forward - along.y * right,
    y: from.y + along.y * forward + along.x * right,
  });
  const isUp = direction.state === "good" || direction.state === "warn";
  const width = isUp ? Math.min(6, 1 + 1.2 * Math.log10(1 + (direction.rate ?? 0))) : 1.5;
  const side = 6;
  const head = 3 + width / 2;
  const tip = length - CLEARANCE;
  const [start, end] = [at(CLEARANCE, side), at(tip - 2 * head, side)];
  const corners = [at(tip, side), at(tip - 2 * head, side - head), at(tip - 2 * head, side + head)];
  const parts = [
    shape("line", { x1: start.x, y1: start.y, x2: end.x, y2: end.y, "stroke-width": width }),
    shape("polygon", { points: corners.map(({ x, y }) => `${x},${y}`).join(" ") }),
  ];
  if (hasNumber && isUp && direction.rate !== null) {
    const anchor = Math.abs(along.y) < 0.1 ? "middle" : along.y > 0 ? "end" : "start";
    parts.push(shape("text", { ...at(length * 0.56, side + 12), "text-anchor": anchor }, `${rate(direction.rate)}/s`));
  }
  const isIdle = direction.state === "good" && !(direction.rate > 0);
  return shape(
    "g",
    {
      class: isIdle ? "edge idle" : "edge",
      "data-state": direction.state,
      "data-key": `${direction.from}-${direction.to}`,
    },
    ...parts,
  );
}

/**
 * Shortens long names by omitting their middle. The omission moves until no two labels are equal. If that is
 * impossible, the names stay whole.
 */
function labels(names) {
  const kept = MAX_NAME_CHARACTERS - 1;
  const shortened = (head) =>
    names.map((name) =>
      name.length > MAX_NAME_CHARACTERS ? `${name.slice(0, head)}…${name.slice(name.length - kept + head)}` : name,
    );
  return [4, kept, 0].map(shortened).find((all) => new Set(all).size === new Set(names).size) ?? names;
}

function node(member, name, { x, y }, isAbove, cluster) {
  const { leader, stale } = cluster.raft;
  const isLeader = member.id === leader && !stale;
  const role = member.id === leader && (stale ? "last leader" : "leader");
  const roles = [role, member.id === (cluster.self ?? cluster.local) && "local"]
    .filter(Boolean)
    .join(", ");
  return shape(
    "g",
    {
      class: isLeader ? "member leader" : "member",
      "data-state": member.state,
      "data-key": member.id,
    },
    ...(isLeader ? [shape("circle", { class: "halo", cx: x, cy: y, r: 16 })] : []),
    shape("circle", { cx: x, cy: y, r: 10 }),
    shape("text", { class: "name", x, y: isAbove ? y - 24 : y + 34 }, name, shape("tspan", {}, roles && ` · ${roles}`)),
  );
}

/** Redraws the diagram. */
export function draw(svg, cluster, history) {
  const { members, links, raft, nameOf } = cluster;
  const { height, all } = places(members, cluster.self);
  const at = new Map(members.map((member, i) => [member.id, all[i]]));
  const arrows = directions(cluster, history).map((each) =>
    arrow(each, at.get(each.from), at.get(each.to), members.length <= MAX_LABELED_MEMBERS),
  );
  const names = labels(members.map((member) => member.name));
  const nodes = members.map((member, i) =>
    node(member, names[i], all[i], members.length > 2 && all[i].y < height / 2 - 10, cluster),
  );
  const words = links.map((link) => `${nameOf(link.from)} to ${nameOf(link.to)}: ${link.word}`);
  svg.setAttribute("viewBox", `0 0 ${WIDTH} ${height}`);
  svg.setAttribute(
    "aria-label",
    [...(raft.leader && !raft.stale ? [`${nameOf(raft.leader)} is the leader`] : []), ...words].join(". "),
  );
  svg.replaceChildren(...arrows, ...nodes);
}
