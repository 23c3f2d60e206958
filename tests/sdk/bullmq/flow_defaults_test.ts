/** The warning for a flow's job that lacks its queue's `defaultJobOptions`. */
import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { FlowProducer, Queue } from "../../../sdk/typescript/bullmq.ts";
import { Workspace } from "../../support/workspace.ts";

Deno.test("a flow warns once for each queue whose default options its jobs lack", async () => {
  await using workspace = await Workspace.create();
  const connection = { url: (await workspace.start()).url };
  const warnings: string[] = [];
  const hear = ({ code, message }: Error & { code?: string }) =>
    code === "flow-defaults" && warnings.push(message);
  process.on("warning", hear);
  using _ = { [Symbol.dispose]: () => void process.off("warning", hear) };
  const after = async (adding: Promise<unknown>) => {
    await adding;
    await setImmediate();
    return warnings.splice(0).map((text) => text.match(/queue (.*) from that/)?.[1]);
  };
  const defaultJobOptions = { attempts: 4, backoff: 100 };
  const queues = ["a", "b"].map((name) => new Queue(name, { connection, defaultJobOptions }));
  const flows = new FlowProducer({ connection });
  const tree = (queueName: string, opts = {}) => ({
    name: "parent",
    queueName: "plain",
    children: [{ name: "child", queueName, opts }],
  });

  assert.deepEqual(await after(flows.add(tree("a", { attempts: 1, backoff: 5 }))), []);
  const queuesOptions = { a: { defaultJobOptions } };
  assert.deepEqual(await after(flows.add(tree("a"), { queuesOptions })), []);
  assert.deepEqual(await after(flows.add(tree("a"))), ["bull:a doesn't get attempts, backoff"]);
  queues.push(new Queue("a", { connection, defaultJobOptions }));
  assert.deepEqual(await after(flows.add(tree("a"))), []);
  const bulk = flows.addBulk([tree("b", { attempts: 2 }), tree("b")]);
  assert.deepEqual(await after(bulk), ["bull:b doesn't get backoff"]);
  await Promise.all([flows, ...queues].map((one) => one.close()));
});
