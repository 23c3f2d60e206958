import assert from "node:assert/strict";
import { Fault } from "../../../fault.ts";
import { ReplicatedCommits } from "./replicated_commits.ts";

/** A client of a primary without replicas. */
function at(remotePort: number, sentinels: object[] | null = [{}]): never {
  return {
    on() {},
    info: () => Promise.resolve("role:master"),
    wait: () => Promise.resolve(0),
    options: { sentinels },
    stream: { remoteAddress: "::1", remotePort },
  } as never;
}

function commit(op: string, { reading = at(1), requiresReplica = false }): Promise<void> {
  return new ReplicatedCommits(at(1), { reading, requiresReplica, warn() {} })
    .commit(op, ["{o0}", "{o0}absent"], () => Promise.resolve());
}

Deno.test("without a required replica, writes are in doubt, but shards are acquired", async () => {
  const inDoubt = (error: unknown) => error instanceof Fault && error.code === "timeout";
  for (const op of ["apply", "confirm"]) {
    await commit(op, {});
    await assert.rejects(commit(op, { requiresReplica: true }), inDoubt);
  }
  await commit("acquire", { requiresReplica: true });
});

Deno.test("ReplicatedCommits refuses shards while reads go to another primary (redis.RC2)", async () => {
  await assert.rejects(commit("acquire", { reading: at(2) }), /two Redis servers/);
  await commit("acquire", { reading: at(1) });
  await commit("acquire", { reading: at(2, null) });
});
