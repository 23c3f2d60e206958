/**
 * KeyReader: the text of a key set, from a file or by HTTPS.
 *
 * Bounds: `JWKS_BYTES_MAX` and `JWKS_FETCH_MS`; redirects are not followed, so that the configured host is the
 * one that is believed.
 * @module
 */
import { certificateAdvice } from "../../../runtime/certificate_advice.ts";
import { TextError, TextReader } from "../../../runtime/files/text.ts";
import { readTextFile } from "../../../runtime/files/text_file_driver.ts";
import { JWKS_BYTES_MAX, JWKS_FETCH_MS } from "../../limits.ts";

/**
 * How `from` is read: a URL by HTTP, anything else as a file. When it cannot be, the promise rejects with a message
 * that names neither hosts nor paths; its `cause` does.
 */
export function keyReader(from: string): () => Promise<string> {
  const read = /^https?:\/\//.test(from) ? () => fetchText(from) : () => readText(from);
  return () =>
    read().catch((cause) => {
      throw cause instanceof Unreadable ? cause : new Error(reasonOf(cause), { cause });
    });
}

/** Says by itself what is wrong. */
class Unreadable extends Error {}

const TOO_LARGE = `it is larger than ${JWKS_BYTES_MAX} bytes`;

function reasonOf(cause: unknown): string {
  if (cause instanceof Deno.errors.NotFound) return "there is no such file";
  if (cause instanceof Deno.errors.PermissionDenied) {
    return "the node has no permission to read the file";
  }
  if (cause instanceof Deno.errors.IsADirectory) return "it is a folder";
  if (cause instanceof DOMException && cause.name === "TimeoutError") {
    return `there was no answer within ${JWKS_FETCH_MS} ms`;
  }
  if (cause instanceof TextError) return `it ${cause.message}`;
  const advice = certificateAdvice(cause, "DENO_CERT");
  if (advice !== undefined) return `its server's certificate is refused; ${advice}`;
  return cause instanceof TypeError ? "its server cannot be reached" : "it cannot be read";
}

async function readText(path: string): Promise<string> {
  const { size } = await Deno.stat(path);
  if (size > JWKS_BYTES_MAX) throw new Unreadable(TOO_LARGE);
  return await readTextFile(path);
}

async function fetchText(url: string): Promise<string> {
  const response = await fetch(url, {
    redirect: "error",
    headers: { accept: "application/json" },
    signal: AbortSignal.timeout(JWKS_FETCH_MS),
  });
  if (!response.ok || response.body === null) {
    await response.body?.cancel();
    throw new Unreadable(`the server responded with status ${response.status}`);
  }
  const reader = new TextReader();
  let text = "";
  let bytes = 0;
  for await (const chunk of response.body) {
    bytes += chunk.length;
    if (bytes > JWKS_BYTES_MAX) throw new Unreadable(TOO_LARGE);
    text += reader.push(chunk);
  }
  return text + reader.end();
}
