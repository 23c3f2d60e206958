/**
 * HostOutput: writes what a host's process prints into the node's log.
 *
 * Intuition: a sandbox sends its console and its streams to the log of the job that wrote to them (sandbox/output.ts).
 * Child processes, threads and native code write to the descriptors of the whole process instead, where the job is not
 * known. Each such line becomes one line of the node's log.
 *
 * Invariants: executor.HO1. Each stream is bounded like a job's log, and read at a bounded speed. executor.HO2. The
 * node's secrets are removed, and so are the values of fields with a secret's name in lines that are JSON.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { redact } from "../../runtime/telemetry/redact.ts";
import { SECRET_STORE, Secrets } from "../../runtime/secrets/secrets_driver.ts";
import type { SecretSource } from "../../runtime/secrets/source.ts";
import { boundedLog, PrintedLines } from "../../handler/attempt/log.ts";
import type { LogLine } from "../options.ts";

/** The pause after each piece, ms: a process that prints endlessly waits for the node, and cannot keep it busy. */
const PAUSE_MS = 5;

/** Where a host's output goes. */
export interface OutputParts {
  readonly clock: Clock;
  readonly log: LogLine;
  /** Removed from the lines. */
  readonly secrets: readonly SecretSource[];
}

/** Logs the lines of `stream` until it ends or `signal` aborts. Never rejects. */
export async function logOutput(
  stream: ReadableStream<Uint8Array<ArrayBuffer>>,
  { name, signal, clock, log, secrets }: OutputParts & {
    readonly name: "stdout" | "stderr";
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const fields = { event: "handlers.output", stream: name };
  const write = boundedLog(
    (line) => log("info", withoutSecretFields(line), fields),
    () => clock.monotonicMs(),
  );
  const lines = new PrintedLines((line) => line.trim() === "" || write(line));
  const known = new Secrets(SECRET_STORE);
  const pieces = known.redactor.pieces();
  const decoder = new TextDecoder();
  const sink = new WritableStream<Uint8Array>({
    async write(bytes) {
      // Read each time, because their files may be replaced. A missing one cannot have been printed.
      await Promise.allSettled(secrets.map((source) => known.read(source)));
      lines.add(pieces.add(decoder.decode(bytes, { stream: true })));
      await delay(PAUSE_MS, { clock });
    },
  });
  await stream.pipeTo(sink, { signal }).catch(() => {}); // It was aborted.
  lines.add(pieces.end());
  lines.end();
}

/** `line`; if it is a JSON object with secret fields, as loggers write them, without their values. */
function withoutSecretFields(line: string): string {
  if (!line.startsWith("{")) return line;
  try {
    return JSON.stringify(redact(JSON.parse(line, keepDigits)));
  } catch {
    return line; // It is no JSON, or was cut.
  }
}

/** Keeps whole numbers that are too large for JavaScript, such as ids, as text. */
function keepDigits(_key: string, value: unknown, context?: { source?: string }): unknown {
  return Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source : value;
}
