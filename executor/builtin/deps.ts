/**
 * The WHATWG Encoding Standard's `decode`, with all its encodings.
 * @module
 */
export { legacyHookDecode, normalizeEncoding } from "@exodus/bytes/encoding.js";
