/**
 * PublishingSteps: what a real node must not publish: a second message of an at-most-once job, and any for a handler
 * that may not reach the broker.
 * @module
 */
import assert from "node:assert/strict";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";
import { bodiesIn, type Steps } from "./contract.ts";
import { untilConnected } from "./node_steps.ts";
import type { Place, TestBroker } from "./test_broker.ts";

/** A node whose connection `main` goes through the server's lossy proxy. */
export interface Scene<Server extends TestBroker = TestBroker> {
  readonly server: Server;
  readonly client: Client;
  /** Waits for an alert that contains `text`. */
  alerted(text: string): Promise<unknown>;
}

const sender = (name: string, net: unknown) => `
export default {
  name: "${name}",
  permissions: { net: ${JSON.stringify(net)} },
  async run(ctx, { way, name, payload }) {
    if (way === "callEach") await ctx.callEach(name, [payload]);
    else if (way === "undo") await ctx.step("book", () => payload, { undo: name });
    else await ctx[way](name, payload);
  },
};`;

/** `more`: what else one kind of broker must show with the same node. */
export function publishingSteps<Server extends TestBroker>(
  more?: (scene: Scene<Server>) => Promise<void>,
): Steps<Server> {
  return {
    "at-most-once jobs never publish twice, and handlers only where they may connect": async (
      server,
    ) => {
      await using receiver = Receiver.start();
      await using workspace = await Workspace.create({
        config: {
          alerts: {
            channels: { ops: { type: "webhook", url: receiver.url, allowPrivate: true } },
            rules: [{ on: ["connection.down"], channels: ["ops"] }],
          },
          connections: { main: server.lossyConnection },
        },
      });
      await workspace.writeHandler("closed", sender("closed", false));
      await workspace.writeHandler("open", sender("open", [`127.0.0.1:${server.lossy.port}`]));
      const { node, client } = await workspace.serve({ env: server.env });
      const alerted = (text: string) =>
        eventually(() => receiver.requests.find((one) => one.text.includes(text)), {
          what: `an alert with the text ${text}`,
        });
      const scene = { server, client, alerted };
      await publishFromHandlers(scene);
      await loseAnswers(scene);
      await more?.(scene);
      assert.deepEqual(await node.end(), { code: 0, signal: null });
      assert.equal(node.errors, "");
    },
  };
}

/** A job that publishes `body` at most once. */
export function jobOnce({ type }: TestBroker, place: Place, body: string) {
  const payload = { connection: "main", ...place.target("k"), body };
  return { name: type, delivery: "at-most-once", payload } as const;
}

async function loseAnswers({ server, client }: Scene): Promise<void> {
  const place = await server.create("lost-answers");
  for (const [body, count] of [["loses-one", 1], ["loses-two", 2]] as const) {
    await untilConnected(client);
    server.lossy.lose(body, count);
    const job = await client.finish((await client.submit(jobOnce(server, place, body))).id);
    // A request is only repeated for Kafka, which recognises it.
    const expected = server.type === "kafka" ? ["completed", 0] : ["failed", count - 1];
    assert.deepEqual([job.state, server.lossy.left], expected, JSON.stringify(job));
    assert.equal(job.attempts.length, 1);
    // A node that has not yet seen the loss of its connection sees it now.
    await client.finish((await client.submit(jobOnce(server, place, "between"))).id);
  }
  const bodies = (await bodiesIn(server, place)).filter((body) => body !== "between");
  assert.deepEqual(bodies, ["loses-one", "loses-two"]);
}

async function publishFromHandlers({ server, client }: Scene): Promise<void> {
  const place = await server.create("handlers");
  const run = async (handler: string, way: string) => {
    const { name, payload } = jobOnce(server, place, `${handler} ${way}`);
    const { id } = await client.submit({ name: handler, payload: { way, name, payload } });
    return await client.finish(id);
  };
  for (const way of ["submit", "call", "callEach", "undo"]) {
    const { state, error } = await run("closed", way);
    assert.equal(state, "failed", way);
    const needed = `needs the permission \`net: ["127.0.0.1:${server.lossy.port}"]\``;
    assert.ok(error?.message.includes(needed), error?.message);
  }
  assert.equal((await run("open", "call")).state, "completed");
  assert.deepEqual(await bodiesIn(server, place), ["open call"]);
}
