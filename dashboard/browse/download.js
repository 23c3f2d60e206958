/**
 * Download: what a page shows, as a file of JSON.
 * @module
 */
import { button, el } from "../parts/dom.js";

/**
 * Not offered if values are hidden: the file would look like an export, but have no payloads.
 * @param {string} name of the file, without its ending
 * @param {unknown} value
 */
export function downloadButton(name, value) {
  const save = () => {
    const file = new Blob([JSON.stringify(value, null, 2)], { type: "application/json" });
    const href = URL.createObjectURL(file);
    el("a", { href, download: `${name}.json` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return button("Download", save, { title: "Download this page's data as JSON", needs: "values" });
}
