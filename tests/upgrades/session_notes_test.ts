/** A node of 0.9.0 beside nodes whose sessions have notes that it doesn't know. */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { hasTestNetwork } from "../support/test_network.ts";

interface Listing {
  readonly nodes?: readonly { id: string; excluded?: { reason: string; message: string } }[];
}

/** What `asked` says about the exclusion of the node `name`, once that matches `words`. */
function exclusion(asked: RigNode, name: string, words: RegExp) {
  let last: unknown;
  return eventually(async () => {
    const { nodes } = (await asked.client.get<Listing>("/cluster")).body;
    const excluded = last = nodes?.find(({ id }) => id === name)?.excluded;
    return excluded && words.test(excluded.message) ? excluded : undefined;
  }, { what: () => `${words} about ${name} at ${asked.name}, not ${JSON.stringify(last)}` });
}

Deno.test("a node of 0.9.0 agrees on exclusions whose causes only newer nodes can name", {
  ignore: !await startsRelease("0.9.0") || !await hasRedis() || !await hasTestNetwork(),
}, async (test) => {
  const source = await folderOfRelease("0.9.0");
  await using rig = await ClusterRig.start(["old", "b", "c"], {
    apart: true,
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const [old, b] = rig.nodes as [RigNode, RigNode];
  const runsJobs = async (prefix: string) => {
    await rig.untilBalanced([old, b]);
    for (const owner of [old, b]) {
      const [id] = await rig.idsOf(owner, { prefix, count: 1 });
      const job = { id: id!, name: "echo", payload: "x".repeat(6_000) };
      await old.client.submitAll([job]);
      assert.equal((await old.client.finish(job.id)).state, "completed");
    }
  };

  await test.step("only small messages pass between a node and its peers", async () => {
    await rig.network!.break([[2], [0, 1]], { kind: "small-only" });
    await exclusion(b, "c", /only small messages pass/);
    assert.equal((await exclusion(old, "c", /can't reach/)).reason, "unreachable");
    await runsJobs("peers");
  });

  await test.step("a node advertises the address of another", async () => {
    await rig.nodes[2]!.process.end("SIGKILL");
    rig.forget(rig.nodes[2]!);
    const adding = rig.add("twin", { args: ["--advertise", old.peer] }).catch(() => {});
    await exclusion(b, "twin", /advertises the same address as old/);
    assert.equal((await exclusion(old, "twin", /can't reach/)).reason, "unreachable");
    await rig.nodes.at(-1)!.process.end("SIGKILL");
    await adding;
    await runsJobs("address");
  });
});
