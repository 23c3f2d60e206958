/**
 * Runs the programs in TypeScript: as a worker of the node that `ORRERY_URL` names, or else as the reference.
 * @module
 */
import process from "node:process";
import type { createWorker } from "../../../../sdk/typescript/worker.ts";
import { CHILD_ATTEMPTS } from "../program.ts";
import { CONCURRENCY, type Key, LEASE_MS, type Payload } from "../questions.ts";
import { ask, reasonOf, undo } from "./outside.ts";
import { PlainContext } from "./plain.ts";

type Functions = Readonly<Record<string, (ctx: unknown, at: Key) => Promise<unknown>>>;
type Run = (ctx: unknown, payload: Payload) => Promise<unknown>;

/** `create` is that of the tree under test. */
export async function main(
  functions: Functions,
  create: typeof createWorker,
  { hasStrict, mayUnwind }: { readonly hasStrict: boolean; readonly mayUnwind: boolean },
): Promise<void> {
  const run: Run = (ctx, { run, at, tags = [] }) => functions[run]!(ctx, [at, tags.toSorted()]);
  const url = process.env.ORRERY_URL;
  if (url === undefined) return await runPlainly(run);
  const retry = { attempts: CHILD_ATTEMPTS, base: "2ms" };
  const strict = { retry, run, strict: true };
  const unwinding = mayUnwind && { unwind: "always" } as const;
  const worker = create({
    url,
    concurrency: CONCURRENCY,
    lease: LEASE_MS,
    handlers: [
      { name: "run", retry, run },
      ...hasStrict
        ? [{ name: "strict", ...strict }, { name: "limited", ...strict, ...unwinding }]
        : [],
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
