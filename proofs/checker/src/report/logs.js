// The logs of consensus, as the Raft paper draws them: boxes by index, coloured by term.

const termColour = (term) => `hsl(${(term * 137.5 + 340) % 360} 70% 80%)`;

/// The first result of `read` for a field of a value, outer fields first.
function findField(value, read) {
  const queue = [value];
  for (const inner of queue) {
    if (inner === null || typeof inner !== "object" || Array.isArray(inner)) continue;
    for (const [name, part] of Object.entries(inner)) {
      const found = read(name, part);
      if (found !== undefined) return found;
      queue.push(part);
    }
  }
}

/// An entry of Raft, a transaction of Zab, or a vote of Multi-Paxos, which may be missing.
function entryOf(entry) {
  if (Array.isArray(entry)) return { term: entry[0], value: entry[1] };
  return entry && { term: entry.term ?? entry.zxid?.epoch, value: entry.value ?? entry.command };
}

/// The log of a node, if it has one whose entries have terms.
function logOf(node) {
  const log = findField(node, (name, part) => {
    const list = Array.isArray(part) ? part : part?.entries;
    if (!["log", "history", "votes"].includes(name) || !Array.isArray(list)) return;
    const entries = list.map((entry) =>
      list !== part && typeof entry === "number" ? { term: entry } : entryOf(entry));
    if (!entries.every((entry) => entry === null || Number.isInteger(entry.term))) return;
    // The slots of the Multi-Paxos model count from 0.
    return { entries, first: name === "votes" ? 0 : (Number(part.discarded) || 0) + 1 };
  });
  const decided = findField(node, (name, part) =>
    /^(commit_index|(last_)?committed|decided)$/.test(name) ? part?.index ?? part : undefined);
  const leads = findField(node, (name, part) =>
    /^(state|role)$/.test(name) ? /^lead/i.test(brief(part)) : undefined);
  return log && { ...log, decided: decided ?? -1, leads };
}

/// The name of an item of a list: "acceptor 1" in `acceptors`, if there is such a lane.
function laneOf(list, item) {
  const own = `${list.slice(0, -1)} ${item}`;
  return run.lanes.includes(own) ? own : run.lanes[item] ?? String(item);
}

/// Draws the logs of the first list of nodes in a state that has any entry.
function drawLogs(parent, state) {
  const logs = findField(state, (name, nodes) => {
    if (!/^(servers|acceptors|sites|nodes)$/.test(name) || !Array.isArray(nodes)) return;
    const all = nodes.map((node, item) => ({ name: laneOf(name, item), ...logOf(node) }));
    return all.some((log) => log.entries?.length || log.first > 1) ? all : undefined;
  })?.filter((log) => log.entries);
  if (!logs) return;
  const [BOX, NAMES, MOST] = [34, 100, 12];
  const last = Math.max(...logs.map((log) => log.first + log.entries.length - 1));
  const first = Math.max(last - MOST + 1, Math.min(1, ...logs.map((log) => log.first)));
  const x = (index) => NAMES + (index - first) * BOX;
  const [width, height] = [x(last + 1) + 2, 20 + logs.length * (BOX + 6)];
  const svg = add(parent, "svg", { class: "logs", role: "img", "aria-label": "logs",
    viewBox: `0 0 ${width} ${height}`, style: `width:${width / 16}em;max-width:100%` });
  const centred = (of, index, y, text, style = "") =>
    add(of, "text", { x: x(index + 0.5), y, "text-anchor": "middle", style }, text);
  add(svg, "text", { x: 0, y: 13 }, "index");
  for (let index = first; index <= last; index++) centred(svg, index, 13, index);
  logs.forEach((log, row) => {
    const [y, end] = [20 + row * (BOX + 6), log.first + log.entries.length - 1];
    const note = (text) => add(svg, "text", { x: NAMES + 4, y: y + 21 }, text);
    add(svg, "text", { x: 0, y: y + 21 }, `${cut(log.name, 11)}${log.leads ? " ★" : ""}`);
    if (end < first && first > 1) note(`ends at index ${end}`);
    if (log.first > first) {
      add(svg, "rect", { x: NAMES, y, width: x(log.first) - NAMES, height: BOX, fill: "#8883",
                         stroke: "currentColor" });
      note(log.first - first > 1 ? "snapshot" : "…");
    }
    log.entries.forEach((entry, offset) => {
      const index = log.first + offset;
      if (!entry || index < first) return;
      const [box, value] = [add(svg, "g"), entry.value === undefined ? "" : brief(entry.value)];
      add(box, "title", {}, `index ${index}, term ${entry.term}${value && `: ${value}`}`);
      add(box, "rect", { x: x(index), y, width: BOX, height: BOX, fill: termColour(entry.term),
                         stroke: "currentColor", "stroke-width": index <= log.decided ? 3 : 0.6 });
      centred(box, index, y + (value ? 15 : 21), entry.term, "font-weight:700");
      centred(box, index, y + 29, cut(value, 5), "font-size:10px");
    });
  });
  add(parent, "p", { class: "legend" }, "Number and colour: the entry's term, epoch or ballot. " +
      "Thick border: the node knows that it is decided. ★: a leader.");
}
