/**
 * Blocks: gives each block of code a button that copies it, and draws the diagrams.
 * @module
 */
import { element, loadScript } from "./document.js";

const ANSWER_SHOWN_MS = 2_000;
/** Labels wrap, so that a wide diagram stays readable in the column of the text. */
const DIAGRAMS = { startOnLoad: false, sequence: { wrap: true, width: 170, actorMargin: 30 } };

export function addCopyButtons() {
  for (const block of document.querySelectorAll("pre")) {
    const button = element("button", { ariaLive: "polite" }, "Copy");
    const frame = element("div", { className: "code" });
    block.tabIndex = 0;
    block.replaceWith(frame);
    frame.append(block, button);
    button.onclick = async () => {
      button.textContent = await copy(block);
      setTimeout(() => button.textContent = "Copy", ANSWER_SHOWN_MS);
    };
  }
}

/**
 * Returns what to tell the reader.
 * @param {HTMLElement} block
 */
async function copy(block) {
  try {
    // With its line break, a shell would run the last command as soon as it is pasted.
    await navigator.clipboard.writeText((block.textContent ?? "").trimEnd());
    return "Copied";
  } catch {
    // A site that is served without HTTPS has no clipboard.
    getSelection()?.selectAllChildren(block);
    return "Selected: copy it with your keyboard";
  }
}

/** A diagram's source stays until it is drawn. */
export function drawDiagrams() {
  const sources = [...document.querySelectorAll(".code:has(.language-mermaid)")];
  if (sources.length === 0) return;
  const loaded = loadScript("mermaid.js");
  sources.forEach(async (source, at) => {
    const diagram = element("div", { className: "diagram", tabIndex: 0, ariaBusy: "true" });
    source.before(diagram);
    try {
      await loaded;
      const mermaid = Reflect.get(globalThis, "mermaid");
      const isDark = matchMedia("(prefers-color-scheme: dark)").matches;
      mermaid.initialize({ ...DIAGRAMS, theme: isDark ? "dark" : "neutral" });
      const text = source.querySelector("code")?.textContent;
      diagram.innerHTML = (await mermaid.render(`diagram-${at}`, text)).svg;
      source.remove();
    } finally {
      diagram.ariaBusy = null;
    }
  });
}
