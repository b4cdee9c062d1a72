// The cluster as a picture: its members, and a line for each lane between them.

import { shape } from "./dom.js";

const WIDTH = 360;

/** So many peers around a member have space for words, and so many members in a ring. The table has them all. */
const MOST_PEERS = 6;
const MOST_IN_RING = 3;

const LANES = ["msgapp", "message"];

function places(members, self) {
  const around = (count, radius, middle, first) =>
    Array.from({ length: count }, (_, i) => {
      const angle = first + (2 * Math.PI * i) / count;
      return { x: WIDTH / 2 + radius * Math.cos(angle), y: middle + radius * Math.sin(angle) };
    });
  if (members.length <= 2) {
    return { height: 120, all: [{ x: 60, y: 46 }, { x: WIDTH - 60, y: 46 }] };
  }
  if (members.length === 3) {
    return { height: 282, all: [{ x: WIDTH / 2, y: 42 }, { x: 54, y: 236 }, { x: WIDTH - 54, y: 236 }] };
  }
  if (self) {
    return { height: 320, all: [{ x: WIDTH / 2, y: 154 }, ...around(members.length - 1, 122, 154, -Math.PI / 2)] };
  }
  return { height: 320, all: around(members.length, 122, 154, -Math.PI / 2) };
}

/** The links between two members, whatever their directions. */
function pairs(links) {
  const all = new Map();
  for (const link of links) {
    const key = [link.from, link.to].sort().join("-");
    all.set(key, [...(all.get(key) ?? []), link]);
  }
  return [...all.values()];
}

function stateOfLane(lane, links) {
  if (links.some((link) => link.state === "bad")) {
    return ["bad", "detached"];
  }
  const attached = links.filter((link) => link.lanes[lane].attached).length;
  if (attached === links.length) {
    return links.some((link) => link.isSlow) ? ["warn", "slow"] : ["good", "attached"];
  }
  return ["warn", attached === 0 ? "detached" : "one way"];
}

/** Parallel lines between two members: those of the lanes, and for both directions if both are known. */
function lines(links, from, to) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const across = { x: -(to.y - from.y) / length, y: (to.x - from.x) / length };
  const along = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  const all = links.flatMap((link) => LANES.map((lane) => ({ link, lane })));
  return all.map(({ link, lane }, i) => {
    const off = (i - (all.length - 1) / 2) * 4.5;
    const state = link.state === "bad" ? "bad" : link.lanes[lane].attached ? (link.isSlow ? "warn" : "good") : "warn";
    return shape("line", {
      class: "lane",
      "data-state": state,
      x1: from.x + along.x * 17 + across.x * off,
      y1: from.y + along.y * 17 + across.y * off,
      x2: to.x - along.x * 17 + across.x * off,
      y2: to.y - along.y * 17 + across.y * off,
    });
  });
}

/** The state of both lanes in words, beside their lines if there is space. */
function words(links, from, to, hasSpace) {
  const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
  const isLevel = Math.abs(from.y - to.y) < 1;
  let place = { x: middle.x, y: middle.y, "text-anchor": "middle" };
  if (hasSpace && isLevel) {
    place.y += 26;
  } else if (hasSpace) {
    const isLeft = middle.x < WIDTH / 2;
    place = { x: middle.x + (isLeft ? -12 : 12), y: middle.y - 4, "text-anchor": isLeft ? "end" : "start" };
  }
  return LANES.map((lane, i) => {
    const [state, word] = stateOfLane(lane, links);
    return shape("text", { class: "lane-word", "data-state": state, ...place, y: place.y + i * 15 }, `${lane} ${word}`);
  });
}

/** Draws the cluster anew. */
export function draw(svg, cluster) {
  const { height, all } = places(cluster.members, cluster.self);
  const at = new Map(cluster.members.map((member, i) => [member.id, all[i]]));
  const between = pairs(cluster.links);
  const under = [];
  const over = [];
  for (const links of between) {
    const [from, to] = [at.get(links[0].from), at.get(links[0].to)];
    under.push(...lines(links, from, to));
    if (cluster.self ? between.length <= MOST_PEERS : cluster.members.length <= MOST_IN_RING) {
      over.push(...words(links, from, to, cluster.members.length <= MOST_IN_RING));
    }
  }
  for (const member of cluster.members) {
    const { x, y } = at.get(member.id);
    const isAbove = cluster.members.length > 2 && y < height / 2 - 10;
    over.push(
      shape("circle", {
        class: member.id === cluster.self ? "member self" : "member",
        "data-state": member.isReached ? "good" : "bad",
        cx: x,
        cy: y,
        r: 10,
      }),
      shape("text", { class: "name", x, y: isAbove ? y - 18 : y + 27 }, member.name.length > 14 ? `${member.name.slice(0, 13)}…` : member.name),
    );
  }
  svg.setAttribute("viewBox", `0 0 ${WIDTH} ${height}`);
  svg.setAttribute("aria-label", between.map((links) => inWords(links, cluster)).join(". "));
  svg.replaceChildren(...under, ...over);
}

function inWords(links, cluster) {
  const lanes = LANES.map((lane) => `${lane} ${stateOfLane(lane, links)[1]}`).join(", ");
  return `${cluster.nameOf(links[0].from)} and ${cluster.nameOf(links[0].to)}: ${lanes}`;
}
