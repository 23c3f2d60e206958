/**
 * Command: the built-in handler that runs a program, without a shell, and keeps a bounded part of its output.
 *
 * Intuition: a program may start others. It gets a session and process group of its own, and a mark in its environment
 * that its children inherit; when the attempt must stop, the group is asked to end (SIGTERM), and soon after killed,
 * with whatever else carries the mark. When the program ends by itself, leftovers of its group are killed too; when the
 * node is killed, its process reaper ends the program (process_reaper.ts).
 *
 * Invariants: builtin.Z1. Only listed programs run (command_rules.ts). builtin.Z2. The environment is the payload's,
 * PATH, and the job's facts: nothing of the node's. builtin.Z3. Output beyond its bound is read and dropped, so that
 * the program does not block; lines go to the job's log as they come, within the log's bound. builtin.Z4. Secrets that
 * the payload names are removed from all of that.
 * @module
 */
import { invalid } from "../../handler/attempt/payload_schema.ts";
import { lastChars } from "../../runtime/cut.ts";
import type { AttemptSecrets, JobSecrets } from "./job_secrets_driver.ts";
import type { Redactor } from "../../runtime/secrets/redactor.ts";
import { fitJson } from "../../handler/attempt/json.ts";
import { PrintedLines } from "../../handler/attempt/log.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import { type CommandPayload, readCommandPayload } from "./command_rules.ts";
import { killGroup, MARK_VARIABLE } from "./process_mark.ts";
import type { ProcessReaper } from "./process_reaper.ts";

/** Characters kept of each of the two streams, as JSON: together they fit a result. */
const OUTPUT_CHARS_MAX = 120 * 1024;
/**
 * From SIGTERM to SIGKILL, ms: together with the end of the streams it is shorter than every grace period, also that of
 * a stopping node.
 */
const TIDY_MS_MAX = 2_000;
/** How long streams may stay open after the program ended, ms: a grandchild may keep them open. */
const STREAMS_MS_MAX = 1_000;

/** Characters of the output's end in an error's message. */
const QUOTED_CHARS_MAX = 1_000;
/** Characters of each stream's end that are kept for an error. */
const TAIL_CHARS_MAX = 2_000;

/** A program that ended with another code than 0, with its last output. */
class CommandFailed extends Error {
  override readonly name = "CommandFailed";
  readonly code: number;
  readonly signal: string | null;
  readonly stdout: string;
  readonly stderr: string;

  constructor(
    { code, signal, stdout, stderr }: Pick<
      CommandFailed,
      "code" | "signal" | "stdout" | "stderr"
    >,
  ) {
    const how = signal === null ? `with code ${code}` : `by ${signal}`;
    const tail = lastChars(stderr.trim() || stdout.trim(), QUOTED_CHARS_MAX);
    super(`the program ended ${how}${tail === "" ? "" : `: ${tail}`}`);
    this.code = code;
    this.signal = signal;
    this.stdout = stdout;
    this.stderr = stderr;
  }
}

/** The handler, for the programs in `allow`; `reaper` is notified of each. */
export function commandHandler(
  { allow, reaper, secrets }: {
    readonly allow: readonly string[];
    readonly secrets: JobSecrets;
    readonly reaper: Pick<ProcessReaper, "watch" | "started" | "reap" | "forget">;
  },
): InlineRun {
  return async (ctx, payload, _text, job) => {
    const order = readCommandPayload(payload, allow);
    const own = secrets.of(job?.queue);
    const { env, stdin } = await revealed(order, own);
    const { signal } = ctx;
    signal.throwIfAborted();
    const mark = crypto.randomUUID();
    await reaper.watch(mark);
    try {
      signal.throwIfAborted();
      const child = spawn({ ...order, stdin }, {
        ORRERY_JOB_ID: ctx.jobId,
        ORRERY_ATTEMPT: String(ctx.attempt),
        ORRERY_FENCE: String(ctx.fence),
        ORRERY_IDEMPOTENCY_KEY: ctx.idempotencyKey,
        ORRERY_SCHEDULED_FOR: ctx.scheduledFor.toISOString(),
        ...env,
        [MARK_VARIABLE]: mark,
      });
      reaper.started(mark, child.pid);
      const stop = () => {
        killGroup(child.pid, "SIGTERM");
        const killer = setTimeout(() => killGroup(child.pid), TIDY_MS_MAX);
        void child.status.then(() => {
          clearTimeout(killer);
          reaper.reap(mark);
        });
      };
      signal.addEventListener("abort", stop, { once: true });
      try {
        return await outcomeOf(child, { stdin, log: ctx.log, redactor: own.redactor });
      } finally {
        signal.removeEventListener("abort", stop);
        signal.throwIfAborted();
      }
    } finally {
      reaper.forget(mark);
    }
  };
}

/** The environment and the input, with the secrets that the payload names. */
async function revealed(
  { program, env, secretEnv, stdin }: CommandPayload,
  secrets: AttemptSecrets,
): Promise<{ readonly env: Record<string, string>; readonly stdin: string | undefined }> {
  const target = { kind: "command", program } as const;
  const all: Record<string, string> = { ...env };
  for (const [name, ref] of Object.entries(secretEnv)) {
    all[name] = await secrets.read(ref, target);
    if (all[name].includes("\0")) {
      throw invalid(
        `command: the secret ${ref.secret} is not text, so it can't be passed in \`${name}\``,
      );
    }
  }
  return { env: all, stdin: typeof stdin === "object" ? await secrets.read(stdin, target) : stdin };
}

function spawn(
  { program, args, cwd, stdin }: Pick<CommandPayload, "program" | "args" | "cwd"> & {
    readonly stdin: string | undefined;
  },
  env: Record<string, string>,
): Deno.ChildProcess {
  return new Deno.Command(program, {
    args: [...args],
    env: { PATH: Deno.env.get("PATH") ?? "/usr/local/bin:/usr/bin:/bin", ...env },
    clearEnv: true, // (builtin.Z2)
    ...(cwd === undefined ? {} : { cwd }),
    stdin: stdin === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
    detached: true,
  }).spawn();
}

async function outcomeOf(
  child: Deno.ChildProcess,
  { stdin, log, redactor }: {
    readonly stdin: string | undefined;
    readonly log: (line: string) => void;
    readonly redactor: Redactor;
  },
): Promise<{ code: number; stdout: string; stderr: string }> {
  if (stdin !== undefined) void feed(child.stdin, stdin);
  const stdout = capture(child.stdout, { log, redactor });
  const stderr = capture(child.stderr, { log, redactor });
  const { code, signal } = await child.status;
  killGroup(child.pid); // Processes that it left behind are killed.
  const timer = setTimeout(() => {
    stdout.stop();
    stderr.stop();
  }, STREAMS_MS_MAX);
  const [out, err] = await Promise.all([stdout.printed, stderr.printed]);
  clearTimeout(timer);
  if (code !== 0) throw new CommandFailed({ code, signal, stdout: out.tail, stderr: err.tail });
  return { code, stdout: out.text, stderr: err.text };
}

/** Writes `text`; a program need not read it to the end. */
async function feed(stdin: WritableStream<Uint8Array>, text: string): Promise<void> {
  const writer = stdin.getWriter();
  try {
    await writer.write(new TextEncoder().encode(text));
    await writer.close();
  } catch {
    // The program closed its end.
  }
}

/** A program's output on one stream: its beginning, and its end. */
interface Printed {
  readonly text: string;
  readonly tail: string;
}

/** Where output is logged, and the secrets to remove from it. */
interface OutputSink {
  readonly log: (line: string) => void;
  readonly redactor: Redactor;
}

/** Reads `stream` to its end, keeps its beginning and its end (builtin.Z3), and logs its lines as they come. */
function capture(
  stream: ReadableStream<Uint8Array>,
  listening: OutputSink,
): { readonly printed: Promise<Printed>; readonly stop: () => void } {
  const reader = stream.getReader();
  return { printed: read(reader, listening), stop: () => void reader.cancel().catch(() => {}) };
}

async function read(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { log, redactor }: OutputSink,
): Promise<Printed> {
  const decoder = new TextDecoder();
  const lines = new PrintedLines(log);
  const pieces = redactor.pieces(); // (builtin.Z4)
  let text = "";
  let tail = "";
  let chars = 0;
  let binary = false;
  for (let done = false; !done;) {
    const { value, done: ended } = await reader.read();
    done = ended;
    const known = pieces.add(decoder.decode(value, { stream: !ended }));
    const piece = ended ? known + pieces.end() : known;
    chars += piece.length;
    if (text.length < OUTPUT_CHARS_MAX) text += piece;
    tail = lastChars(tail + piece, TAIL_CHARS_MAX);
    if (!binary && piece.includes("\0")) log("[the remaining output is binary and is not logged]");
    binary ||= piece.includes("\0");
    if (!binary) lines.add(piece);
  }
  lines.end();
  const fitting = fitJson(text, OUTPUT_CHARS_MAX);
  const cut = chars - fitting.length;
  return { text: cut === 0 ? text : `${fitting}\n[${cut} more, cut]`, tail };
}
