/**
 * The WHATWG Encoding Standard's reading of a byte order mark, which `TextDecoder` lacks.
 * @module
 */
export { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
