/**
 * CommandNode: a node on a virtual clock, with a client and the command line.
 * @module
 */
import { execute } from "../../cli/execute.ts";
import { fakeWorld, type WorldParts } from "../../cli/testing/fake_world.ts";
import type { JobDefinition } from "../../mod.ts";
import { makeWorld, type TestParts } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Run } from "./workflow_node.ts";

export function commandNode(
  runs: Record<string, Run | Omit<JobDefinition<never>, "name">>,
  config: Record<string, unknown> = {},
  { patienceMs = 20_000, ...parts }:
    & Partial<Pick<TestParts, "log" | "store" | "startMs" | "holdsJobs">>
    & { readonly patienceMs?: number } = {},
) {
  const handlers = Object.entries(runs).map(([name, run]): JobDefinition<never> =>
    typeof run === "function" ? { name, run } : { name, ...run }
  );
  const world = makeWorld({
    handlers,
    config,
    startMs: Date.parse("2027-01-10T12:00:00Z"),
    ...parts,
  });
  const time = new TimeKeeper(world, { patienceMs });
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url: "http://localhost", fetch: send });
  return {
    world,
    client,
    send,
    nowMs: () => time.nowMs,
    /** Also deletes what has expired by then, as a real node does at once. */
    async pass(span: string) {
      await time.pass(span);
      while (await world.store.sweep({ nowMs: time.nowMs, limit: 100 }) > 0);
    },
    count: (filter: object = {}) => client.matching(filter).count(),
    log: async (id: string) =>
      (await client.job(id).logs()).lines.map(({ text }) => text.slice(25)),
    /** Returns the exit code, a space, and the command's complaints and output. */
    async orrery(line: string, parts: WorldParts = {}) {
      const { world, printed, complaints } = fakeWorld({ fetch: send, ...parts });
      const code = await execute(line.split(" "), world, { version: "1" });
      return `${code} ${[...complaints, ...printed].join("\n")}`;
    },
  };
}
