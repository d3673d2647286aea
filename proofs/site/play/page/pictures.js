// Draws the hash ring, and the threads of a model.
"use strict";

/** @param {Ring} scene @param {Offer} offer @param {string} legend */
function drawRing({ positions, names, points, keys }, offer, legend) {
  /** @param {number} position @param {number} radius @returns {Point} */
  const onCircle = (position, radius) => {
    const angle = (2 * Math.PI * position) / positions;
    return [radius * Math.sin(angle), -radius * Math.cos(angle)];
  };
  /** @param {?number} node */
  const nameOf = (node) => (node === null ? "no node" : names[node]);

  const dots = keys.map(({ name, at, owner, before }) => {
    const hasMoved = owner !== before;
    const [x, y] = onCircle(at, 142);
    return svg("g", { class: `key ${toneOf((owner ?? -1) + 1)} ${hasMoved ? "moved" : ""}` },
      svg("title", {}, `${name} hashes to ${at}, and belongs to ${nameOf(owner)}`),
      svg("g", { transform: `translate(${onCircle(at, 166)})` },
        svg("circle", { r: 10.6 }), svg("text", {}, owner === null ? "" : names[owner])),
      hasMoved && svg("text", { class: "was", x, y }, before === null ? "–" : names[before]));
  });
  const pins = points.map(([at, name], index) => {
    // Points that collide stand behind each other.
    const rank = index - points.findIndex(([other]) => other === at);
    const [[x1, y1], [x2, y2]] = [onCircle(at, 177), onCircle(at, 193 + 23 * rank)];
    return svg("g", { class: `pin ${toneOf(names.indexOf(name) + 1)}` },
      svg("title", {}, `A point of ${name} at ${at}`),
      rank === 0 && svg("line", { x1, y1, x2, y2 }),
      svg("rect", { x: x2 - 11, y: y2 - 11, width: 22, height: 22, rx: 4 }),
      svg("text", { x: x2, y: y2 }, name));
  });
  const moved = keys.filter(({ owner, before }) => owner !== before).length;
  const label = "The ring. The cards that follow list each node's points and keys.";
  const circle = svg("svg", { viewBox: "-220 -228 440 456", role: "img", "aria-label": label },
    ...pins, ...dots,
    svg("text", { class: "total", y: -10 }, `${moved} of ${keys.length}`),
    svg("text", { class: "caption", y: 18 }, "keys moved in the run's last step"));

  const cards = names.map((name, node) => {
    const own = points.filter((point) => point[1] === name).map(([at]) => at);
    const share = keys.filter(({ owner }) => owner === node).length;
    return html("div", { class: `card member ${toneOf(node + 1)}` },
      html("h3", {}, html("span", { class: "badge" }, `Node ${name}`),
        own.length ? ` ${share} keys · points at ${own.join(", ")}` : " not on the ring"),
      html("div", { class: "share", style: `--share: ${(100 * share) / keys.length}%` }),
      buttons(offer, ({ actor }) => actor === node));
  });
  return [html("div", { class: "pair" },
    html("div", {}, circle, html("p", { class: "legend" }, legend)), html("div", {}, ...cards))];
}

/** @param {Threads} scene @param {Offer} offer @param {string} legend */
function drawThreads({ shared, threads }, offer, legend) {
  const variables = shared.map(([name, values]) =>
    html("div", { class: "card" },
      html("h3", {}, name),
      html("div", { class: "values" }, ...values.map((value) => html("b", {}, value)),
        values.length === 0 && html("span", {}, "none"))));
  const columns = threads.map(({ name, positions, at, note }, id) =>
    html("div", { class: `card ${toneOf(id + 2)}` },
      html("h3", {}, html("span", { class: "badge" }, capital(name))),
      html("ol", { class: "program" }, ...positions.map((position, index) =>
        html("li", { "aria-current": index === at && "step" }, position))),
      html("p", {}, ...note.split(/(?<=[.(])/).flatMap((part) => [part, html("wbr", {})])),
      buttons(offer, ({ actor }) => actor === id)));
  return [
    html("div", { class: "columns" }, ...variables),
    html("div", { class: "columns" }, ...columns),
    html("p", { class: "legend" }, legend),
  ];
}
