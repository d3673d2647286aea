// Connects the page to the WebAssembly module, which runs the algorithms and their models.
// The address after `#` holds every step of a run.
"use strict";

/** The pause between two automatic moves, in milliseconds. */
const PACE = 800;

/** @type {Record<string, Content>} */
const CONTENT = JSON.parse(byId("content").textContent ?? "");

/** @type {WebAssembly.Module} */
let compiled;
/** @type {{memory: WebAssembly.Memory, play_buffer: (length: number) => number,
 *   play_length: () => number, play_view: () => void}} */
let wasm;
/** The run on the screen. @type {View} */
let view;
/** The moves of a solution or of an earlier run. Step and Run follow them. @type {string[]} */
let guide = [];
/** The timer of Run, or 0 while the reader moves. */
let timer = 0;
/** The isolated nodes. The address has only the drops that they cause. @type {number[]} */
let isolated = [];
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
const isGuided = () => guide.length > 0 && played().every((name, index) => name === guide[index]);
const nextMove = () => (isGuided() && guide[view.steps.length]) || view.suggestion;

/** @param {string[]} moves @param {?string} bug */
const linkOf = (moves, bug = view.bug) =>
  `${view.algorithm}${bug ? `:${bug}` : ""}${moves.length ? `/${moves}` : ""}`;

/** Returns the ordinary steps of a link, without its shortcuts. @param {string} link */
const stepsOf = (link) => replay(link).steps.map(({ name }) => name);
/** Returns the steps to the current puzzle's prepared position. */
const opening = () => stepsOf(currentPuzzle()?.link ?? view.algorithm);
const solution = () => [...opening(), ...currentPuzzle()?.solution ?? []];
/** @param {string[]} moves */
const beginsWith = (moves) => moves.every((name, index) => name === view.steps[index]?.name);

/** @param {?string} message */
function showError(message) {
  byId("error").hidden = !message;
  fill(byId("error"), message);
}

/** Shows a run. @param {string} link @param {?string} lastMove The move to animate. */
function show(link, lastMove = null) {
  const [before, focused] = [view, document.activeElement];
  view = replay(link);
  if (view.bug && !currentPuzzle()) {
    const error = `The seeded bug “${view.bug}” is no puzzle here. This is the code without it.`;
    view = { ...replay(view.algorithm), error };
  }
  document.querySelector("main")?.removeAttribute("hidden");
  const [content, puzzle] = [CONTENT[view.algorithm], currentPuzzle()];
  const isWon = isSolved(view, puzzle);
  const isShown = isWon && String(guide) === String(solution()) && beginsWith(guide);
  if (puzzle && isWon && !isShown) rememberSolved(puzzle);
  const isNew = before?.algorithm !== view.algorithm || before.bug !== view.bug;
  if (isNew) drawVariant(view, content, puzzle);
  if (isNew || isWon !== isSolved(before, puzzle)) drawPuzzles(view, content, puzzle);

  // In a puzzle, the moves of a run without faults would mislead.
  const hint = (!puzzle || isGuided()) && !isWon ? nextMove() : null;
  const [{ scene, moves }, legend] = [view, TEXTS[view.algorithm][1]];
  const offer = { moves, hint, isolated };
  fill(byId("picture"), ...(
    scene.kind === "cluster" ? drawCluster(scene, offer, lastMove, legend)
    : scene.kind === "ring" ? drawRing(scene, offer, legend)
    : drawThreads(scene, offer, legend)));
  drawText(lastMove ? before.steps.length : view.steps.length, hint);
  enableButtons();
  showError(view.error);
  if (lastMove && isWon && !isSolved(before, puzzle)) {
    byId("puzzle").scrollIntoView({ block: "nearest" });
    byId("lesson").focus({ preventScroll: true });
  } else if (focused && !focused.isConnected) {
    restoreFocus(focused);
  }
}

/** @param {number} old The number of steps before the last click. @param {?string} hint */
function drawText(old, hint) {
  const [puzzle, hinted] = [currentPuzzle(), view.moves.find(({ name }) => name === hint)];
  const isAtStart = String(played()) === String(opening());
  // A click is described by its last step, apart from the drops that an isolation has added.
  const made = view.steps.slice(old).findLast(({ name }) => !name.startsWith("drop-"));
  const last = made ?? (isAtStart ? undefined : view.steps.at(-1));
  const invitation = hinted ? `Click the highlighted button: ${hinted.says}.`
    : view.steps.length ? `We have played the first ${view.steps.length} steps for you.`
    : "Choose any button.";
  drawNarrator(view, last, invitation, puzzle);
  drawChecks(view, last);
  drawRule(view, last, CONTENT[view.algorithm], puzzle);
}

const inFlight = () => (view.scene.kind === "cluster" ? view.scene.messages : []);

function enableButtons() {
  const canUse = {
    step: nextMove(),
    run: nextMove(),
    undo: past.length || view.steps.length,
    redo: future.length,
    reset: view.steps.length || isolated.length || opening().length,
    quiet: inFlight().length || (!view.bug && view.suggestion),
    outdated: inFlight().some(({ outdated }) => outdated),
  };
  for (const [id, isUsable] of Object.entries(canUse)) byId(id).ariaDisabled = String(!isUsable);
  byId("shortcuts").hidden = view.scene.kind !== "cluster";
  fill(byId("copy"), "Copy link");
}

/** Keeps the keyboard's place after the focused button was redrawn. @param {Element} old */
function restoreFocus(old) {
  const key = ["data-step", "data-isolate"].find((it) => old.hasAttribute(it)) ?? "data-move";
  const same = `button[${key}="${CSS.escape(old.getAttribute(key) ?? "")}"]`;
  const choices = ["button.hint", same, ".flight button", "#picture button", "#step"];
  const found = (key === "data-move" ? choices : [same]).map((it) => document.querySelector(it));
  /** @type {?HTMLElement} */ (found.find(Boolean))?.focus({ preventScroll: true });
}

/**
 * Shows a position and puts it in the address. The position before it is added to `left`.
 * @param {Position} position @param {Position[]} left @param {?string} [lastMove]
 */
function visit(position, left, lastMove) {
  left.push({ link: linkOf(played()), isolated });
  isolated = position.isolated;
  show(position.link, lastMove);
  history.replaceState(null, "", `#${linkOf(played())}`);
}

/** Shows a run, so that Undo can take it back. @param {string} link */
function go(link) {
  future = [];
  visit({ link, isolated: [] }, past);
}

/**
 * Makes a move or takes a shortcut. With an empty name, it only changes the isolated nodes.
 * @param {?string} move @param {number[]} nodes The nodes to isolate from now on.
 */
function make(move, nodes = isolated) {
  if (move === null) return;
  future = [];
  const link = linkOf([...played(), ...nodes.map((id) => `isolate-${id}`), move]);
  visit({ link, isolated: nodes }, past, move);
}

function pause() {
  clearInterval(timer);
  timer = 0;
  fill(byId("run"), "Run");
}

function run() {
  fill(byId("run"), "Pause");
  timer = setInterval(() => {
    make(nextMove());
    const hasEnded = isGuided() && view.steps.length === guide.length;
    if (hasEnded || !nextMove() || view.error || isSolved(view, currentPuzzle())) pause();
  }, PACE);
}

/** Plays some moves. @param {string[]} moves @param {string} link The run of the first ones. */
function demonstrate(moves, link) {
  guide = moves;
  go(link);
  document.querySelector("#picture svg, #picture .program")?.scrollIntoView({ block: "nearest" });
  run();
}

/** The action of each fixed button. @type {Record<string, (wasRunning: boolean) => void>} */
const COMMANDS = {
  step: () => make(nextMove()),
  run: (wasRunning) => wasRunning || run(),
  undo: () => visit(past.pop() ?? { link: linkOf(played().slice(0, -1)), isolated: [] }, future),
  redo: () => visit(/** @type {Position} */ (future.pop()), past),
  reset() {
    guide = [];
    history.pushState(null, ""); // The browser's Back button then returns to the run.
    // A reset at the prepared position goes on to the very beginning.
    go(linkOf(String(played()) === String(opening()) ? [] : opening()));
  },
  // If the network is quiet already, the next move of a run without faults comes first.
  quiet: () => make(inFlight().length ? "quiet" : `${view.suggestion},quiet`),
  outdated: () => make("drop-outdated"),
  copy: () => Promise.resolve().then(() => navigator.clipboard.writeText(location.href)).then(
    () => fill(byId("copy"), "Copied ✓"),
    () => showError("The browser refused to copy. The page's address is the link to this run.")),
  show: () => demonstrate(solution(), linkOf(opening())),
  correct() {
    // The correct code never sends some of the messages, so some moves are left out.
    const moves = /** @type {string[]} */ ([]);
    for (const move of played()) {
      if (!replay(linkOf([...moves, move], null)).error) moves.push(move);
    }
    demonstrate(moves, linkOf(beginsWith(opening()) ? opening() : [], null));
  },
};

/** @param {Element} control */
function activate(control) {
  const wasRunning = timer !== 0;
  pause();
  if (control.hasAttribute("data-move")) {
    make(control.getAttribute("data-move"));
  } else if (control.hasAttribute("data-step")) {
    if (!isGuided()) guide = played();
    go(linkOf(played().slice(0, Number(control.getAttribute("data-step")))));
  } else if (control.hasAttribute("data-isolate")) {
    const id = Number(control.getAttribute("data-isolate"));
    make("", isolated.includes(id) ? isolated.filter((it) => it !== id) : [...isolated, id]);
  } else if (control.ariaDisabled !== "true") {
    COMMANDS[control.id](wasRunning);
  }
}

function openAddress() {
  pause();
  [guide, isolated, past, future] = [[], [], [], []];
  // Some programs that pass on links encode their commas and colons.
  show(location.hash.slice(1).replace(/%(2C|2F|3A)/gi, decodeURIComponent) || "raft");
  scrollTo(0, 0);
}

function start() {
  addEventListener("error", ({ error }) => {
    pause();
    showError(error?.message);
  });
  const bytes = Uint8Array.from(atob(byId("module").textContent ?? ""), (it) => it.charCodeAt(0));
  compiled = new WebAssembly.Module(bytes);
  instantiate();
  addEventListener("hashchange", openAddress);
  addEventListener("click", ({ target }) => {
    const control = target instanceof Element && target.closest("button, [data-move]");
    if (control) activate(control);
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
