/**
 * Keeps secret addresses out of spans. Only their origin is exported.
 * @module
 */
import { isUrlSecret } from "../../http/secret_url.ts";
import type { SpanProcessor } from "./deps.ts";

const secretSpans = new WeakSet<object>();

/** It acts at a span's end, because Deno sets the attributes of its own spans after their start. */
export const hideSecretUrls: SpanProcessor = {
  onStart(span) {
    if (isUrlSecret()) secretSpans.add(span);
  },
  onEnd(span) {
    const url = secretSpans.has(span) ? URL.parse(String(span.attributes["url.full"])) : null;
    if (url === null) return;
    Object.assign(span.attributes, { "url.full": url.origin, "url.path": "", "url.query": "" });
  },
  forceFlush: () => Promise.resolve(),
  shutdown: () => Promise.resolve(),
};
