/**
 * Unpack: decompresses the body of a RabbitMQ message as its `contentEncoding` says.
 *
 * Intuition: publishers also write character sets there, alone or after the compression (Spring: `gzip:UTF-8`), and some
 * name a compression that they have not used.
 * @module
 */
import { isUtf8 } from "node:buffer";
import { gunzipSync, inflateSync } from "node:zlib";
import type { Incoming } from "./port.ts";

type Unpack = (body: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;

/** Not Brotli and zstd: of a damaged body, Deno returns the beginning without an error. */
const CODINGS: ReadonlyMap<string, Unpack> = new Map<string, Unpack>([
  ["gzip", gunzipSync],
  ["x-gzip", gunzipSync],
  ["deflate", inflateSync],
]);

/** The body without its compression. Throws if it is damaged, or as soon as it has more than `bytesMax`. */
export function unpacked({ body, origin }: Incoming, bytesMax: number): Uint8Array | null {
  const [coding = ""] = `${origin["contentEncoding"] ?? ""}`.trim().toLowerCase().split(/[\s,:;]/);
  const unpack = CODINGS.get(coding);
  if (body === null || unpack === undefined) return body;
  try {
    return unpack(body, { maxOutputLength: bytesMax });
  } catch (error) {
    if ((error as { code?: unknown }).code === "ERR_BUFFER_TOO_LARGE") {
      throw new Error(`its body has more than ${bytesMax} bytes when it is unpacked`);
    }
    if (isUtf8(body)) return body;
    throw new Error(`its body is not valid ${coding} data`);
  }
}
