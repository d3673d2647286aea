// Connects the page to the WebAssembly module, which runs the algorithms and their models.
// The address after `#` holds every step of a run.
"use strict";

/** The pause between two automatic moves, in milliseconds. */
const PACE = 800;
/** The number of clicks that Undo remembers across a reload. */
const KEPT = 50;

/** @type {Record<string, Content>} */
const CONTENT = JSON.parse(byId("content").textContent ?? "");

/** @type {WebAssembly.Module} */
let compiled;
/** @type {{memory: WebAssembly.Memory, play_buffer: (length: number) => number,
 *   play_length: () => number, play_view: () => void}} */
let wasm;
/** The run on the screen. @type {View} */
let view;
/** @type {Position} */
let position;
/** The timer of Run, or 0 while the reader moves. */
let timer = 0;
/** The positions for Undo and for Redo, each with the nearest one last. @type {Position[][]} */
let [past, future] = [[], []];

function instantiate() {
  wasm = /** @type {typeof wasm} */ (new WebAssembly.Instance(compiled).exports);
}

/** Lets the module replay a link. @param {string} link @returns {View} */
function replay(link) {
  const bytes = new TextEncoder().encode(link);
  const buffer = (/** @type {number} */ length) => {
    const address = wasm.play_buffer(length); // This may replace `memory.buffer`.
    return new Uint8Array(wasm.memory.buffer, address, length);
  };
  const result = () => new TextDecoder().decode(buffer(wasm.play_length()));
  buffer(bytes.length).set(bytes);
  try {
    wasm.play_view();
  } catch (trap) {
    const message = result();
    instantiate(); // A trap leaves the old instance in an unknown state.
    throw new Error(`The code ${message}`, { cause: trap });
  }
  return JSON.parse(result());
}

const played = () => view.steps.map(({ name }) => name);
const currentPuzzle = () => CONTENT[view.algorithm].puzzles.find(({ bug }) => bug === view.bug);
const guide = () => position.guide ?? [];
const isGuided = () => guide().length > 0 && isPrefix(played(), guide());
const hasGuideEnded = () => isGuided() && view.steps.length === guide().length;
const nextMove = () => (isGuided() && guide()[view.steps.length]) || view.suggestion;

/** @param {string[]} moves @param {?string} bug */
const linkOf = (moves, bug = view.bug) =>
  `${view.algorithm}${bug ? `:${bug}` : ""}${moves.length ? `/${moves}` : ""}`;

/** Returns the ordinary steps of a link, without its shortcuts. @param {string} link */
const stepsOf = (link) => replay(link).steps.map(({ name }) => name);
/** Returns the steps to the current puzzle's prepared position. */
const opening = () => stepsOf(currentPuzzle()?.link ?? view.algorithm);
const solution = () => [...opening(), ...currentPuzzle()?.solution ?? []];
/** @param {string[]} first @param {string[]} moves */
const isPrefix = (first, moves) => first.every((name, index) => name === moves[index]);

/** @param {?string} message */
function showError(message) {
  byId("error").hidden = !message;
  fill(byId("error"), message);
}

/**
 * Shows a position.
 * @param {Position} next @param {?string} lastMove The move to animate.
 * @param {boolean} isChosen Whether the reader has chosen that move.
 */
function show(next, lastMove = null, isChosen = false) {
  const [before, restoreFocus] = [view, saveFocus()];
  view = replay(next.link);
  if (view.bug && !currentPuzzle()) {
    const error = `The seeded bug “${view.bug}” is no puzzle here. This is the code without it.`;
    view = { ...replay(view.algorithm), error };
  }
  position = { ...next, link: linkOf(played()) };
  document.querySelector("main")?.removeAttribute("hidden");
  const [content, puzzle] = [CONTENT[view.algorithm], currentPuzzle()];
  const isWon = isSolved(view, puzzle);
  const isOwnWin = isWon && isChosen && position.isOwn && !isSolved(before, puzzle);
  if (puzzle && isOwnWin) rememberSolved(puzzle);
  const isNew = before?.algorithm !== view.algorithm || before.bug !== view.bug;
  if (isNew) drawVariant(view, content, puzzle);
  if (isNew || isWon !== isSolved(before, puzzle)) drawPuzzles(view, content, puzzle);

  // In a puzzle, the moves of a run without faults would mislead.
  const hint = (!puzzle || (isGuided() && !hasGuideEnded())) && !isWon ? nextMove() : null;
  const [{ scene, moves }, legend] = [view, TEXTS[view.algorithm][1]];
  const offer = { moves, hint };
  fill(byId("picture"), ...(
    scene.kind === "cluster" ? drawCluster(scene, offer, lastMove, legend)
    : scene.kind === "ring" ? drawRing(scene, offer, legend)
    : drawThreads(scene, offer, legend)));
  drawText(lastMove, hint);
  enableButtons();
  showError(view.error);
  restoreFocus();
}

/** @param {?string} lastMove @param {?string} hint */
function drawText(lastMove, hint) {
  const [puzzle, hinted] = [currentPuzzle(), view.moves.find(({ name }) => name === hint)];
  const isAtStart = String(played()) === String(opening());
  const last = isAtStart && !lastMove ? undefined : view.steps.at(-1);
  const invitation = hinted ? `Click the highlighted button: ${hinted.says}.`
    : view.steps.length ? `We have played the first ${view.steps.length} steps for you.`
    : "Choose any button.";
  const omitted = (isGuided() && position.omitted) || [];
  const notes = [omitted.length > 0 && `The replay leaves out ${omitted.length} of your steps.`];
  drawNarrator(view, last, invitation, [...notes, ending()], puzzle);
  drawOmitted(omitted);
  drawChecks(view, last);
  drawRule(view, last, CONTENT[view.algorithm], puzzle);
}

/** Returns the reason why the run, or else Step and Run, cannot go on. */
function ending() {
  if (view.end || isSolved(view, currentPuzzle())) return view.end;
  if (hasGuideEnded()) return "The replay has ended. You can play on from here.";
  if (nextMove()) return null;
  const lacksMajority = view.scene.kind === "cluster" && view.scene.isolated.length > 1;
  return lacksMajority ? "No majority is connected, so Step and Run have no move."
    : "Step and Run have no move left. You can play on by yourself.";
}

const inFlight = () => (view.scene.kind === "cluster" ? view.scene.messages : []);

function enableButtons() {
  const canUse = {
    step: nextMove(),
    run: nextMove(),
    undo: past.length || !isPrefix(played(), opening()),
    redo: future.length,
    reset: view.steps.length || opening().length,
    quiet: !view.end && (inFlight().length || (!view.bug && nextMove())),
    outdated: !view.end && inFlight().some(({ outdated }) => outdated),
  };
  for (const [id, isUsable] of Object.entries(canUse)) byId(id).ariaDisabled = String(!isUsable);
  byId("shortcuts").hidden = view.scene.kind !== "cluster";
  fill(byId("copy"), "Copy link");
}

/**
 * Shows a position, and puts it in the address. The position before it is added to `left`.
 * @param {Position} next @param {Position[]} left
 * @param {?string} [lastMove] @param {boolean} [isChosen]
 */
function visit(next, left, lastMove, isChosen) {
  left.push(position);
  show(next, lastMove, isChosen);
  saveAddress();
}

/** Saves the state that a reload and the Back button restore. A link that is passed on lacks it. */
function saveAddress() {
  history.replaceState({ position, past: past.slice(-KEPT) }, "", `#${position.link}`);
}

/** Shows a position, so that Undo can take it back. @param {Position} next */
function go(next) {
  future = [];
  visit(next, past);
}

/**
 * Makes a move or takes a shortcut.
 * @param {?string} move
 * @param {{isChosen?: boolean, left?: Position[]}} options Whether the reader has chosen the move,
 *   and the list for the position before it.
 */
function make(move, { isChosen = true, left = past } = {}) {
  if (move === null) return;
  future = [];
  const followsGuide = isGuided() && move === guide()[view.steps.length];
  const isOwn = position.isOwn || (!followsGuide && isPrefix(played(), opening()));
  visit({ ...position, link: linkOf([...played(), move]), isOwn }, left, move, isChosen);
}

/** Returns the position after a number of steps. @param {number} count */
function afterStep(count) {
  const guided = isGuided() ? position : { isOwn: position.isOwn, guide: played() };
  return { ...guided, link: linkOf(played().slice(0, count)) };
}

function pause() {
  clearInterval(timer);
  timer = 0;
  fill(byId("run"), "Run");
}

/** Makes the next move of Run. @param {Position[]} left The list for the position before it. */
function advance(left) {
  make(nextMove(), { isChosen: false, left });
  if (hasGuideEnded() || !nextMove() || view.error || isSolved(view, currentPuzzle())) pause();
}

/** Starts the timer. Undo takes back its moves together with the click that has started it. */
function run() {
  fill(byId("run"), "Pause");
  timer = setInterval(() => advance([]), PACE);
}

/** Plays the guide of a position. @param {Position} start */
function demonstrate(start) {
  go(start);
  byId("run").focus({ preventScroll: true });
  document.querySelector("#omitted:not([hidden]), #picture svg, .columns:has(.program)")
    ?.scrollIntoView({ block: "nearest" });
  run();
}

/** The buttons that replace a run or play many moves. The browser's Back button undoes them. */
const LEAPS = ["run", "reset", "quiet", "outdated", "show", "correct"];

/** The action of each fixed button. @type {Record<string, () => void>} */
const COMMANDS = {
  step: () => make(nextMove(), { isChosen: false }),
  run() {
    run();
    advance(past);
  },
  undo: () => visit(past.pop() ?? { ...position, link: linkOf(played().slice(0, -1)) }, future),
  redo: () => visit(/** @type {Position} */ (future.pop()), past),
  // A reset at the prepared position goes on to the very beginning.
  reset: () => go({ link: linkOf(position.link === linkOf(opening()) ? [] : opening()) }),
  // If the network is quiet already, the highlighted move comes first.
  quiet: () => make(inFlight().length ? "quiet" : `${nextMove()},quiet`),
  outdated: () => make("drop-outdated"),
  copy: () => Promise.resolve().then(() => navigator.clipboard.writeText(location.href)).then(
    () => fill(byId("copy"), "Copied ✓"),
    () => showError("The browser refused to copy. The page's address is the link to this run.")),
  show: () => demonstrate({ link: linkOf(opening()), guide: solution() }),
  explain: () => byId("lesson").focus(),
  correct() {
    // The correct code never sends some of the messages, so some moves are left out.
    const [guide, omitted] = /** @type {string[][]} */ ([[], []]);
    for (const [index, { name, says }] of view.steps.entries()) {
      if (!replay(linkOf([...guide, name], null)).error) guide.push(name);
      else omitted.push(`Step ${index + 1}: ${says}.`);
    }
    const link = linkOf(isPrefix(opening(), played()) ? opening() : [], null);
    demonstrate({ link, guide, omitted });
  },
};

/** @param {Element} control */
function activate(control) {
  const isPause = timer !== 0 && control.id === "run";
  pause();
  if (control.hasAttribute("data-move")) {
    make(control.getAttribute("data-move"));
  } else if (control.hasAttribute("data-step")) {
    const count = Number(control.getAttribute("data-step"));
    if (count < view.steps.length) go(afterStep(count));
  } else if (control.ariaDisabled !== "true" && !isPause) {
    if (LEAPS.includes(control.id)) history.pushState(null, "");
    COMMANDS[control.id]();
  }
}

function openAddress() {
  pause();
  // Some programs that pass on links encode their commas and colons.
  const link = location.hash.slice(1).replace(/%(2C|2F|3A)/gi, decodeURIComponent) || "raft";
  const isNew = !history.state;
  // The browser clears the saved state if the reader opens the current address again.
  if (isNew && link === position?.link) saveAddress();
  [past, future] = [history.state?.past ?? [], []];
  show({ ...history.state?.position, link });
  if (isNew) scrollTo(0, 0);
}

function start() {
  addEventListener("error", ({ error }) => {
    pause();
    showError(error?.message);
  });
  const bytes = Uint8Array.from(atob(byId("module").textContent ?? ""), (it) => it.charCodeAt(0));
  compiled = new WebAssembly.Module(bytes);
  instantiate();
  addEventListener("popstate", openAddress);
  addEventListener("click", (event) => {
    if (!(event.target instanceof Element)) return;
    const control = event.target.closest("button, [data-move]");
    if (control) activate(control);
    // The link of the current algorithm or puzzle would clear the run, unless it opens elsewhere.
    const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey;
    if (event.target.closest("[aria-current=page]") && !opensElsewhere) event.preventDefault();
  });
  addEventListener("keydown", (event) => {
    const id = { n: "step", r: "run", u: "undo", y: "redo" }[event.key.toLowerCase()];
    if (!id || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault(); // The menu would otherwise select the entry with this first letter.
    activate(byId(id));
  });
  byId("variant").addEventListener("change", ({ target }) => {
    location.hash = /** @type {HTMLSelectElement} */ (target).value;
  });
  openAddress();
}

// The page follows the theme that the reader has chosen in the book, if there is one.
const theme = stored("mdbook-theme");
if (theme) document.documentElement.style.colorScheme = /light|rust/.test(theme) ? "light" : "dark";
start();
