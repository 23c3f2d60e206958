/**
 * FileField: a file that the node reads.
 * @module
 */
import { ApiError } from "../api.js";
import { el } from "../parts/dom.js";
import { newId } from "./form.js";

/** @import { FieldEvent } from "../parts/dom.js" */

/** As much as the node takes. */
const BYTES_MAX = 4 * 1024 * 1024;

/**
 * Where a file is chosen or dropped. It adds nothing to the body, but shows what is wrong with `content`.
 * @param {string} label
 * @param {{hint: string, chosen: (file: File) => unknown}} options
 */
export function fileField(label, { hint, chosen }) {
  const id = newId();
  /** @param {FieldEvent} event */
  const onchange = ({ target }) => target.files?.[0] && chosen(target.files[0]);
  // So that a file that was mended can be chosen again.
  /** @param {FieldEvent} event */
  const onclick = ({ target }) => target.value = "";
  return el(
    "div",
    { class: "field", "data-path": "content" },
    el("label", { for: id }, label),
    el("input", { type: "file", id, onchange, onclick, "aria-describedby": `${id}-hint` }),
    el("small", { id: `${id}-hint` }, hint),
  );
}

/**
 * Its bytes in base64; throws {@link ApiError}.
 * @param {Blob} file
 */
export async function contentOf(file) {
  if (file.size > BYTES_MAX) {
    const message = "is larger than 4 MiB: split it, or use the command line";
    throw new ApiError(413, { errors: [{ path: "content", message }] });
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
