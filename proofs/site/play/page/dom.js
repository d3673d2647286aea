// Builds elements. Strings always become text, so nothing in a link can become markup.
"use strict";

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Replaces the children of an element. @param {Element} parent @param {Child[]} children */
function fill(parent, ...children) {
  parent.replaceChildren(...children.flatMap((child) => (child ? [child] : [])));
}

/**
 * @template {Element} E
 * @param {E} element @param {Attributes} attributes @param {Child[]} children
 */
function build(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value || value === 0) element.setAttribute(name, String(value));
  }
  fill(element, ...children);
  return element;
}

/** @param {string} tag @param {Attributes} attributes @param {Child[]} children */
const html = (tag, attributes, ...children) =>
  build(document.createElement(tag), attributes, children);

/** @param {string} tag @param {Attributes} attributes @param {Child[]} children */
const svg = (tag, attributes, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** @param {string} text */
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** Returns the class that gives a colour. Tone 0 is grey. @param {number} tone */
const toneOf = (tone) => (tone ? `tone-${tone % 6}` : "");

/** Returns some moves' buttons. @param {Offer} offer @param {(move: Move) => boolean} isOwn */
const buttons = ({ moves, hint }, isOwn) =>
  html("div", { class: "moves" }, ...moves.filter(isOwn).map(({ name, label, says }) => {
    const described = { title: capital(says), "aria-label": `${label}: ${says}` };
    const attributes = { "data-move": name, class: name === hint && "hint", ...described };
    return html("button", attributes, label);
  }));

/**
 * Returns a function that restores the focus after the focused button has been redrawn. The focus
 * stays with the same node, thread or row, or goes to the nearest one that has a button. If none
 * has, it goes to the narrator, where Enter does nothing.
 */
function saveFocus() {
  const old = document.activeElement ?? document.body;
  const selector = old.closest("#steps") ? "#steps li" : "#picture .moves";
  const groups = () => [...document.querySelectorAll(selector)];
  const top = () => byId("picture").getBoundingClientRect().top;
  const [at, oldTop] = [groups().findIndex((group) => group.contains(old)), top()];
  const preventScroll = !old.matches(":focus-visible");
  const kindOf = (/** @type {Element} */ it) => it.textContent.replace("Reconnect", "Isolate");
  return () => {
    if (old.isConnected) return;
    const all = groups();
    const [nearest] = [...all.slice(Math.max(at, 0)), ...all.toReversed()]
      .map((group) => [...group.querySelectorAll("button")]).filter((it) => it.length);
    const button = nearest?.find((it) => kindOf(it) === kindOf(old)) ?? nearest?.[0];
    scrollBy(0, top() - oldTop); // The text above the picture may have changed its height.
    (button ?? byId("narrator")).focus({ preventScroll });
  };
}

/** Returns a rule's Markdown as text with code spans. @param {string} markdown */
const prose = (markdown) =>
  markdown.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").split("`").map((part, index) =>
    index % 2 ? html("code", {}, part) : part.replaceAll("*", ""));

/** Returns one line of Rust. @param {string} text @param {number} number */
function codeLine(text, number) {
  const tokens = /(\/\/.*|\b(?:else|fn|for|if|in|let|loop|match|mut|pub|return|struct|while)\b)/;
  const parts = text.split(tokens).map((part, index) =>
    index % 2 ? html(part.startsWith("//") ? "i" : "b", {}, part) : part);
  return html("div", {}, html("span", {}, String(number)), ...parts);
}

/** Returns two lines, with their difference marked. @param {string} old @param {string} edited */
function editedLines(old, edited) {
  const [a, b] = [old, edited].map((line) => line.split(/\b|(?=\W)/));
  const shorter = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < shorter && a[start] === b[start]) start++;
  while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;
  return [a, b].map((words, isNew) =>
    html("div", { class: isNew ? "added" : "removed" }, html("span", {}, isNew ? "+" : "−"),
      words.slice(0, start).join(""),
      html("mark", {}, words.slice(start, words.length - end).join("")),
      words.slice(words.length - end).join("")));
}

/** Returns an excerpt, with a puzzle's edit. @param {Excerpt} excerpt @param {Puzzle} [puzzle] */
function code({ file, line, text }, puzzle) {
  const lines = text.split("\n").flatMap((text, offset) => {
    if (!puzzle?.edited || puzzle.code.file !== file || puzzle.code.line !== line + offset) {
      return [codeLine(text, line + offset)];
    }
    return editedLines(text, text.slice(0, text.search(/\S/)) + puzzle.edited);
  });
  const block = html("pre", {}, ...lines);
  return html("figure", {}, html("figcaption", {}, `${file}:${line}`), block);
}
