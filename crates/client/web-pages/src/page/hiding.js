"use strict";
// The switch that hides the IP addresses, and the domains, because anyone can look up the address of a hostname. It
// searches the whole document after each change, so no text has to mark them. A mask does not reveal the length of
// what it hides, and forms still send the real values.
const showTitle = (() => {
  const KEY = "dynflare-hide-addresses";
  const ATTRIBUTES = ["title", "aria-label", "alt", "placeholder", "href"];
  const IPV4_MASK = "•••.•••.•••.•••";
  const IPV6_MASK = "••••:••••::••••";
  const FORMS = [
    // A time of day has fewer colons, and never two in a row.
    { pattern: /(?:\b[\da-f]{1,4})?(?:::?[\da-f]{1,4}\b|::)+/gi, check: /\w::|::\w|(:\w+){3}/, mask: IPV6_MASK },
    // A message can cut an address off.
    { pattern: /\d{1,3}(?:\.\d{1,3}){3}|\d{1,3}\.\d{1,3}\.[\d.]{0,4}…/g, mask: IPV4_MASK },
    // Internet providers put the address into a hostname, and reverse DNS has its own names for IPv6.
    { pattern: /\b\d{1,3}(?:-\d{1,3}){3}\b/g, mask: IPV4_MASK },
    { pattern: /\b(?:[\da-f]\.){8,}[\da-f]\b/gi, mask: IPV6_MASK },
  ];

  const DOMAIN_MASK = "••••••.•••";
  const WORD = /[\p{L}\p{M}\p{N}_-]+(?:\.[\p{L}\p{M}\p{N}_-]+)*/gu;
  // These look like domains: files, and Cloudflare's permission Zone.DNS.
  const OTHER_ENDING = /\.(?:conf|env|json|jsonl|lock|pem|service|sock|toml|txt|yaml|yml|DNS)$/;

  // The labels before one of the user's own zones stay visible, so that the rows can be told apart. Any other name is
  // hidden completely: at a provider such as Duck DNS, it is the first label that identifies the user.
  let ownDomains = new Set();
  function domainStart(name) {
    const labels = name.toLowerCase().split(".");
    const first = labels.findIndex((_, index) => ownDomains.has(labels.slice(index).join(".")));
    return first > 0 ? labels.slice(0, first).join(".").length + 1 : 0;
  }

  const root = document.documentElement;
  const isOn = () => root.classList.contains("hiding");

  // Masks a text that consists of several pieces. A mask goes into the piece in which its address begins.
  function maskPieces(pieces) {
    const text = pieces.join("");
    const characters = text.split("");
    for (const { pattern, check, mask } of FORMS) {
      for (const { 0: found, index } of text.matchAll(pattern)) {
        if (check && !check.test(found)) continue;
        // A single colon at the start belongs to the word before.
        const start = /^:[^:]/.test(found) ? index + 1 : index;
        characters.fill("", start, index + found.length)[start] = mask;
      }
    }
    for (const { 0: word, index } of text.matchAll(WORD)) {
      // A domain can be a part of a longer word, as in example.com-token or example.com-le-ssl.conf.
      const name = word.replace(OTHER_ENDING, "");
      if (!/\.\p{L}/u.test(name)) continue;
      const start = index + domainStart(name);
      characters.fill("", start, index + name.length)[start] = DOMAIN_MASK;
    }
    let end = 0;
    return pieces.map(({ length }) => characters.slice(end, end += length).join(""));
  }
  const masked = (text) => isOn() ? maskPieces([text])[0] : text;

  // The real text of each masked text node and attribute, as long as nothing else has changed that node.
  const originals = new WeakMap();
  function realText(node) {
    const original = originals.get(node);
    return original?.shown === node.nodeValue ? original.text : node.nodeValue;
  }

  function applyTo(nodes) {
    const texts = nodes.map(realText);
    (isOn() ? maskPieces(texts) : texts).forEach((shown, index) => {
      const node = nodes[index];
      if (shown !== texts[index]) originals.set(node, { shown, text: texts[index] });
      if (shown !== node.nodeValue) node.nodeValue = shown;
    });
  }

  const markField = (field) => field.toggleAttribute("data-has-address", masked(field.value) !== field.value);

  function applyToElement(element) {
    for (const name of ATTRIBUTES) {
      if (element.hasAttribute(name)) applyTo([element.getAttributeNode(name)]);
    }
    if (element.matches("input[type=text], textarea")) return markField(element);

    // A long address is split into several text nodes, so that it can wrap.
    let run = [];
    for (const child of element.childNodes) {
      if (child.nodeType === Node.TEXT_NODE) run.push(child);
      else if (child.nodeName !== "WBR") { applyTo(run); run = []; }
    }
    applyTo(run);
  }

  // An observer runs before the browser draws the change.
  const observer = new MutationObserver(apply);
  let title = document.title;
  function apply() {
    observer.disconnect();
    ownDomains = new Set(document.getElementById("content")?.dataset.domains?.split(" "));
    document.title = masked(title);
    document.body.querySelectorAll("*").forEach(applyToElement);
    document.getElementById("hide-addresses").setAttribute("aria-checked", isOn());
    if (isOn()) observer.observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true });
  }

  // A browser can forbid its storage. The switch then only lasts for this page.
  function readChoice() {
    try { root.classList.toggle("hiding", localStorage.getItem(KEY) !== null); } catch { /* See above. */ }
  }
  function toggle() {
    root.classList.toggle("hiding");
    apply();
    try { if (isOn()) localStorage.setItem(KEY, "true"); else localStorage.removeItem(KEY); } catch { /* See above. */ }
  }

  function followMaskedLink(event) {
    const link = event.target.closest("a[href]");
    const address = link && realText(link.getAttributeNode("href"));
    if (!link || address === link.getAttribute("href") || event.button > 1) return;
    event.preventDefault();
    const isNewTab = event.button === 1 || event.ctrlKey || event.metaKey;
    open(address, isNewTab ? "_blank" : link.target || "_self", "noreferrer");
  }

  root.classList.add("scripted", "loading");
  readChoice();
  document.title = masked(title);

  addEventListener("DOMContentLoaded", () => {
    if (isOn()) apply();
    root.classList.remove("loading");

    document.getElementById("hide-addresses").addEventListener("click", toggle);
    addEventListener("input", () => { if (isOn()) apply(); });
    for (const type of ["click", "auxclick"]) addEventListener(type, followMaskedLink);
    // The switch can have changed in another tab, or before the user went back to this page.
    for (const type of ["storage", "pageshow"]) addEventListener(type, () => { readChoice(); apply(); });
  });

  // The tab shows a new title at once, so it must never get an address.
  return (text) => { title = text; document.title = masked(text); };
})();
