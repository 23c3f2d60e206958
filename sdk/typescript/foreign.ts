/**
 * Foreign: names and cron rules of other schedulers, in the forms that Orrery takes. `orrery import` and
 * `orrery/bullmq` must agree on them.
 * @module
 */
import { createHash } from "node:crypto";

/** Of a name, and of an id behind its prefix. */
const CHARS_MAX = 100;
const HASH_CHARS = 12;

/** Tells texts apart. */
export function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, HASH_CHARS);
}

/** `text` where it can be an id; else what is left of it, with a hash, so that different texts stay different. */
export function idOf(text: string): string {
  const plain = text.replace(/[^\w.:-]+/g, "-").replace(/^[_.:-]+/, "");
  if (plain === text && text !== "" && text.length <= CHARS_MAX) return text;
  return `${plain.slice(0, CHARS_MAX - HASH_CHARS - 1)}-${hashOf(text)}`.replace(/^-/, "");
}

/** The name of a handler or a queue: `send mail` is `send-mail`, and `{mail}` is `mail`. */
export function nameOf(text: string): string {
  return idOf(text.normalize("NFKC").replace(/[{}]|^_+|_+$/g, "").replace(/[ /]+/g, "-"));
}

/** A rule of cron-parser or Fugit. Unlike cron, they take a step over all days as a choice of days. */
export function libraryCron(rule: string): string {
  const fields = rule.trim().split(/\s+/);
  const [day = "*", month, weekday = "*"] = fields.slice(-3);
  if (fields.length < 5 || [day, weekday].some((field) => /^[*?]$/.test(field))) {
    return fields.join(" ");
  }
  return [...fields.slice(0, -3), day.replace("*", "1-31"), month, weekday.replace("*", "0-6")]
    .join(" ");
}
