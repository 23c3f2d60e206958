/**
 * Runs the programs in TypeScript: as a worker of the node that `ORRERY_URL` names, or else as the reference.
 * @module
 */
import process from "node:process";
import { createWorker } from "../../../../sdk/typescript/worker.ts";
import { CHILD_ATTEMPTS } from "../program.ts";
import { CONCURRENCY, type Key, LEASE_MS, type Payload } from "../questions.ts";
import { ask, reasonOf, undo } from "./outside.ts";
import { PlainContext } from "./plain.ts";

type Functions = Readonly<Record<string, (ctx: unknown, at: Key) => Promise<unknown>>>;
type Run = (ctx: unknown, payload: Payload) => Promise<unknown>;

export async function main(functions: Functions): Promise<void> {
  const run: Run = (ctx, { run, at, tags = [] }) => functions[run]!(ctx, [at, tags.toSorted()]);
  const url = process.env.ORRERY_URL;
  if (url === undefined) return await runPlainly(run);
  const retry = { attempts: CHILD_ATTEMPTS, base: "2ms" };
  const worker = createWorker({
    url,
    concurrency: CONCURRENCY,
    lease: LEASE_MS,
    handlers: [
      { name: "run", retry, run },
      { name: "limited", retry, run, unwind: "always" },
      { name: "undo", run: (_: unknown, done: unknown) => undo(done) },
    ],
  });
  process.once("SIGTERM", () => worker.stop().then(() => process.exit()));
  await worker.start();
}

async function runPlainly(run: Run): Promise<never> {
  // A step may fail before it is awaited.
  process.on("unhandledRejection", () => {});
  while (true) {
    const place = await ask({ op: "next" }) as string;
    new PlainContext(place, run).call("run", { run: place, at: [] }).then(
      (value) => ask({ op: "end", place, value }),
      (error) => ask({ op: "end", place, error: reasonOf(error) }),
    );
  }
}
