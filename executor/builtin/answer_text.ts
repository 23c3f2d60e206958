/**
 * Text: decodes the body of an answer, whatever its compression and encoding.
 *
 * Intuition: servers compress without being asked, and use old encodings. The encoding is the declared one, with a byte
 * order mark above all else; undeclared text that is no UTF-8 is taken as Windows-1252.
 *
 * Invariants: builtin.HT1. At most `bytesMax` are decompressed. builtin.HT2. A body that can't be decompressed is used
 * as it is.
 * Source: RFC 9110 §8.4.1 (content codings); WHATWG Encoding §4.2, §6.1 (labels, marks); XML 1.0 §4.3.3.
 * @module
 */
import { builtinModule } from "../../runtime/builtin_module_driver.ts";
import { type Answer, joined } from "../../runtime/http/http_request.ts";

/** An answer with its body as text. */
export interface TextAnswer extends Omit<Answer, "body"> {
  readonly text: string;
}

const PACKED = /^(gzip|x-gzip|deflate|br)$/;
const PROLOG_BYTES = 200;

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
  const text = decode(whole.bytes, headers["content-type"] ?? "");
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
    return { bytes: joined(chunks), truncated: true };
  }
  return { bytes: joined(chunks), truncated: room < 0 };
}

function decode(bytes: Uint8Array, type: string): string {
  const said = markedAs(bytes) ?? /charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1] ?? prolog(bytes);
  if (said !== undefined && isKnown(said)) return new TextDecoder(said).decode(bytes);
  try {
    // A character that was cut at the end is no error.
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
  } catch {
    return new TextDecoder(/^text\//i.test(type) ? "windows-1252" : "utf-8").decode(bytes);
  }
}

function markedAs([first, second, third]: Uint8Array): string | undefined {
  if (first === 0xef && second === 0xbb && third === 0xbf) return "utf-8";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  return first === 0xff && second === 0xfe ? "utf-16le" : undefined;
}

/** The encoding that an XML declaration names. */
function prolog(bytes: Uint8Array): string | undefined {
  const begin = new TextDecoder("latin1").decode(bytes.subarray(0, PROLOG_BYTES));
  return /^<\?xml[^>]*\sencoding\s*=\s*["']([\w.-]+)["']/.exec(begin)?.[1];
}

function isKnown(label: string): boolean {
  try {
    return new TextDecoder(label) !== null;
  } catch {
    return false;
  }
}
