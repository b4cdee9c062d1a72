// DOM helpers that update the page only when a value changes, so that screen readers do not repeat announcements.

export const $ = (id) => document.getElementById(id);

/** Matches the mobile breakpoint in dashboard.css. */
export const narrow = matchMedia("(max-width: 720px)");

/** Creates an HTML element with attributes and children. */
export function element(name, attributes = {}, ...children) {
  return populate(document.createElement(name), attributes, children);
}

/** Creates an SVG element with attributes and children. */
export function shape(name, attributes = {}, ...children) {
  return populate(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);
}

function populate(node, attributes, children) {
  for (const [key, value] of Object.entries(attributes)) {
    node.setAttribute(key, value);
  }
  node.append(...children);
  return node;
}

export function write(node, text) {
  if (node.textContent !== text) {
    node.textContent = text;
  }
}

export function mark(node, name, value) {
  if (node.getAttribute(name) !== value) {
    node.setAttribute(name, value);
  }
}

/** Reconciles a parent's children with a keyed list of items. Reuses existing nodes to preserve focus and selection. */
export function children(parent, items, keyOf, make, update) {
  const old = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  items.forEach((item, i) => {
    const key = keyOf(item);
    let child = old.get(key);
    old.delete(key);
    if (!child) {
      child = make(item);
      child.dataset.key = key;
    }
    if (parent.children[i] !== child) {
      parent.insertBefore(child, parent.children[i] ?? null);
    }
    update(child, item);
  });
  old.forEach((child) => child.remove());
}
