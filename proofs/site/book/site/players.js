// Lets the left and right arrows step through an open counterexample. mdBook would turn the page.
"use strict";

addEventListener("keydown", (event) => {
  const hasModifier = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey;
  const isForInput = event.target instanceof HTMLInputElement;
  if (!["ArrowLeft", "ArrowRight"].includes(event.key) || hasModifier || isForInput) return;

  // The nearest one takes the key. Of those on the screen, that is the one with the focus.
  const distance = (/** @type {Element} */ details) => {
    const { top, bottom } = details.getBoundingClientRect();
    return Math.max(top - innerHeight, -bottom, details.matches(":focus-within") ? 0 : 1);
  };
  const open = [...document.querySelectorAll(".break[open]:has(iframe)")];
  const player = open.sort((a, b) => distance(a) - distance(b))[0]?.querySelector("iframe");
  if (!player) return;
  event.preventDefault();
  event.stopPropagation();
  player.scrollIntoView({ block: "nearest" });
  // On disk, each page has an origin of its own, so only a message reaches the player.
  player.contentWindow?.postMessage(event.key, "*");
}, { capture: true });
