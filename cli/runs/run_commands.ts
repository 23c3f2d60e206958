/**
 * RunCommands: the commands that are more than one request.
 * @module
 */
import type { ProgramCommand } from "../command.ts";
import { apply } from "./apply.ts";
import { bench } from "./bench.ts";
import { stream } from "./stream.ts";
import { watch } from "./watch.ts";

/** More files than that are better kept in a folder. */
const FILES_MAX = 1_000;

/** The commands by their names. */
export const RUN_COMMANDS = {
  watch: {
    takes: "[ID]",
    summary: "follow one job until it finishes, or all job changes if no ID is given",
    options: ["state", "name", "queue", "count"],
    meanings: { count: "stop after this many changes" },
    examples: ["watch order-7", "watch --queue mail --state failed --json"],
    run: watch,
  },
  stream: {
    takes: "ID",
    summary: "show what a job's steps emit, until it finishes",
    examples: ["stream chat-7", "stream chat-7 --json"],
    run: stream,
  },
  apply: {
    operands: [1, FILES_MAX],
    takes: "FILE|FOLDER…",
    summary: "create or update the schedules defined in files; others are left unchanged",
    options: ["dry-run"],
    examples: ["apply schedules/ --dry-run", "apply nightly.json"],
    run: apply,
  },
  bench: {
    summary: "measure job submission and completion throughput",
    options: ["count", "batch", "concurrency", "name", "payload", "queue"],
    meanings: {
      count: "number of jobs; default 10000",
      batch: "jobs per request; default 250",
      concurrency: "concurrent requests; default 4",
      name: "handler to run; default noop",
      queue: "queue to use; default: a separate benchmark queue",
    },
    examples: ["bench --count 20000 --concurrency 8"],
    run: bench,
  },
} as const satisfies Readonly<Record<string, ProgramCommand>>;
