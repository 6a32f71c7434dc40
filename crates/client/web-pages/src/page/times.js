"use strict";
// Shows points in time in the browser's zone. The daemon's zone is usually UTC in a container.
function showLocalTimes(root) {
  const pad = (number) => String(number).padStart(2, "0");
  for (const time of root.querySelectorAll(".moment time")) {
    const date = new Date(time.dateTime);
    if (Number.isNaN(date.getTime())) continue;
    const day = `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())}`;
    time.textContent = `${day} ${pad(date.getHours())}:${pad(date.getMinutes())}`;
  }
}
addEventListener("DOMContentLoaded", () => showLocalTimes(document));
