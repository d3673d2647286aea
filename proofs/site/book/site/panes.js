// Scrolls each pane to its first marked line, if that would lie below the pane's edge.
"use strict";

{
  // A pane gets its size when the page loads, and again when a radio button shows it.
  const observer = new ResizeObserver((entries) => {
    for (const { target: pane } of entries) {
      const mark = pane.querySelector(".marked")?.getBoundingClientRect();
      const view = pane.getBoundingClientRect();
      if (mark && mark.bottom > view.bottom - view.height / 8) {
        pane.scrollTop += mark.top - view.top - view.height / 3;
      }
    }
  });
  document.querySelectorAll(".pane").forEach((pane) => observer.observe(pane));
}
