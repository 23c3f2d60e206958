/**
 * LineReader: feeds the lines of a request's body to a bulk run, at the pace of the run.
 *
 * Invariants: submit.R1. No byte is read while the run or the answer is behind. submit.R2. A stream that is silent for
 * too long, or a node that stops, ends the reading; what was accepted stays accepted.
 * @module
 */
import type { Pacer } from "../../../runtime/pacer.ts";
import { decodeUtf8, parseJson } from "../../http/json_body.ts";
import type { Deadlines } from "../../http/deadlines.ts";
import { Problem } from "../../http/problem.ts";
import { JSON_DEPTH_MAX } from "../../limits.ts";
import { VALUE_SETTING } from "../../../actors/job/value_limit.ts";
import type { BulkItem, BulkRun } from "./bulk_run.ts";
import { type Line, LineSplitter } from "./line_splitter.ts";

/** How lines are read. */
export interface LineOptions {
  readonly run: Pick<BulkRun<unknown>, "add">;
  readonly lineBytesMax: number;
  /** That of the run. */
  readonly pacer: Pacer;
  /** Watches over the silence between two chunks. */
  readonly idle: Deadlines;
  /** Ends the reading (submit.R2). */
  readonly stopping: AbortSignal;
  /** An answer that is read meanwhile: the source waits for its room (submit.R1), and releases it when it stops. */
  readonly answer?: { room(): Promise<void> | undefined; release(): void };
}

/** Reads to the end; otherwise tells why it stopped before (submit.R2). Never rejects. */
export async function readLines(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  options: LineOptions,
): Promise<string | undefined> {
  let cut: string | undefined;
  // Cancelling ends the pending read as if the stream were over.
  const end = (why: string): void => {
    cut ??= why;
    options.answer?.release();
    reader.cancel().catch(() => {});
  };
  const onStop = (): void => end("the node is stopping");
  if (options.stopping.aborted) onStop();
  options.stopping.addEventListener("abort", onStop);
  const splitter = new LineSplitter(options.lineBytesMax);
  try {
    for (;;) {
      const done = options.idle.watch(() => end("timed out waiting for the request body"));
      const read = await reader.read().finally(done);
      if (read.done) break;
      await addLines(splitter.push(read.value), options, end);
      // A chunk may have no line, and the next one may be at hand.
      await options.pacer.pause();
    }
    // A line that we cut short ourselves is not a job: it is left to the client to send it again.
    if (cut === undefined) await addLines(splitter.end(), options, end);
  } catch {
    cut ??= "the request body was cut off";
  } finally {
    options.stopping.removeEventListener("abort", onStop);
  }
  return cut;
}

async function addLines(lines: Iterable<Line>, options: LineOptions, end: (why: string) => void) {
  const { run, answer, idle, lineBytesMax } = options;
  for (const line of lines) {
    const wait = run.add(line.kind === "line" ? parseLine(line.bytes) : tooLong(lineBytesMax));
    if (wait !== undefined) await wait;
    const room = answer?.room();
    if (room === undefined) continue;
    const done = idle.watch(() => end("timed out waiting for the client to read the response"));
    await room.finally(done);
  }
}

function parseLine(bytes: Uint8Array): BulkItem | Problem {
  const text = decodeUtf8(bytes);
  const parsed = text instanceof Problem ? text : parseJson(text, JSON_DEPTH_MAX);
  return parsed instanceof Problem ? parsed : { value: parsed.value, chars: bytes.length };
}

function tooLong(lineBytesMax: number): Problem {
  const message = `must be at most ${lineBytesMax} bytes; ${VALUE_SETTING} limits a payload`;
  return new Problem("too-large", `the line ${message}`, { errors: [{ path: "", message }] });
}
