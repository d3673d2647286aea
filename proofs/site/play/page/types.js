// The data that the script gets. Only the type checker reads this file.

/**
 * The result of `bisim_play::view`. The Rust types of the same names describe the fields.
 * @typedef {{algorithm: string, bug: ?string, error: ?string, steps: Step[], moves: Move[],
 *   suggestion: ?string, end: ?string, invariants: Invariant[],
 *   scene: Cluster | Ring | Threads}} View
 * @typedef {{name: string, broken_at: ?number, near_miss: ?string}} Invariant
 * @typedef {{name: string, actor: ?number, label: string, says: string}} Move
 * @typedef {{name: string, says: string, actions: string[], rule: string,
 *   difference: ?string}} Step
 *
 * @typedef {{kind: "cluster", noun: string, caption: string, nodes: DrawnNode[],
 *   isolated: number[], messages: Message[]}} Cluster
 * @typedef {{role: string, epoch: string, facts: string[], cells: Cell[]}} DrawnNode
 * @typedef {{head: number, text: string, note: string, tone: number, firm: boolean}} Cell
 * @typedef {{name: string, serial: number, from: number, to: number, kind: string, tag: string,
 *   says: string, outdated: boolean}} Message
 * @typedef {{kind: "ring", positions: number, names: string[], points: [number, string][],
 *   keys: {name: string, at: number, owner: ?number, before: ?number}[]}} Ring
 * @typedef {{kind: "threads", shared: [string, string[]][],
 *   threads: {name: string, positions: string[], at: number, note: string}[]}} Threads
 */

/**
 * The rules and the puzzles, which `bisim_book::playground` writes into the page.
 * @typedef {{file: string, chapter: ?string, rules: Rule[], puzzles: Puzzle[]}} Content
 * @typedef {{title: string, says: string, paper: string, actions: string[], small: Excerpt[],
 *   model: Excerpt[]}} Rule
 * @typedef {{name: string, file: string, line: number, text: string}} Excerpt
 * @typedef {{bug: string, goal: string, invariant: string, hint: string, lesson: string,
 *   incidents: string[], link: string, solution: string[], says: string, rule: string,
 *   code: Excerpt, edited: ?string, cure: ?Excerpt}} Puzzle
 */

/**
 * The possible moves, and the name of the one to highlight.
 * @typedef {{moves: Move[], hint: ?string}} Offer
 *
 * A run to which Undo, Redo and the browser's Back button can return.
 * @typedef {object} Position
 * @property {string} link
 * @property {string[]} [guide] The moves of a solution or an earlier run. Step and Run follow them.
 * @property {string[]} [omitted] The steps of the earlier run that the guide leaves out.
 * @property {boolean} [isOwn] Whether the reader began at the puzzle's start, so a win can count.
 */

/**
 *
 * @typedef {Node | string | false | null | undefined} Child
 * @typedef {Record<string, string | number | boolean | null | undefined>} Attributes
 * @typedef {[number, number]} Point
 */
