// Draws the puzzles and their lessons, and remembers which ones the reader has solved.
"use strict";

/** The event that breaks each invariant of a puzzle. @type {Record<string, string>} */
const WINS = {
  ElectionSafety: "two servers have led the same term",
  LeaderCompleteness: "a leader lacks an entry that was committed in an earlier term",
  LogMatching: "two logs have the same term at one index, but differ at or below it",
  StateMachineSafety: "two different entries have been committed at one index",
  Durability: "a server loses a committed entry, or commits another one at its index",
  MatchIndexIsTrue: "a leader's match index covers an entry that the follower lacks, and the " +
    "follower is not in a later term",
  agreement: "two different values have each had two votes in one ballot",
  "learners agree": "two different values have been learned",
  "every key has an owner": "the ring has a node, but some key has no owner",
  "a look-up finds the first point at or after the key":
    "a key's owner differs from its owner in the correct ring",
  "the ring is a function of its members": "a node's points differ from those in the correct ring",
  "no lost wake-up": "a thread sleeps on a free lock, and every other thread is idle or asleep",
  "the count never passes its bound": "the count is above the limit",
  "each task runs at most once": "workers have taken one task twice",
  "shutdown loses nothing": "both workers have ended, and a task has not run",
};

/** Returns a stored value, or `null` if the browser denies storage. @param {string} key */
function stored(key) {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

const SOLVED_KEY = "bisim-solved";
/** The bugs of the solved puzzles. */
const solved = new Set(stored(SOLVED_KEY)?.split(" "));

/** @param {Puzzle} puzzle */
function rememberSolved({ bug }) {
  // Another tab may have stored more puzzles.
  for (const name of [bug, ...stored(SOLVED_KEY)?.split(" ") ?? []]) solved.add(name);
  try {
    localStorage.setItem(SOLVED_KEY, [...solved].join(" "));
  } catch {
    // Without storage, the marks last until the page is closed.
  }
}

/** Returns the invariant that a puzzle must break. @param {View} view @param {Puzzle} [puzzle] */
const targetOf = ({ invariants }, puzzle) =>
  invariants.find(({ name }) => name === puzzle?.invariant);

/** @param {View} view @param {Puzzle} [puzzle] */
const isSolved = (view, puzzle) => Boolean(targetOf(view, puzzle)?.broken_at);

/** Returns the next unsolved puzzle of any algorithm, if there is one. @param {Puzzle} puzzle */
function nextPuzzle(puzzle) {
  const all = Object.keys(TEXTS).flatMap((algorithm) => CONTENT[algorithm].puzzles);
  const at = all.indexOf(puzzle);
  return [...all.slice(at + 1), ...all.slice(0, at)].find(({ bug }) => !solved.has(bug));
}

/** Returns a link to an issue or pull request, given as "owner/name 12". @param {string} name */
function incident(name) {
  const href = `https://github.com/${name.replace(/ (PR )?/, "/issues/")}`;
  return html("a", { href }, name.replace(/ (PR )?/, "#"));
}

/** Returns the explanation of a win. @param {Puzzle} puzzle */
function lessonOf(puzzle) {
  const [{ lesson, cure, incidents }, next] = [puzzle, nextPuzzle(puzzle)];
  return html("div", { id: "lesson", tabindex: -1 },
    html("p", {}, html("b", {}, "What went wrong. "), lesson),
    cure && html("p", {}, html("b", {}, "This line prevents it:")),
    cure && code(cure),
    incidents.length > 0 && html("p", {}, html("b", {}, "Real code had this kind of bug: "),
      ...incidents.flatMap((name, index) => [index > 0 && ", ", incident(name)])),
    html("div", { class: "moves" },
      next ? html("a", { id: "next", href: `#${next.link}` }, "Next puzzle")
        : html("b", {}, "You have solved every other puzzle."),
      html("button", { id: "correct" }, "Replay without the bug")));
}

/**
 * Draws the menu, the gallery, and the current puzzle's goal or lesson.
 * @param {View} view @param {Content} content @param {Puzzle} [puzzle]
 */
function drawPuzzles(view, content, puzzle) {
  const { puzzles } = content;
  const title = (/** @type {Puzzle} */ it) =>
    `${solved.has(it.bug) ? "✓ " : ""}${puzzles.indexOf(it) + 1}. ${it.goal}`;
  fill(byId("variant"),
    html("option", { value: view.algorithm }, "No bug (or choose a puzzle)"),
    html("optgroup", { label: "Puzzles" }, ...puzzles.map((it) =>
      html("option", { value: it.link, selected: it === puzzle }, title(it)))));
  fill(byId("gallery"), ...puzzles.map((it) =>
    html("a", {
      class: `card ${solved.has(it.bug) ? "solved" : ""}`,
      href: `#${it.link}`,
      "aria-current": it === puzzle && "page",
    }, html("b", {}, title(it)), html("span", {}, ...prose(it.says)),
      html("small", {}, `Steps in our solution: ${it.solution.length}`))));

  byId("puzzle").hidden = !puzzle;
  if (!puzzle) return;
  const lines = code(puzzle.code, puzzle);
  const task = [
    html("p", {}, "You win when ", html("b", {}, WINS[puzzle.invariant]), "."),
    puzzle.edited ? lines
      : html("details", {}, html("summary", {}, "The model's wrong step"), lines),
    html("div", { class: "bar" },
      html("details", {}, html("summary", {}, "Hint"), puzzle.hint),
      html("button", { id: "show" }, "Show me")),
  ];
  fill(byId("puzzle"),
    html("h2", {}, `Puzzle ${puzzles.indexOf(puzzle) + 1} of ${puzzles.length}: ${puzzle.goal}`),
    html("p", {}, ...prose(puzzle.says),
      " That breaks the rule “", ruleLink(content, puzzle.rule), "”."),
    ...(isSolved(view, puzzle) ? [lessonOf(puzzle)] : task));
}
