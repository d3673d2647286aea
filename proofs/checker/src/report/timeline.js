// A whole simulated run. The simulator's `Timeline` describes the data; times are microseconds.

const ROLES = { follower: "#e6e6e6", up: "#e6e6e6", learner: "#b9c7d6", paused: "#888",
                down: "#222", spare: "transparent", removed: "transparent" };
const seconds = (time) => `${(time / 1e6).toFixed(3)} s`;

/// Calls `draw(from, to, ...rest)` for each change `[from, ...rest]`, which lasts until the next.
function eachSpan(changes, end, draw) {
  changes.forEach(([from, ...rest], at) => draw(from, changes[at + 1]?.[0] ?? end, ...rest));
}

function drawTimeline(parent, { healed, end, roles, cuts, members, progress, interval }) {
  const [WIDTH, NAMES, LANE] = [1400, 84, 22];
  // The names are a drawing of their own, which stays in sight while the time scrolls.
  const chart = add(parent, "div", { class: "chart" });
  const share = (width) => `width:${100 * width / WIDTH}%`;
  const names = add(chart, "svg", { class: "names", style: share(NAMES) });
  const svg = add(chart, "svg", { role: "img", "aria-label": "time line of the run",
                                  style: share(WIDTH - NAMES) });
  const x = (time) => 12 + time / Math.max(end, 1) * (WIDTH - NAMES - 32);
  let y = 20;
  const name = (text) => add(names, "text", { x: 0, y: y + 13 }, text);
  const bar = (from, to, [top, height], fill, title, labels = []) => {
    const [group, width] = [add(svg, "g"), Math.max(x(to) - x(from), 1)];
    add(group, "title", {}, `${seconds(from)} to ${seconds(to)}: ${title}`);
    add(group, "rect", { x: x(from), y: y + top, width, height, fill });
    const label = labels.find((text) => text.length * 7.3 + 3 < width);
    if (label) add(group, "text", { x: x(from) + 2, y: y + 12 }, label);
  };
  roles.forEach((changes, node) => {
    name(`node ${node}`);
    eachSpan(changes, end, (from, to, role, term) => {
      const title = term === null ? role : `leader in term ${term}`;
      const labels = term !== null ? [title, `★${term}`, "★"]
                   : /^(up|follower|down)$/.test(role) ? [] : [role];
      bar(from, to, [0, 16], term === null ? ROLES[role] ?? "#ccc" : termColour(term), title,
          labels);
    });
    eachSpan(cuts, end, (from, to, cut) => {
      const lost = (one, other) => Math.floor(cut[one] / 2 ** other) % 2;
      const others = (test) => [...cut.keys()].filter(test);
      const apart = cut.map((_, one) => others((it) => lost(one, it) || lost(it, one)).length);
      const colour = apart[node] > Math.min(...apart) ? "#c00" : "#f3c2c2";
      const list = (test) => others(test).join(", ") || "none";
      if (apart[node] > 0) bar(from, to, [16, 4], colour,
        `cannot reach: ${list((it) => lost(node, it))}; ` +
        `cannot hear: ${list((it) => lost(it, node))}`);
    });
    y += LANE;
  });
  const configurations = Object.entries(members).map(([number, [at, who]]) => [at, number, who]);
  eachSpan(configurations, end, (from, to, number, who) => {
    bar(from, to, [0, 16], number % 2 ? "#efe6cf" : "#dccb9c", `configuration ${number}: ${who}`,
        [`${number}: ${who}`, number]);
  });
  if (configurations.length > 0) { name("members"); y += LANE; }
  for (const [column, what] of [[1, "commits"], [2, "replies"]]) {
    const counts = progress.map((sums, at) => sums[column] - (progress[at - 1]?.[column] ?? 0));
    const most = counts.reduce((one, other) => Math.max(one, other), 0);
    if (most === 0) continue;
    name(what);
    counts.forEach((count, at) => {
      const [from, height] = [progress[at][0], Math.ceil(count / most * 24)];
      bar(from, Math.min(from + interval, end), [24 - height, height], "#467", `${count} ${what}`);
    });
    y += 28;
  }
  const step = 10 ** Math.ceil(Math.log10(Math.max(end, 1e4) / 32));
  for (let time = 0; time <= end; time += step) {
    add(svg, "text", { x: x(time), y: 12, "text-anchor": "middle" }, `${time / 1e6} s`);
  }
  if (healed <= end) {
    add(svg, "path", { d: `M${x(healed)} 16V${y + 12}`, stroke: "#111", "stroke-dasharray": 4 });
    add(svg, "text", { x: x(healed) - 4, y: y + 10, "text-anchor": "end" }, "no new faults");
  }
  names.setAttribute("viewBox", `0 0 ${NAMES} ${y + 14}`);
  svg.setAttribute("viewBox", `0 0 ${WIDTH - NAMES} ${y + 14}`);
  add(parent, "p", { class: "legend" }, "Colour or ★: a leader. Black: crashed. Dark grey: " +
      "paused. Red line: a partition; pink: its best connected side. " +
      "Point at a bar for details.");
}
