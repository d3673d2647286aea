// Draws Raft and Paxos: three nodes, the messages between them, and their logs side by side.
"use strict";

/** @type {Point[]} */
const CENTRES = [[210, 62], [62, 306], [358, 306]];
const RADIUS = 40;
/** The most messages that the picture shows on one lane. A number stands for the others. */
const SHOWN = 2;

/** The messages of the last picture, by serial number. */
let lastDrawn = /** @type {Map<number, {at: Point, message: Message}>} */ (new Map());

/**
 * Returns a point on the lane between two nodes. `way` is 0 at the sender and 1 at the receiver.
 * @param {number} from @param {number} to @param {number} way @returns {Point}
 */
function onLane(from, to, way) {
  const [[x0, y0], [x1, y1]] = [CENTRES[from], CENTRES[to]];
  const length = Math.hypot(x1 - x0, y1 - y0);
  const [nx, ny] = [(y0 - y1) / length, (x1 - x0) / length];
  const side = 14 + 25 * Math.abs(nx); // Messages are wide, so steep lanes lie further apart.
  return [x0 + (x1 - x0) * way + nx * side, y0 + (y1 - y0) * way + ny * side];
}

/**
 * Returns the place of a message, given the number of messages ahead of it on its lane.
 * @param {Message} message @param {number} rank @returns {Point}
 */
function placeOf({ from, to }, rank) {
  const [x, y] = CENTRES[to];
  // A node's messages to itself wait outside the triangle.
  if (from === to && to === 0) return [x + 90, y - 46 + rank * 26];
  if (from === to) return [x + (to === 1 ? 1 : -1) * [0, 80, 134][rank], y + 60];
  // The steep lanes have more room at the bottom.
  const ways = to === 0 ? [0.52, 0.41, 0.3] : from === 0 ? [0.7, 0.59, 0.48] : [0.7, 0.43, 0.24];
  return onLane(from, to, ways[rank]);
}

/** @param {Point} point */
const translate = ([x, y]) => `translate(${x}px, ${y}px)`;

/**
 * Returns a message in the picture, which moves along some key frames.
 * @param {Message} message @param {Attributes} attributes @param {Keyframe[]} frames
 */
function pill({ tag, kind, says, outdated }, attributes, frames) {
  const width = 16 + 6.2 * tag.length;
  const shape = { x: -width / 2, y: -11.5, width, height: 23, rx: 11.5 };
  const element = svg("g", { ...attributes, "data-kind": outdated ? "outdated" : kind },
    svg("title", {}, `Deliver ${says}`),
    svg("rect", { class: "halo", ...shape }),
    svg("rect", shape),
    svg("text", {}, tag));
  const duration = matchMedia("(prefers-reduced-motion: reduce)").matches ? 0 : 450;
  element.animate(frames, { duration, easing: "ease-in-out", fill: "both" });
  return element;
}

/** Returns the messages. @param {Cluster} scene @param {Offer} offer @param {?string} lastMove */
function pills({ messages }, { hint }, lastMove) {
  const before = lastDrawn;
  lastDrawn = new Map();
  const isHint = (/** @type {Message} */ { name }) => Number(`deliver-${name}` === hint);
  const ordered = messages.toSorted((a, b) => isHint(b) - isHint(a));
  const counts = ordered.map((message) => {
    const lane = ordered.filter(({ from, to }) => from === message.from && to === message.to);
    const rank = lane.indexOf(message);
    if (rank < SHOWN) lastDrawn.set(message.serial, { at: placeOf(message, rank), message });
    if (rank !== SHOWN) return null;
    const [x, y] = placeOf(message, rank);
    return svg("text", { class: "more", x, y }, `+${lane.length - SHOWN}`);
  });
  const gone = [...before.values()].filter(({ message }) => !lastDrawn.has(message.serial));
  const leaving = gone.filter(() => lastMove).map(({ at, message }) => {
    const end = lastMove?.startsWith("deliver-") ? CENTRES[message.to] : at;
    const frames = [{ transform: translate(at) }, { transform: translate(end), opacity: 0 }];
    return pill(message, { class: "message gone" }, frames);
  });
  const staying = [...lastDrawn.values()].map(({ at, message }) => {
    const start = lastMove ? before.get(message.serial)?.at ?? CENTRES[message.from] : at;
    const move = `deliver-${message.name}`;
    const attributes = { class: `message ${move === hint ? "hint" : ""}`, "data-move": move };
    return pill(message, attributes, [start, at].map((point) => ({ transform: translate(point) })));
  });
  return [...leaving, ...staying, ...counts];
}

/** Returns the triangle. @param {Cluster} scene @param {Offer} offer @param {?string} lastMove */
function triangle(scene, offer, lastMove) {
  const lanes = [[0, 1], [1, 0], [0, 2], [2, 0], [1, 2], [2, 1]].map(([from, to]) => {
    const [x1, y1] = onLane(from, to, from === 0 ? 0.25 : 0.17);
    const [x2, y2] = onLane(from, to, to === 0 ? 0.75 : 0.83);
    return svg("line", { class: "lane", x1, y1, x2, y2, "marker-end": "url(#arrow)" });
  });
  const nodes = scene.nodes.map(({ role, epoch }, id) => {
    // A click on a node makes its highlighted move, or else its main move.
    const own = offer.moves.filter(({ actor }) => actor === id);
    const hinted = own.find(({ name }) => name === offer.hint);
    const move = hinted ?? own.find(({ name }) => /^(timeout|propose)/.test(name));
    const marks = `${hinted ? "hint" : ""} ${scene.isolated.includes(id) ? "isolated" : ""}`;
    const attributes = { class: `node ${role} ${marks}`, "data-move": move?.name };
    return svg("g", { ...attributes, transform: `translate(${CENTRES[id]})` },
      svg("title", {}, capital(move?.says ?? "")),
      svg("circle", { class: "halo", r: RADIUS + 6 }),
      svg("circle", { r: RADIUS }),
      svg("text", { class: "id", y: -16 }, String(id)),
      svg("text", { class: "role", y: 5 }, role),
      svg("text", { y: 20 }, epoch));
  });
  const arrow = { id: "arrow", viewBox: "0 0 8 8", refX: 6, refY: 4, orient: "auto" };
  const label = "The nodes and the messages. The buttons that follow make the same moves.";
  return svg("svg", { viewBox: "0 0 420 384", role: "img", "aria-label": label },
    svg("marker", { ...arrow, markerWidth: 5, markerHeight: 5 },
      svg("path", { d: "M0 0L8 4L0 8z" })),
    ...lanes, ...nodes, ...pills(scene, offer, lastMove));
}

/**
 * Returns a node's state, log and buttons.
 * @param {Cluster} scene @param {number} id @param {Offer} offer
 */
function nodeCard({ noun, caption, nodes }, id, offer) {
  const { role, epoch, facts, cells } = nodes[id];
  // All logs get the same number of cells, so that equal indices stand above each other.
  const length = Math.max(6, ...nodes.map((node) => node.cells.length));
  const row = Array.from({ length }, (_, index) => {
    if (index >= cells.length) {
      const text = index === 0 && html("small", {}, caption);
      return html("li", { class: "empty", "aria-hidden": true }, text);
    }
    const { head, text, note, tone, firm } = cells[index];
    return html("li", { class: note ? `${toneOf(tone)} ${firm ? "firm" : ""}` : "empty" },
      html("sup", {}, String(head)), html("b", {}, text, firm && "✓"), html("small", {}, note));
  });
  return html("div", { class: `card ${role}`, "data-node": id },
    html("h3", {}, `${capital(noun)} ${id} `, html("span", { class: "badge" }, role), ` ${epoch}`),
    html("p", {}, facts.join(" · ")),
    html("ol", { class: "cells", "aria-label": caption }, ...row),
    buttons(offer, ({ actor }) => actor === id));
}

/** @param {Cluster} scene @param {Offer} offer @param {?string} lastMove @param {string} legend */
function drawCluster(scene, offer, lastMove, legend) {
  const rows = scene.messages.map(({ name, from, to, kind, tag, says, outdated }) =>
    html("li", {},
      html("span", { class: "route" }, `${from} → ${to}`),
      html("span", { class: "tag", "data-kind": outdated ? "outdated" : kind }, tag),
      html("span", { class: "says" }, says, outdated && html("small", {}, " outdated")),
      buttons(offer, (move) => move.name.replace(/^\w+-/, "") === name)));
  return [
    html("div", { class: "pair" },
      html("div", {}, triangle(scene, offer, lastMove), html("p", { class: "legend" }, legend)),
      html("div", {}, ...scene.nodes.map((_, id) => nodeCard(scene, id, offer)))),
    html("h2", {}, `Messages in flight: ${rows.length}`),
    html("ul", { class: "flight" }, ...rows),
  ];
}
