import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { freePort } from "../../bench/harness/redis.ts";
import { Fault } from "../../runtime/fault.ts";
import type { Transport } from "../../runtime/transport/port.ts";
import { ZmqTransportFixture } from "../../runtime/transport/testing/zmq_transport_fixture.ts";
import { eventually, pause } from "../support/eventually.ts";
import { dial, frameOf, shakeHands, writeAll } from "../support/zmtp.ts";

const DEADLINE_MS = 60_000;
const CHILD = fileURLToPath(new URL("./transport_echo_child.ts", import.meta.url));

/** Starts another process with a transport at `bind`; resolves once it listens. */
async function startEcho(bind: string) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", CHILD, bind],
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const reader = child.stdout.getReader();
  const { value } = await reader.read();
  const input = child.stdin.getWriter();
  const kill = async () => {
    child.kill("SIGKILL");
    await input.abort();
    await reader.cancel();
    await child.status;
  };
  return {
    address: new TextDecoder().decode(value).trim(),
    pid: child.pid,
    child,
    reader,
    input,
    kill,
  };
}

/** Repeats an ask until it is answered: messages sent on a broken connection are lost, as the port says. */
function askUntilAnswered(transport: Transport, to: string): Promise<unknown> {
  let deadlineMs = 0;
  const ask = () => transport.ask(to, "pid", null, { deadlineMs: deadlineMs += 200 });
  return eventually(() => ask().catch(() => undefined), { what: `an answer of ${to}` });
}

Deno.test("transports of two processes answer each other", async () => {
  const fixture = new ZmqTransportFixture();
  const a = await fixture.open("a");
  const echo = await startEcho("127.0.0.1:0");
  try {
    const bodies = Array.from({ length: 2_000 }, (_, n) => ({ n, text: "x".repeat(n % 300) }));
    const asks = bodies.map((body) =>
      a.ask(echo.address, "echo", body, { deadlineMs: DEADLINE_MS })
    );
    assert.deepEqual(await Promise.all(asks), bodies);
  } finally {
    await echo.kill();
    await fixture.close();
  }
});

Deno.test("a transport reaches a process that was killed and started again", async () => {
  const fixture = new ZmqTransportFixture();
  const a = await fixture.open("a");
  const first = await startEcho(`127.0.0.1:${freePort()}`);
  assert.equal(await askUntilAnswered(a, first.address), first.pid);
  await first.kill();
  await assert.rejects(
    a.ask(first.address, "pid", null, { deadlineMs: 300 }),
    (fault) => fault instanceof Fault && ["timeout", "unavailable"].includes(fault.code),
  );
  const second = await startEcho(first.address);
  try {
    assert.equal(await askUntilAnswered(a, second.address), second.pid);
  } finally {
    await second.kill();
    await fixture.close();
  }
});

Deno.test("a busy process survives a sender that sends very much and disconnects", async () => {
  const fixture = new ZmqTransportFixture();
  const a = await fixture.open("a");
  const echo = await startEcho("127.0.0.1:0");
  try {
    const stranger = await dial(echo.address);
    await shakeHands(stranger);
    const blocked = a.ask(echo.address, "block", null, { deadlineMs: DEADLINE_MS });
    await echo.reader.read();
    await writeAll(stranger, ...Array.from({ length: 500 }, () => frameOf(new Uint8Array(3))));
    // It disconnects with an unread heartbeat, so that the connection breaks; the next one is due while the thread is
    // blocked.
    await pause(2_500);
    stranger.close();
    await pause(2_800);
    await echo.input.write(new Uint8Array(1));
    await blocked;
    assert.equal(await askUntilAnswered(a, echo.address), echo.pid);
  } finally {
    await echo.kill();
    await fixture.close();
  }
});

Deno.test("asking a stopped process ends at the deadline, and works when it goes on", async () => {
  const fixture = new ZmqTransportFixture();
  const a = await fixture.open("a");
  const echo = await startEcho("127.0.0.1:0");
  try {
    assert.equal(await askUntilAnswered(a, echo.address), echo.pid);
    echo.child.kill("SIGSTOP");
    const beganMs = performance.now();
    await assert.rejects(
      a.ask(echo.address, "pid", null, { deadlineMs: 300 }),
      (fault) => fault instanceof Fault && fault.code === "timeout",
    );
    const tookMs = performance.now() - beganMs;
    assert.ok(tookMs >= 295, `${tookMs} ms`);
    echo.child.kill("SIGCONT");
    assert.equal(await askUntilAnswered(a, echo.address), echo.pid);
  } finally {
    await echo.kill();
    await fixture.close();
  }
});
