import assert from "node:assert/strict";
import { actorId, type InstanceId, type NodeName, type ShardId } from "../ids.ts";
import type { MessageRouter } from "../system/message_router.ts";
import type { Transport } from "../transport/port.ts";
import { RemoteDelivery } from "./remote_delivery_driver.ts";
import { type Owner, OwnershipView } from "./ownership_view.ts";

const owner = (name: string): Owner => ({
  node: name as NodeName,
  boot: `${name}-1` as InstanceId,
});

/**
 * A remote delivery that takes `believed` for the owner of every shard; `answer` is the answer of the node at an
 * address.
 */
function setup(believed: Owner, answer: (address: string) => unknown) {
  const asked: string[] = [];
  const transport = {
    serve: () => {},
    ask: (address: string) => {
      asked.push(address);
      return Promise.resolve(answer(address));
    },
  } as unknown as Transport;
  const owners = new OwnershipView();
  owners.learn({ shard: 0 as ShardId, epoch: 1, owner: believed, reservation: null } as never);
  const delivery = new RemoteDelivery({
    transport,
    owners,
    shards: 1,
    addressOf: (boot) => `at ${boot}`,
    local: {
      router: {} as Pick<MessageRouter, "deliver" | "appendHere">,
      hosts: () => false,
      scheduled: () => {},
    },
  });
  const send = () =>
    new Promise((settled) =>
      delivery.deliver(
        { kind: "job", id: actorId("a"), shard: 0 as ShardId },
        { lane: null, message: {} } as never,
        settled,
      )
    );
  return { asked, send };
}

Deno.test("deliver() forwards a message to the owner that the first receiver names, once (cluster.CO2)", async () => {
  const moved = setup(
    owner("a"),
    (address) =>
      address === "at a-1" ? { kind: "not-mine", owner: owner("b") } : { kind: "handled" },
  );
  assert.deepEqual(await moved.send(), { kind: "handled" });
  assert.deepEqual(moved.asked, ["at a-1", "at b-1"]);
  const circling = setup(owner("a"), (address) => ({
    kind: "not-mine",
    owner: owner(address === "at a-1" ? "b" : "a"),
  }));
  assert.deepEqual(await circling.send(), { kind: "busy" });
  assert.deepEqual(circling.asked, ["at a-1", "at b-1"]);
});
