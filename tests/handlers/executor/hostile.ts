/** One handler for every way in which user code goes wrong; `payload` names it. */
const held: unknown[] = [];

/** Holds the thread like an endless loop, without using a processor. */
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);

/** `port`: of the test's server; `file`: the test's. */
type Act = (target: { readonly port: number; readonly file: string }) => unknown;
const acts: Record<string, Act> = {
  "sync-loop": () => {
    for (;;);
  },
  // Shortly before the end of the grace period, with a time-out of 400 ms.
  "last-loop": async () => {
    await new Promise((next) => setTimeout(next, 640));
    for (;;);
  },
  "microtask-loop": async () => {
    for (;;) await null;
  },
  "async-loop": async () => {
    for (;;) await new Promise((next) => setTimeout(next, 1));
  },
  block,
  "late-block": async () => {
    await new Promise((next) => setTimeout(next, 20));
    block();
  },
  "block-later": async () => {
    const { writeSync } = await import("node:fs");
    setTimeout(() => {
      writeSync(1, "blocking\n");
      block();
    }, 20);
  },
  "heap": () => {
    for (;;) held.push(new Array(1_000).fill(held.length));
  },
  "off-heap": () => {
    for (;;) held.push(new Uint8Array(16 * 1024 * 1024).fill(1));
  },
  "exit": () => Deno.exit(3),
  "process-exit": () => {
    (globalThis as unknown as { process: { exit(code: number): void } }).process.exit(3);
  },
  "process-abort": () => {
    (globalThis as unknown as { process: { abort(): void } }).process.abort();
  },
  "close": () => (globalThis as unknown as { close(): void }).close(),
  "rejection": async () => {
    Promise.reject(new RangeError("nobody waits"));
    await new Promise((next) => setTimeout(next, 5_000));
  },
  "timer-throw": async () => {
    setTimeout(() => {
      throw new RangeError("in a timer");
    }, 1);
    await new Promise((next) => setTimeout(next, 5_000));
  },
  "throw-text": () => {
    throw "just text";
  },
  "throw-null": () => {
    throw null;
  },
  "throw-proxy": () => {
    throw new Proxy({}, {
      get() {
        throw new Error("trap");
      },
    });
  },
  "huge-message": () => {
    throw new Error("x".repeat(100_000_000));
  },
  "huge-text": () => "x".repeat(500_000_000),
  "huge-array": () => new Array(1_000_000_000),
  "huge-filled-array": () => new Array(5_000_000).fill(1),
  "huge-bytes": () => new Uint8Array(1_000_000_000),
  "cycle": () => {
    const ring: Record<string, unknown> = {};
    ring.self = ring;
    return ring;
  },
  "bigint": () => ({ n: 10n }),
  "function": () => () => 1,
  "symbol": () => Symbol("s"),
  "endless-json": () => ({
    toJSON() {
      return { a: this, b: [this] };
    },
  }),
  "read": ({ file }) => Deno.readTextFileSync(file),
  "write": ({ file }) => Deno.writeTextFileSync(file, "x"),
  "connect": ({ port }) => Deno.connect({ hostname: "127.0.0.1", port }),
  "listen": () => Deno.listen({ hostname: "127.0.0.1", port: 0 }),
  "fetch": ({ port }) => fetch(`http://127.0.0.1:${port}/`),
  "env": () => Deno.env.toObject(),
  "run": () => new Deno.Command("id").outputSync(),
  "kill": () => Deno.kill(Deno.ppid, "SIGKILL"),
  "ffi": () => Deno.dlopen("libc.so.6", {}),
  "import-file": ({ file }) => import(["file://", file].join("")),
  "import-remote": ({ port }) => import(`http://127.0.0.1:${port}/x.js`),
  "worker": () => new Worker("data:text/javascript,for(;;);", { type: "module" }),
  "post": () => (globalThis as unknown as { postMessage(m: unknown): void }).postMessage("x"),
  "patch-json": () => {
    JSON.stringify = () => "1";
  },
  "patch-array": () => {
    Array.prototype.push = () => 0;
  },
  "patch-promise": () => {
    Promise.prototype.then = () => new Promise(() => {});
  },
  "patch-object": () => {
    (Object.prototype as { then?: unknown }).then = 1;
  },
  "patch-map": () => {
    Map.prototype.get = () => undefined;
  },
  "patch-port": () => {
    MessagePort.prototype.postMessage = () => {};
  },
  "patch-timers": () => {
    (globalThis as { setTimeout: unknown }).setTimeout = null;
  },
  "patch-text": () => {
    for (const owner of [RegExp.prototype, String.prototype]) spoil(owner);
  },
  "patch-everything": () => {
    for (const owner of BUILT_INS) spoil(owner);
  },
};

const BUILT_INS: readonly object[] = [
  ...[Array, EventTarget, Map, MessagePort, Promise, Set, WeakMap],
].flatMap((constructor) => [constructor, constructor.prototype])
  .concat([Atomics, JSON, Math, Number, Object, Reflect]);

const { defineProperty, entries, getOwnPropertyDescriptors } = Object;

/** Replaces every method of `owner` by one that fails. */
function spoil(owner: object): void {
  const value = () => {
    throw new Error("spoiled");
  };
  for (const [key, property] of entries(getOwnPropertyDescriptors(owner))) {
    if (typeof property.value !== "function" || !property.configurable) continue;
    if (key !== "constructor") defineProperty(owner, key, { ...property, value });
  }
}

export default {
  name: "hostile",
  grace: "300ms",
  run(
    ctx: { log(text: string): void },
    payload: string | { act: string; port: number; file: string; announce?: boolean },
  ) {
    const order = typeof payload === "string" ? { act: payload, port: 0, file: "" } : payload;
    if (order.announce) ctx.log("announced");
    const act = acts[order.act];
    if (!act) throw new Error(`no act ${order.act}`);
    return act(order);
  },
};
