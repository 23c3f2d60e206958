/**
 * NameField: the name of something new. For a name that can't be one, such as "Nightly report", it offers one that can.
 * @module
 */
import { button, el, show } from "../parts/dom.js";
import { textField } from "./fields.js";

/** @import { FieldEvent } from "../parts/dom.js" */

/**
 * @param {"name" | "id"} path
 * @param {import("./fields.js").Options} [options]
 */
export function nameField(path, options = {}) {
  const offer = el("small", { class: "caution", role: "status" });
  /** @param {FieldEvent} event */
  const oninput = ({ target }) => {
    const name = suggestedName(target.value.trim());
    const take = () => {
      target.value = name;
      target.dispatchEvent(new Event("input", { bubbles: true }));
      target.focus();
    };
    show(
      offer,
      name !== "" &&
        ["A name can't contain spaces or special characters. ", button(`Use ${name}`, take)],
    );
  };
  const node = textField("Name", path, { ...options, oninput });
  node.append(offer);
  return node;
}

/**
 * Empty if `text` needs none, or nothing is left of it.
 * @param {string} text
 */
function suggestedName(text) {
  if (/^[\w.:~+=-]*$/.test(text)) return "";
  return text.normalize("NFKD").replace(/[\p{M}'’]/gu, "").toLowerCase().replaceAll("ß", "ss")
    .replace(/[^\w.]+/g, "-").replace(/^[_.-]+|[.-]+$/g, "");
}
