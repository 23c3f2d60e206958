/**
 * Units: reads the UTF-16 units of a text, in loops that every job passes.
 * @module
 */
const { charCodeAt } = String.prototype;

/** As `text.charCodeAt(at)`, which V8 looks up at every call once it has seen texts in several of its representations. */
export function unitAt(text: string, at: number): number {
  return charCodeAt.call(text, at);
}
