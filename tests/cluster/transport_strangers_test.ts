import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { Refusal } from "../../runtime/transport/refusals.ts";
import { ZmqTransportFixture } from "../../runtime/transport/testing/zmq_transport_fixture.ts";
import type { ZmqTransport } from "../../runtime/transport/zmq/driver.ts";
import { eventually } from "../support/eventually.ts";
import { claim, dial, frameOf, readToEnd, shakeHands, writeAll } from "../support/zmtp.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { fingerprintOf, parseKeys } from "../../runtime/transport/zmq/keys.ts";

const DEADLINE_MS = 60_000;
const cluster = await newKeyPair();
const clusterKeys = parseKeys(keyFileText(cluster), "cluster.key", []);

/** A node that counts handled messages, and an allowed peer. */
async function setup(keys = true, allowed: readonly string[] = []) {
  const curve = keys ? parseKeys(keyFileText(cluster), "cluster.key", allowed) : undefined;
  const [fixture, friends] = [new ZmqTransportFixture(curve), new ZmqTransportFixture(curve)];
  const node = await fixture.open("node");
  const friend = await friends.open("friend");
  const handled: unknown[] = [];
  node.serve("note", (body) => handled.push(body));
  const asked = () => friend.ask(node.address, "note", "friend", { deadlineMs: DEADLINE_MS });
  const close = async () => {
    await friends.close();
    await fixture.close();
  };
  return { fixture, node, friend, handled, asked, close };
}

/** Waits until `reason` was counted; it must have been logged once, and the node must still answer its peer. */
async function refusedAndServing(
  { fixture, node, asked }: Awaited<ReturnType<typeof setup>>,
  reason: Refusal,
  times = 1,
): Promise<void> {
  await eventually(() => node.refusals.of(reason) >= times || undefined, { what: reason });
  const lines = fixture.logged.filter(({ fields }) => fields["reason"] === reason);
  assert.equal(lines.length, 1, `${reason} is logged once`);
  assert.equal(typeof await asked(), "number");
}

function failsUndelivered(transport: ZmqTransport, to: string): Promise<void> {
  return assert.rejects(
    transport.ask(to, "note", "stranger", { deadlineMs: 500 }),
    (fault) => fault instanceof Fault && fault.code === "unavailable",
  );
}

Deno.test("a peer without a key can't send anything, nor receive any ask", async () => {
  const scene = await setup();
  const strangers = new ZmqTransportFixture();
  const stranger = await strangers.open("node");
  await failsUndelivered(stranger, scene.node.address);
  await failsUndelivered(scene.node, stranger.address);
  await refusedAndServing(scene, "handshake");
  assert.deepEqual(scene.handled, ["friend"]);
  await strangers.close();
  await scene.close();
});

Deno.test("a peer with an unknown key can't send anything", async () => {
  const scene = await setup();
  const text = `${keyFileText(await newKeyPair())}server = ${cluster.publicKey}\n`;
  const strangers = new ZmqTransportFixture(parseKeys(text, "stranger.key", []));
  await failsUndelivered(await strangers.open("stranger"), scene.node.address);
  await refusedAndServing(scene, "key");
  assert.deepEqual(scene.handled, ["friend"]);
  await strangers.close();
  await scene.close();
});

Deno.test("a node of another cluster can't send anything, and gets no asks", async () => {
  const scene = await setup();
  const others = new ZmqTransportFixture(
    parseKeys(keyFileText(await newKeyPair()), "other.key", []),
  );
  const other = await others.open("other");
  await failsUndelivered(other, scene.node.address);
  await failsUndelivered(scene.node, other.address);
  await refusedAndServing(scene, "handshake");
  await others.close();
  await scene.close();
});

Deno.test("an allowed key may ask, but not under the name of a node", async () => {
  const tool = await newKeyPair();
  const scene = await setup(true, [tool.publicKey]);
  await scene.asked();
  const text = `${keyFileText(tool)}server = ${cluster.publicKey}\n`;
  const tools = new ZmqTransportFixture(parseKeys(text, "tool.key", []));
  const ask = async (name: string) => {
    const transport = await tools.open(name);
    return await transport.ask(scene.node.address, "note", name, { deadlineMs: DEADLINE_MS });
  };
  assert.equal(await ask("tool"), 2);
  const unanswered = assert.rejects(
    ask("friend"),
    (fault) => fault instanceof Fault && fault.code === "timeout",
  );
  await refusedAndServing(scene, "stolen-name");
  assert.deepEqual(scene.handled, ["friend", "tool", "friend"]);
  await tools.close();
  await unanswered;
  await scene.close();
});

Deno.test("with two keys, a link follows the one that its peer listens with", async () => {
  const [fresh, tool] = [await newKeyPair(), await newKeyPair()];
  const listening = new Map<string, string>();
  await using stack = new AsyncDisposableStack();
  const open = async (name: string, file: string, address = "127.0.0.1:0") => {
    const keys = parseKeys(file, "cluster.key", [tool.publicKey]);
    const fixture = new ZmqTransportFixture(keys, (address) => listening.get(address));
    stack.defer(() => fixture.close());
    const transport = await fixture.open(name, { address });
    transport.serve("note", () => name);
    return transport;
  };
  const ask = (from: ZmqTransport, to: ZmqTransport) =>
    from.ask(to.address, "note", null, { deadlineMs: DEADLINE_MS });
  const added = keyFileText(cluster, { next: fresh.secretKey });
  const [a, before] = [await open("a", added), await open("b", added)];
  listening.set(a.address, fingerprintOf(cluster));
  assert.deepEqual([await ask(a, before), await ask(before, a)], ["b", "a"]);

  // The same name and address with the other key, which `a` learns late.
  await before.close();
  const b = await open("b", keyFileText(fresh, { previous: cluster.secretKey }), before.address);
  await eventually(() => b.refusals.of("handshake") > 0 || undefined, { what: "the wrong key" });
  const waiting = ask(a, b);
  assert.equal(await ask(b, a), "a");
  listening.set(b.address, fingerprintOf(fresh));
  assert.deepEqual(await Promise.all([waiting, ask(a, b)]), ["b", "b"]);
  // Its session ends before its last messages.
  listening.delete(b.address);
  assert.equal(await ask(a, b), "b");

  const server = `server = ${fresh.publicKey}`;
  assert.equal(await ask(await open("tool", keyFileText(tool) + server), b), "b");
  await failsUndelivered(await open("old", keyFileText(cluster) + server), b.address);
  await eventually(() => b.refusals.of("key") > 0 || undefined, { what: "the old key's refusal" });
});

Deno.test("bytes that aren't the protocol are refused, with keys and without", async () => {
  for (const keys of [true, false]) {
    const scene = await setup(keys);
    const noise = crypto.getRandomValues(new Uint8Array(10_000));
    noise[0] = 0x47;
    for (let n = 0; n < 20; n++) {
      const conn = await dial(scene.node.address);
      await writeAll(
        conn,
        n % 2 === 0 ? noise : new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n"),
      );
      // Without keys this may look like the oldest protocol, which waits for the rest of a frame.
      if (keys) await readToEnd(conn);
      else conn.close();
    }
    await refusedAndServing(scene, "handshake", 10);
    await scene.close();
  }
});

Deno.test("a frame that claims a gigabyte ends its connection before it is received", async () => {
  const scene = await setup(false);
  for (const size of [1n << 30n, (1n << 64n) - 1n]) {
    const conn = await dial(scene.node.address);
    await shakeHands(conn);
    await writeAll(conn, claim(size));
    await readToEnd(conn);
  }
  assert.equal(typeof await scene.asked(), "number");
  assert.ok(Deno.memoryUsage().rss < 1 << 30);
  await scene.close();
});

Deno.test("well-formed messages of a stranger are refused", async () => {
  const bytes = new Uint8Array([1, 2, 3]);
  const cases: [Refusal, string, Uint8Array[]][] = [
    ["garbage", "", [frameOf(bytes)]],
    ["frames", "", [frameOf(bytes, true), frameOf(bytes, true), frameOf(bytes)]],
    ["frames", "chosen", [frameOf(bytes)]],
  ];
  for (const [reason, identity, frames] of cases) {
    const scene = await setup(false);
    const conn = await dial(scene.node.address);
    await shakeHands(conn, identity);
    await writeAll(conn, ...frames);
    await refusedAndServing(scene, reason);
    conn.close();
    await scene.close();
  }
});

Deno.test("a recorded session can't be replayed", async () => {
  const scene = await setup();
  const recorded: Uint8Array[] = [];
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const proxied = (async () => {
    const inner = await listener.accept();
    const outer = await dial(scene.node.address);
    const back = outer.readable.pipeTo(inner.writable).catch(() => {});
    const tap = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform(chunk, controller) {
        recorded.push(chunk.slice());
        controller.enqueue(chunk);
      },
    });
    await inner.readable.pipeThrough(tap).pipeTo(outer.writable).catch(() => {});
    await back;
  })();
  const victims = new ZmqTransportFixture(clusterKeys);
  const victim = await victims.open("victim");
  const { port } = listener.addr as Deno.NetAddr;
  const through = `127.0.0.1:${port}`;
  assert.equal(await victim.ask(through, "note", "once", { deadlineMs: DEADLINE_MS }), 1);
  await victims.close();
  await proxied;
  listener.close();

  const replay = await dial(scene.node.address);
  await writeAll(replay, ...recorded);
  await readToEnd(replay);
  await refusedAndServing(scene, "handshake");
  assert.deepEqual(scene.handled, ["once", "friend"]);
  await scene.close();
});

Deno.test("thousands of silent connections are closed, and don't block others", async () => {
  const scene = await setup();
  const silent: Deno.TcpConn[] = [];
  for (let n = 0; n < 2_000; n++) silent.push(await dial(scene.node.address));
  assert.equal(typeof await scene.asked(), "number");
  await Promise.all(silent.map(readToEnd));
  await refusedAndServing(scene, "handshake", 1_000);
  await scene.close();
});
