/**
 * Text: decodes the body of an answer, whatever its compression and encoding.
 *
 * Intuition: servers compress without being asked, and use old encodings. The encoding is the declared one, with a byte
 * order mark above all else, and otherwise UTF-8.
 *
 * Invariants: builtin.HT1. At most `bytesMax` are decompressed. builtin.HT2. A body that can't be decompressed is used
 * as it is.
 * Source: RFC 9110 §8.4.1 (content codings); WHATWG Encoding §4.2, §6.1 (labels, marks).
 * @module
 */
import { builtinModule } from "../../runtime/builtin_module_driver.ts";
import type { Answer } from "../../runtime/http/http_request.ts";
import { legacyHookDecode, normalizeEncoding } from "./deps.ts";

/** An answer with its body as text. */
export interface TextAnswer extends Omit<Answer, "body"> {
  readonly text: string;
}

const PACKED = /^(gzip|x-gzip|deflate|br)$/;

/** Decodes the body of `answer`. Never rejects. */
export async function readText(
  { body, headers, status, truncated }: Answer,
  { bytesMax }: { readonly bytesMax: number },
): Promise<TextAnswer> {
  let whole = { bytes: body, truncated };
  const codings = (headers["content-encoding"] ?? "").toLowerCase().split(",").map((one) =>
    one.trim()
  );
  for (const coding of codings.reverse().filter((one) => PACKED.test(one))) {
    const { bytes, truncated } = await unpack(whole.bytes, coding, bytesMax);
    whole = { bytes, truncated: truncated || whole.truncated };
  }
  const [, charset = ""] = /charset\s*=\s*"?([^\s";]+)/i.exec(headers["content-type"] ?? "") ?? [];
  const decoded = legacyHookDecode(whole.bytes, normalizeEncoding(charset) ?? "utf-8");
  // In every encoding, the bytes of a character without its end are read as one U+FFFD.
  const text = whole.truncated && decoded.endsWith("\ufffd") ? decoded.slice(0, -1) : decoded;
  return { status, headers, text, truncated: whole.truncated };
}

async function unpack(
  packed: Uint8Array,
  coding: string,
  bytesMax: number,
): Promise<{ readonly bytes: Uint8Array; readonly truncated: boolean }> {
  const { constants, createBrotliDecompress, createGunzip, createInflate } = builtinModule(
    "node:zlib",
  );
  // The end may be missing: the received part is decompressed nevertheless.
  const part = { finishFlush: constants.Z_SYNC_FLUSH };
  const stream = coding === "br"
    ? createBrotliDecompress({ finishFlush: constants.BROTLI_OPERATION_FLUSH })
    : coding === "deflate"
    ? createInflate(part)
    : createGunzip(part);
  const { Buffer } = builtinModule("node:buffer");
  const chunks: Uint8Array[] = [];
  let room = bytesMax;
  try {
    stream.end(packed);
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      chunks.push(chunk.subarray(0, room));
      room -= chunk.length;
      if (room < 0) break; // (builtin.HT1)
    }
  } catch {
    if (chunks.length === 0) return { bytes: packed, truncated: false }; // (builtin.HT2)
    return { bytes: Buffer.concat(chunks), truncated: true };
  }
  return { bytes: Buffer.concat(chunks), truncated: room < 0 };
}
