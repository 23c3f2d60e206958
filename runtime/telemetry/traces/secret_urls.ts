/**
 * Keeps the secrets of addresses out of spans. A secret address shows only its origin. Any other loses its password and
 * the values of its query, because no list of names would know every service's word for a key.
 * @module
 */
import type { OtelAttributes } from "../../../deps.ts";
import { isUrlSecret } from "../../http/secret_url.ts";
import { REDACTED } from "../redact.ts";
import type { SpanProcessor } from "./deps.ts";

const secretSpans = new WeakSet<object>();
/** An address in a text, without the punctuation after it. */
const ADDRESS = /\bhttps?:\/\/[^\s"<>]*[^\s"<>().,:;']/gi;

/** It acts at a span's end, because Deno sets the attributes of its own spans after their start. */
export const hideSecretUrls: SpanProcessor = {
  onStart(span) {
    if (isUrlSecret()) secretSpans.add(span);
  },
  onEnd(span) {
    const { attributes, events, status } = span;
    const isSecret = secretSpans.has(span);
    const hide = (text: string) => text.replace(ADDRESS, isSecret ? originOf : withoutSecrets);
    // The errors of `fetch` quote the address.
    if (status.message) status.message = hide(status.message);
    for (const event of events) {
      change(event.attributes, ["exception.message", "exception.stacktrace"], hide);
    }
    change(attributes, ["url.full"], isSecret ? originOf : withoutSecrets);
    if (isSecret) change(attributes, ["url.path", "url.query"], () => "");
    else change(attributes, ["url.query"], withoutValues);
  },
  forceFlush: () => Promise.resolve(),
  shutdown: () => Promise.resolve(),
};

function change(
  attributes: OtelAttributes = {},
  names: readonly string[],
  changed: (text: string) => string,
): void {
  for (const name of names) {
    const value = attributes[name];
    if (typeof value === "string") attributes[name] = changed(value);
  }
}

function originOf(address: string): string {
  return URL.parse(address)?.origin ?? REDACTED;
}

function withoutSecrets(address: string): string {
  return address.replace(/^(\w+:\/\/)[^/?#]*@/, "$1")
    .replace(/(?<=[?#]).+/s, withoutValues);
}

/** A part without a name may be a key itself. */
function withoutValues(query: string): string {
  return query.replace(/([^&=]+=(?=[^&=]))?[^&]+/g, `$1${REDACTED}`);
}
