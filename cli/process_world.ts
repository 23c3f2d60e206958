/**
 * ProcessWorld: this process as the world of a command: its streams, files, environment and clocks.
 * @module
 */
import { isWorkbook, TextError, TextReader } from "../runtime/files/text.ts";
import { readTextFileSync } from "../runtime/files/text_file_driver.ts";
import { withoutResends } from "../runtime/http/resends_driver.ts";
import { waitMs } from "../sdk/typescript/client/requester.ts";
import type { FileInput, TextPiece } from "../services/import/file_input.ts";
import type { FolderFile, World } from "./world.ts";

const CLEAR_LINE = "\r\x1b[K";
/** A workbook is read as a whole. */
const WORKBOOK_BYTES_MAX = 128 * 1024 * 1024;

function readText(path: string): string {
  try {
    return path === "-" ? textOfInput() : readTextFileSync(path);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new TextError(`${path} ${error.message}`);
  }
}

function textOfInput(): string {
  const reader = new TextReader();
  const buffer = new Uint8Array(64 * 1024);
  let text = "";
  for (let read = Deno.stdin.readSync(buffer); read !== null; read = Deno.stdin.readSync(buffer)) {
    text += reader.push(buffer.slice(0, read));
  }
  return text + reader.end();
}

/** A file is read twice, so that nothing is done with the first half of one whose second half is no text. */
async function openFile(path: string): Promise<FileInput> {
  if (path === "-") return await inputOf(Deno.stdin.readable);
  const { size, isFile } = await Deno.stat(path);
  const open = async () => await inputOf((await Deno.open(path)).readable);
  const input = await open();
  if (!isFile || "workbook" in input) return input;
  for await (const _ of input.pieces);
  return { ...await open(), bytes: size };
}

async function inputOf(stream: ReadableStream<Uint8Array>): Promise<FileInput> {
  const chunks = stream.values();
  const { value: first = new Uint8Array(0) } = await chunks.next();
  const all = (async function* () {
    yield first;
    yield* chunks;
  })();
  if (!isWorkbook(first)) return { bytes: null, pieces: piecesOf(all) };
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let bytes = 0;
  for await (const chunk of all) {
    bytes += chunk.length;
    if (bytes > WORKBOOK_BYTES_MAX) {
      throw new TextError("is a workbook or an archive of over 128 MiB: save the sheet as CSV");
    }
    parts.push(chunk.slice());
  }
  return { bytes, workbook: await new Blob(parts).bytes() };
}

async function* piecesOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<TextPiece> {
  const reader = new TextReader();
  let bytesRead = 0;
  for await (const chunk of stream) {
    bytesRead += chunk.length;
    yield { text: reader.push(chunk), bytesRead };
  }
  yield { text: reader.end(), bytesRead };
}

function filesIn(path: string): readonly FolderFile[] | undefined {
  if (!Deno.statSync(path).isDirectory) return undefined;
  const folder = path.replace(/\/+$/, "");
  return [...Deno.readDirSync(path)].filter(({ name }) => !name.startsWith("."))
    .map(({ name, isSymlink }) => ({ path: `${folder}/${name}`, isLink: isSymlink }))
    .filter(({ path }) => leadsToFile(path)).sort((one, other) => one.path < other.path ? -1 : 1);
}

/** Links may lead nowhere. */
function leadsToFile(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch {
    return false;
  }
}

function showStatus(text: string): void {
  Deno.stderr.writeSync(new TextEncoder().encode(CLEAR_LINE + text));
}

function interrupted(until: AbortSignal): Promise<void> {
  const signals: Deno.Signal[] = Deno.build.os === "windows" ? ["SIGINT"] : ["SIGINT", "SIGTERM"];
  return new Promise((resolve) => {
    for (const signal of signals) {
      Deno.addSignalListener(signal, resolve);
      until.addEventListener("abort", () => Deno.removeSignalListener(signal, resolve));
    }
  });
}

/** This process, as the world of a command. */
export const PROCESS_WORLD: World = {
  print: console.log,
  write: null,
  complain: console.error,
  status: Deno.stderr.isTerminal() ? showStatus : null,
  confirm: null,
  interrupted,
  // Files of variables that Windows saved leave a `\r` at the end.
  env: (name) => Deno.env.get(name)?.trim(),
  fetch: withoutResends(fetch, () => true),
  readText,
  openFile,
  filesIn,
  wallMs: Date.now,
  nowMs: () => performance.now(),
  wait: waitMs,
  randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
};
