import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Redis } from "../../../deps.ts";
import { TIME_LIMITS } from "./time_limits.ts";

/** A client of a server that calls `answer` for each piece of data. */
async function connected(answer: (socket: Socket) => void) {
  const server = createServer((socket) => {
    socket.on("data", () => answer(socket)).on("error", () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = new Redis((server.address() as AddressInfo).port, "127.0.0.1", {
    ...TIME_LIMITS,
    protocol: 2,
    enableReadyCheck: false,
    disableClientInfo: true,
    retryStrategy: () => null,
  });
  await once(client, "ready");
  const close = () => void (client.disconnect(), server.close());
  return { client, [Symbol.dispose]: close };
}

Deno.test("a silent server's command times out, and its connection is closed", async () => {
  let answers = 1;
  using scene = await connected((socket) => answers-- > 0 && socket.write("+PONG\r\n"));
  assert.equal(await scene.client.ping(), "PONG");
  const failed = once(scene.client, "error");
  await assert.rejects(scene.client.ping(), /Command timed out/);
  assert.match((await failed)[0].message, /Socket timeout/);
});

Deno.test("a connection on which an answer trickles in stays open when its command times out", async () => {
  let trickle: ReturnType<typeof setInterval> | undefined;
  using scene = await connected((socket) => {
    socket.write("$100000\r\n");
    trickle = setInterval(() => socket.write("x"), 10);
  });
  await assert.rejects(scene.client.get("large"), /Command timed out/);
  clearInterval(trickle);
  assert.equal(scene.client.stream.destroyed, false);
});

Deno.test("a new connection stays open while it is idle, although the one before owed an answer", async () => {
  let pieces = 0;
  using scene = await connected((socket) =>
    pieces++ === 0 ? socket.destroy() : socket.write("+PONG\r\n")
  );
  await assert.rejects(scene.client.ping(), /Connection is closed/);
  await scene.client.connect();
  assert.equal(await scene.client.ping(), "PONG");
  // All earlier limits run out before this one.
  using silent = await connected(() => {});
  silent.client.on("error", () => {});
  await assert.rejects(silent.client.ping(), /Command timed out/);
  assert.equal(scene.client.stream.destroyed, false);
});
