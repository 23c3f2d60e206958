/** Three nodes behind a proxy of `deploy/`, under load, while one is killed, the proxy reloads and one drains. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { readLedger, reconcileJobs } from "../support/reconciliation.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { PROXIES, type RunningProxy, startProxy } from "./proxy.ts";
import { needs } from "./shipped.ts";

const CLIENTS = 16;
const JOBS_BETWEEN_FAULTS = 500;

/** Submits with the typed client, which repeats with a key; a call that fails rejects. */
async function submitWhile(going: () => boolean, proxy: RunningProxy, ids: Map<string, number>) {
  const answers: Record<string, number> = {};
  const count = (what: string | number) => answers[what] = (answers[what] ?? 0) + 1;
  const counting: typeof fetch = (input, init) => {
    const answer = proxy.fetch(input, init);
    answer.then(({ status }) => count(status), () => count("none"));
    return answer;
  };
  const client = createClient({ url: proxy.url, fetch: counting });
  await Promise.all(Array.from({ length: CLIENTS }, async () => {
    while (going()) ids.set((await client.submit("ledger", { ms: 20 })).id, 0);
  }));
  return answers;
}

for (const program of PROXIES) {
  Deno.test(`no job is lost or doubled behind ${program}`, needs("redis-server"), async () => {
    await using rig = await ClusterRig.start(NODE_NAMES, { handlers: ["ledger"] });
    await rig.untilBalanced();
    const [{ client }, killed, drained] = rig.nodes as [RigNode, RigNode, RigNode];
    await using proxy = await startProxy(program, rig.nodes.map(({ process }) => process.url));
    const accepted = new Map<string, number>();
    let going = true;
    const faults = async () => {
      const kill = () => killed.process.end("SIGKILL");
      const drain = async () => assert.equal((await drained.process.end()).code, 0);
      for (const next of [kill, proxy.reload, drain, () => going = false]) {
        const goal = accepted.size + JOBS_BETWEEN_FAULTS;
        await eventually(() => accepted.size >= goal || undefined, { what: `${goal} jobs` });
        await next();
      }
    };
    const [answers] = await Promise.all([submitWhile(() => going, proxy, accepted), faults()]);
    await eventually(async () => {
      const { states, total } = await client.counts();
      return states.completed === total || undefined;
    }, { what: "the end of all jobs" });
    const ledger = readLedger(await rig.workspace.ledger());
    const report = await reconcileJobs({ client, accepted, ledger });
    const { jobs, outcomes, repeatedStarts } = report;
    console.log(JSON.stringify({ jobs, answers, outcomes, repeatedStarts }));
    for (const list of ["missing", "strangers", "notOnce", "unwitnessed"] as const) {
      assert.deepEqual(report[list], [], list);
    }
  });
}
