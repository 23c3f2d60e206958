import assert from "node:assert/strict";
import { addressOf } from "../bullmq/link.ts";
import { type Client, createClient } from "../client.ts";
import { addressesOf } from "./addresses.ts";

/** A client of the nodes a and b. `atA` answers for a; b accepts everything. */
function setup(atA: (path: string) => Response, url = ["http://a", "http://b"]) {
  const asked: string[] = [];
  const answer: typeof fetch = async (input) => {
    const { hostname, pathname } = new URL(String(input));
    asked.push(hostname + pathname);
    await undefined;
    if (hostname === "a") return atA(pathname);
    return Response.json({ id: "j", workers: [], jobs: [{ index: 0, id: "j" }], errors: [] });
  };
  return { asked, client: createClient({ url, fetch: answer, wait: () => Promise.resolve() }) };
}

/** Replaces the wall clock and the monotonic one. */
function fakeClocks() {
  const real = [Date.now, performance.now] as const;
  const clocks = {
    wallMs: Date.now(),
    monotonicMs: Math.ceil(performance.now()),
    pass(ms: number) {
      clocks.wallMs += ms;
      clocks.monotonicMs += ms;
    },
    [Symbol.dispose]: () => void ([Date.now, performance.now] = real),
  };
  [Date.now, performance.now] = [() => clocks.wallMs, () => clocks.monotonicMs];
  return clocks;
}

function broken(path: string): Response {
  if (path === "/readyz") return Response.json({});
  throw new TypeError("connection reset");
}

Deno.test("addressesOf() splits a text only where an address begins", () => {
  assert.deepEqual(addressesOf("http://a/x,y , HTTPS://b"), ["http://a/x,y", "HTTPS://b"]);
  assert.deepEqual(addressesOf(addressOf({ url: "http://a,http://b" }).url), [
    "http://a",
    "http://b",
  ]);
});

Deno.test("a client with a list of one address checks nothing", async () => {
  const { asked, client } = setup(() => new Response("", { status: 503 }), ["http://a"]);
  await assert.rejects(client.workers(), { status: 503 });
  assert.deepEqual(new Set(asked), new Set(["a/workers"]));
});

Deno.test("a client refuses an empty list, and a list with a wrong address", async () => {
  await assert.rejects(createClient({ url: [] }).workers(), /the url is an empty list/);
  const client = createClient({ url: ["http://127.0.0.1:1", "127.0.0.1:2"] });
  await assert.rejects(client.workers(), { name: "UnsendableError" });
  for (
    const url of [
      "http://127.0.0.1:1,127.0.0.1:2",
      "http://127.0.0.1:1,",
      "http://127.0.0.1:1, http://127.0.0.1:2/ ,",
    ]
  ) {
    await assert.rejects(createClient({ url }).workers(), /a comma that no http/);
  }
});

Deno.test("calls that could take effect twice or undo a later one fail with their node's address, and the next call moves", async () => {
  const calls: ((client: Client) => Promise<unknown>)[] = [
    (client) => client.submit("n", 1, { debounce: { key: "k", wait: "1s" } }),
    (client) => client.submit("n", 1, { unique: { key: "k" } }),
    (client) => client.schedules.trigger("s"),
    (client) => client.job("j").retry(),
    (client) => client.job("j").cancel(),
    (client) => client.job("j").revoke(),
    (client) => client.queues.put("q", { concurrency: 1 }),
    (client) => client.matching({ queue: "q" }).apply("retry"),
  ];
  for (const call of calls) {
    const { asked, client } = setup(broken);
    await assert.rejects(call(client), { name: "UnreachableError", url: "http://a" });
    await client.workers();
    assert.deepEqual(asked.filter((one) => /^b\/(?!readyz)/.test(one)), ["b/workers"]);
  }
});

Deno.test("a list leaves a node that refuses its jobs one by one, and is no longer ready", async () => {
  let isReady = true;
  const { asked, client } = setup((path) => {
    if (path === "/readyz") return new Response("", { status: isReady ? 200 : 503 });
    isReady = false;
    return Response.json({ jobs: [], errors: [{ index: 0, status: 503 }] });
  });
  assert.equal((await client.submitMany([{ name: "n" }]))[0]?.kind, "accepted");
  assert.deepEqual(asked.filter((one) => one.endsWith("/jobs")), ["a/jobs", "b/jobs"]);
});

Deno.test("a write that came too late is sent again within its attempt, and slow links have more time for a minute (client.N4)", async () => {
  using clocks = fakeClocks();
  let uploadMs = 7_000;
  const allowed: number[] = [];
  const answer: typeof fetch = async (input, init) => {
    if (String(input).endsWith("/readyz")) {
      return Response.json({}, { headers: { "node-time": String(clocks.monotonicMs) } });
    }
    await new Promise((resolve) => setTimeout(resolve)); // A check that is under way ends first.
    allowed.push(Number(new Headers(init?.headers).get("arrive-by")) - clocks.monotonicMs);
    clocks.pass(uploadMs);
    if (uploadMs <= allowed.at(-1)!) return Response.json({ id: "j" });
    return Response.json({ type: "urn:orrery:problem:late-request", status: 503 }, { status: 503 });
  };
  const client = createClient({ url: ["http://a", "http://b"], fetch: answer, attempts: 1 });
  for (uploadMs of [7_000, 7_000, 60_000, 1]) {
    await client.submit("n", 1).catch(({ kind }) => assert.equal(kind, "late-request"));
  }
  assert.deepEqual(allowed, [4_000, 14_000, 14_000, 14_000, 30_000, 4_000]);
});

Deno.test("deadlines follow the node's clock after a suspension, and after ours has drifted (client.N7)", async () => {
  for (const url of [["http://a"], ["http://a", "http://b"]]) {
    using clocks = fakeClocks();
    let nodeMs = clocks.wallMs;
    const allowed: number[] = [];
    const answer: typeof fetch = async (input, init) => {
      await undefined;
      const headers = { "node-time": String(nodeMs) };
      if (String(input).endsWith("/readyz")) return Response.json({}, { headers });
      allowed.push(Number(new Headers(init?.headers).get("arrive-by")) - nodeMs);
      const late = { type: "urn:orrery:problem:late-request", status: 503, nodeTime: nodeMs };
      if (allowed.at(-1)! < 0) return Response.json(late, { status: 503 });
      return Response.json({ id: "j" }, allowed.at(-1)! > 150_000 ? { headers } : {});
    };
    const client = createClient({ url, fetch: answer, attempts: 1 });
    await client.submit("n", 1);
    clocks.wallMs += 600_000;
    nodeMs += 600_000;
    await client.submit("n", 1);
    clocks.pass(3_600_000);
    nodeMs += 3_540_000;
    for (const n of [1, 2]) await client.submit("n", n);
    const wanted = url.length > 1 ? [4, 4, 4, 4] : [120, -480, 120, 180, 120];
    assert.deepEqual(allowed, wanted.map((seconds) => 1_000 * seconds));
  }
});

Deno.test("any call goes on if no address of a host's name could be reached, but not if a connection broke", async () => {
  const error = (code: string, syscall: string) => Object.assign(new Error(), { code, syscall });
  const all = [error("ENETUNREACH", "connect"), error("EHOSTUNREACH", "connect")];
  for (const cause of [new AggregateError(all), error("EHOSTUNREACH", "read")]) {
    const { client } = setup((path) => {
      if (path === "/readyz") return Response.json({});
      throw new TypeError("fetch failed", { cause });
    });
    const isDone = await client.job("j").cancel().then(() => true, () => false);
    assert.equal(isDone, cause instanceof AggregateError);
  }
});

Deno.test("the url of a client's options is still text for programs that read it", () => {
  const options: Parameters<typeof createClient>[0] = { url: "http://a" };
  const same: ConstructorParameters<typeof Client>[0] = options;
  assert.equal(options.url.toUpperCase(), same.url.toUpperCase());
});

Deno.test("with several addresses, the signals for a job keep the order of their calls (client.R7)", async () => {
  for (const url of [["http://a", "http://b"], ["http://a"]]) {
    const got: unknown[] = [];
    let failures = 1;
    const answer: typeof fetch = async (input, init) => {
      await undefined;
      if (String(input).endsWith("/readyz")) return Response.json({});
      if (failures-- > 0) throw new TypeError("connection reset");
      got.push(JSON.parse(String(init?.body)));
      return Response.json({ id: "j" });
    };
    const wait = () => new Promise<void>((resolve) => setTimeout(resolve));
    const client = createClient({ url, fetch: answer, wait });
    const stop = new AbortController();
    const calls = [
      client.job("j").signal("s", 1),
      client.job("j").signal("s", "aborted", { signal: stop.signal }).catch(() => {}),
      client.job("j").signal("s", 2),
      client.job("other").signal("s", "other"),
    ];
    stop.abort();
    await Promise.all(calls);
    // With one address, no call waits for another.
    if (url.length === 1) assert.equal(got.at(-1), 1);
    else assert.deepEqual(got, ["other", 1, 2]);
  }
});

Deno.test("a client asks the other addresses once, and gives that up when it is idle (client.N5)", async () => {
  const givenUp = Promise.withResolvers<void>();
  let asked = 0;
  const answer: typeof fetch = (input, init) => {
    if (new URL(String(input)).hostname === "a") {
      return Promise.resolve(Response.json({ workers: [], ready: true }));
    }
    asked++;
    init?.signal?.addEventListener("abort", () => givenUp.resolve());
    return new Promise(() => {});
  };
  const client = createClient({ url: "http://a,http://b", fetch: answer });
  await client.workers();
  await givenUp.promise;
  await client.workers();
  assert.equal(asked, 1);
});

Deno.test("a node without an API isn't called too old for unique keys", async () => {
  const detail = "this node only runs jobs and has no API: use a node with the gateway role";
  const problem = { type: "urn:orrery:problem:no-such-route", status: 404, detail };
  const { client } = setup(() => Response.json(problem, { status: 404 }), ["http://a"]);
  await assert.rejects(client.findUnique("k"), /gateway role/);
});
