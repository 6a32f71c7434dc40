"use strict";
// Lets the arrow keys move through the parts of the timeline. Without this, only the Tab key does.
addEventListener("keydown", (event) => {
  const part = event.target.closest?.(".bars > li");
  if (!part || event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.key === "Escape") part.blur();

  const next = {
    ArrowLeft: part.previousElementSibling,
    ArrowRight: part.nextElementSibling,
    Home: part.parentElement.firstElementChild,
    End: part.parentElement.lastElementChild,
  }[event.key];
  if (!next) return;
  event.preventDefault();
  next.focus();
});
