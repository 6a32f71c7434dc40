"use strict";
// Loads the page again when the daemon reports an event, and only replaces what has changed, so that the focus, the
// selection and opened details are kept.
addEventListener("DOMContentLoaded", () => {
  const live = document.getElementById("live");
  if (!live) return;
  const show = (text) => { if (live.textContent !== text) live.textContent = text; };

  function update(old, fresh) {
    if (old.nodeType !== fresh.nodeType || old.nodeName !== fresh.nodeName || old.id !== fresh.id) {
      old.replaceWith(fresh);
      return;
    }
    if (old.nodeType !== Node.ELEMENT_NODE) {
      if (old.data !== fresh.data) old.data = fresh.data;
      return;
    }
    for (const { name } of [...old.attributes]) {
      if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
    }
    for (const { name, value } of [...fresh.attributes]) {
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    const [before, after] = [[...old.childNodes], [...fresh.childNodes]];
    before.slice(after.length).forEach((node) => node.remove());
    after.forEach((node, index) => index < before.length ? update(before[index], node) : old.append(node));
  }

  // A reload would cancel a form that was just sent, so its result gets this time to replace the page. The wait has a
  // limit, because that result can also open in another tab, or never arrive.
  const RESULT_TIME = 8000;

  let loading = false;
  let again = false;
  async function load() {
    if (loading) { again = true; return; }
    loading = true;
    do {
      again = false;
      try {
        const response = await fetch(location.href, { cache: "no-store", credentials: "same-origin" });
        if (!response.ok) throw new Error(response.status);
        const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
        // The end of the session or a removal leads to another page, and a new version needs its own style and script.
        const version = (fresh.getElementById("live") ?? live).dataset.version;
        if (response.redirected || version !== live.dataset.version) {
          setTimeout(() => location.reload(), document.getElementById("working") ? RESULT_TIME : 0);
          break;
        }
        showLocalTimes(fresh);
        showTitle(fresh.title);
        update(document.querySelector("link[rel=icon]"), fresh.querySelector("link[rel=icon]"));
        const content = fresh.getElementById("content");
        if (content) update(document.getElementById("content"), content);
        // The message about a running check ends with that check.
        if (!fresh.getElementById("checking")) document.getElementById("checking")?.parentElement.remove();
      } catch {
        // The events below show whether the daemon responds.
      }
    } while (again);
    loading = false;
  }

  // Each connection transfers one event, which identifies the current status. Then the browser reconnects.
  const TIMEOUT = 12000;
  let status = null;
  let timer = null;
  let events = null;

  function showDisconnected() {
    show("Disconnected: Dynflare does not respond, so this page may be out of date. Check that Dynflare is running.");
    document.body.classList.add("disconnected");
    showTitle("Disconnected · Dynflare");
    status = null;
  }

  function listen() {
    events?.close();
    events = new EventSource("events");
    events.onmessage = ({ data }) => {
      clearTimeout(timer);
      timer = null;
      show("Live");
      document.body.classList.remove("disconnected");
      // The first event can already be newer than the page.
      if (status !== data) load();
      status = data;
    };
    events.onerror = () => {
      timer ??= setTimeout(showDisconnected, TIMEOUT);
      // The response was no event. If it was the login, loading the page leads there.
      if (events.readyState === EventSource.CLOSED) load();
    };
  }
  listen();
  setInterval(() => {
    // A browser does not reconnect after an error response, such as from a server with too many connections.
    if (events.readyState === EventSource.CLOSED) listen();
    // Updates the relative times.
    else if (!document.hidden) load();
  }, 15000);
});
