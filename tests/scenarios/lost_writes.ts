/**
 * LostWrites: a replica takes over that has a waiting job, but not its start.
 * @module
 */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { Client } from "../support/client.ts";
import { Receiver } from "../support/receiver.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { Workspace } from "../support/workspace.ts";

interface Server extends AsyncDisposable {
  readonly url: string;
  readonly port: number;
  kill(): Promise<void>;
}

const RUN_NOW = {
  method: "PATCH",
  body: '{"delay": 0}',
  headers: { "content-type": "application/json" },
};

/** `fork` starts another primary with the present data of `primary`. Returns the job's last event stream. */
export async function checkLostWrites(
  primary: Server,
  fork: () => Promise<Server>,
): Promise<string> {
  await using receiver = Receiver.start();
  let serving = primary;
  await using proxy = new TcpProxy(() => serving.port);
  await using workspace = await Workspace.create({
    handlers: ["ledger"],
    config: {
      node: { peer: null },
      alerts: {
        channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
        rules: [{ on: ["store.down"], channels: ["ops"] }],
      },
    },
  });
  const store = primary.url.replace(`:${primary.port}`, `:${proxy.port}`);
  let node = await workspace.start({ store });
  const client = new Client(() => node.url);
  /** Makes the job due, and returns the fence of its attempt. */
  const run = async () => {
    await eventually(async () => {
      const { status } = await client.request("/job/pay", RUN_NOW);
      return status < 500 || undefined;
    }, { what: "a store that takes the change" });
    await client.reach("pay", "completed");
    return Number((await workspace.ledger()).at(-1)?.split(" ")[3]);
  };
  const job = { id: "pay", name: "ledger", delay: "1h" };
  await client.submitAll([job]);
  await using second = await fork();
  await using third = await fork();
  await node.end();
  node = await workspace.start({ store });
  const fences = [await run()];
  assert.ok(fences[0]! < 10, "the restart of a node alone makes no fence leap");

  serving = second;
  await primary.kill();
  fences.push(await run());
  assert.ok(fences[1]! > fences[0]!, `fences after a failover: ${fences}`);
  await node.line(({ message }) => /may have lost/.test(`${message}`), { what: "the warning" });
  await eventually(() => receiver.requests.find(({ text }) => /may have lost/.test(text)), {
    what: "an alert about the lost writes",
  });

  // This time no node sees it happen.
  await node.end("SIGKILL");
  serving = third;
  node = await workspace.start({ store });
  const stream = await fetch(`${node.url}/job/pay/events`);
  fences.push(await run());
  let events = "";
  for await (const text of stream.body!.pipeThrough(new TextDecoderStream())) {
    if ((events += text).includes('"completed"')) break;
  }
  assert.ok(fences[2]! > fences[1]!, `fences after a restart: ${fences}`);
  return events;
}
