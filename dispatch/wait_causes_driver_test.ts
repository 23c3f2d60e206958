import assert from "node:assert/strict";
import { type Members, Nodes } from "../runtime/cluster/nodes_driver.ts";
import { actorId, type InstanceId } from "../runtime/ids.ts";
import { WaitCauses, type WaitCausesOptions } from "./wait_causes_driver.ts";

/** What node a, which doesn't own the job and whose workers seem busy, says after asking node b. */
async function causeWith(b: Partial<WaitCausesOptions> | "silent") {
  let handle: (body: unknown, from: object) => unknown;
  const cluster = {
    peers: () => [{ name: "b", boot: "b.1" }],
    calls: {
      serve: (_channel: string, handler: typeof handle) => handle = handler,
      ask: (_to: string, _channel: string, body: unknown) =>
        b === "silent" ? Promise.reject(new Error("no answer")) : handle(body, {}),
    },
  } as unknown as Members;
  const [a] = [{}, b === "silent" ? {} : b].map((own, at) =>
    new WaitCauses({
      nodes: new Nodes(`${"ab"[at]}.1` as InstanceId, cluster),
      owns: () => false,
      hasHandler: () => false,
      mayWork: () => true,
      causeOf: () => ({ kind: "worker" }),
      unansweredOf: () => null,
      ...own,
    })
  );
  return (await a!.elsewhere([{ id: actorId("j"), lane: "job/q" }])).get("j");
}

const owns = () => true;

Deno.test("a job's owner says why it waits", async () => {
  assert.deepEqual(await causeWith({ owns }), { kind: "worker" });
  assert.deepEqual(await causeWith({ owns, unansweredOf: () => "rate" }), {
    kind: "rate",
    isUnanswered: true,
  });
});

Deno.test("without an owner that answers and works, no other cause is guessed", async () => {
  assert.deepEqual(await causeWith("silent"), { kind: "owner", silent: ["b"] });
  for (const b of [{}, { hasHandler: () => true }, { owns, mayWork: () => false }]) {
    assert.deepEqual(await causeWith(b), { kind: "owner", silent: [] });
  }
});
