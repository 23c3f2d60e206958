/**
 * Redactor: removes secrets from texts, also from texts that come in pieces.
 *
 * Intuition: the receiver of a secret may send it back, in an error or in a copy of the request. It is found unchanged,
 * and as written in JSON, URLs and base64. For a secret of several lines each line is removed, because programs print
 * them one by one.
 *
 * Invariants: secret.RD1. No form of an added secret is in the resulting text, wherever the pieces were cut.
 * secret.RD2. Only a possible beginning of a secret is held back from a text.
 * @module
 */
import { firstChars } from "../cut.ts";

/** Replaces a secret. */
const MARK = "[secret]";
/** Shorter lines carry no information, and may occur in any text. */
const LINE_CHARS_MIN = 8;

export class Redactor {
  readonly #secrets = new Set<string>();
  /** Made when a text is first cleaned, which most deliveries never need. */
  #made: { readonly forms: readonly string[]; readonly pattern: RegExp | undefined } | undefined;

  /** Removes `secret` from now on. */
  add(secret: string): void {
    if (secret === "" || this.#secrets.has(secret)) return;
    this.#secrets.add(secret);
    this.#made = undefined;
  }

  get #forms(): readonly string[] {
    return this.#make().forms;
  }

  get #pattern(): RegExp | undefined {
    return this.#make().pattern;
  }

  #make() {
    if (this.#made !== undefined) return this.#made;
    // The longest first, so that no part of a form is taken for the whole.
    const forms = [...new Set([...this.#secrets].flatMap(formsOf))]
      .sort((one, other) => other.length - one.length);
    const source = forms.map(RegExp.escape).join("|");
    return this.#made = { forms, pattern: forms.length > 0 ? new RegExp(source, "g") : undefined };
  }

  /** Characters of the longest form; 0: there is none. */
  get longest(): number {
    return this.#forms[0]?.length ?? 0;
  }

  /** `text` without any secret (secret.RD1). */
  clean(text: string): string {
    return this.#pattern === undefined ? text : text.replace(this.#pattern, MARK);
  }

  /**
   * The beginning of a text that was cut, without a possible part of a secret at its end. The omitted length does not
   * depend on whether there is one, because that would help to guess it.
   */
  cleanCut(text: string): string {
    if (this.#pattern === undefined) return text;
    const end = text.length - this.longest;
    let cleaned = "";
    let at = 0;
    for (const { index, 0: { length } } of text.matchAll(this.#pattern)) {
      if (index >= end) break;
      cleaned += text.slice(at, index) + MARK;
      at = index + length;
    }
    return cleaned + firstChars(text.slice(at), end - at);
  }

  /** Cleans one text that comes in pieces. */
  pieces(): { readonly add: (piece: string) => string; readonly end: () => string } {
    let held = "";
    return {
      add: (piece) => {
        const { cleaned, rest } = this.#begin(held + piece);
        held = rest;
        return cleaned;
      },
      end: () => this.clean(held),
    };
  }

  /** Cleans `text` up to a possible beginning of a form that continues in the next piece (secret.RD2). */
  #begin(text: string): { readonly cleaned: string; readonly rest: string } {
    if (this.#pattern === undefined) return { cleaned: text, rest: "" };
    let cleaned = "";
    let at = 0;
    let open = this.#openFrom(text, 0);
    for (const { index, 0: { length } } of text.matchAll(this.#pattern)) {
      if (index >= open) break;
      cleaned += text.slice(at, index) + MARK;
      at = index + length;
      if (at > open) open = this.#openFrom(text, at);
    }
    return { cleaned: cleaned + text.slice(at, open), rest: text.slice(open) };
  }

  /** The first index from `from` on at which the rest of `text` is the beginning of a form; its length if there is none. */
  #openFrom(text: string, from: number): number {
    for (let at = Math.max(from, text.length - this.longest + 1); at < text.length; at++) {
      const end = text.slice(at);
      if (this.#forms.some((form) => form.length > end.length && form.startsWith(end))) return at;
    }
    return text.length;
  }
}

function formsOf(secret: string): readonly string[] {
  const lines = secret.split(/\r?\n/).filter((line) => line.length >= LINE_CHARS_MIN);
  return [secret, ...lines].map((text) => text.toWellFormed()).flatMap((text) => [
    text,
    JSON.stringify(text).slice(1, -1),
    encodeURIComponent(text),
    ...base64FormsOf(text),
  ]);
}

/** Within a longer text, a secret has one of three alignments, and shares its outer digits with its neighbours. */
function base64FormsOf(text: string): readonly string[] {
  const bytes = Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte))
    .join("");
  const inner = [0, 1, 2].map((before) =>
    btoa(" ".repeat(before) + bytes).slice(
      Math.ceil(before * 4 / 3),
      Math.floor((before + bytes.length) * 4 / 3),
    )
  );
  return [
    btoa(bytes).replaceAll("=", ""),
    ...inner.filter((form) => form.length >= LINE_CHARS_MIN),
  ];
}
