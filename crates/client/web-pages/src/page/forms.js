"use strict";
// Shows that a form was sent, until its result replaces the page.
(() => {
  const working = document.createElement("p");
  working.id = "working";
  working.setAttribute("role", "status");
  working.textContent = "Working…";

  addEventListener("submit", () => document.querySelector("main").append(working));
  // After going back, the browser can show the page as it was left.
  addEventListener("pageshow", () => working.remove());
})();
