/** Clients with three addresses, in each language, while the packets of the host that they use are lost. */
import assert from "node:assert/strict";
import { ok, payloads, submission } from "../sdk/conformance/failover_cases.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { eventually } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";
import { A, B, C, canHaveSite, HTTP_PORT, Site, STRAY } from "./site.ts";

const ignore = !await canHaveSite();
/** The promised time, which only the long form checks. */
const GOES_ON_MS_MAX = 10_000;
const JOBS = Array.from({ length: 10 }, (_, n) => `job ${n}`);

/** The clients run on {@link STRAY}, and begin at the node on {@link A}. */
const SILENCES: Record<string, (site: Site) => Promise<void>> = {
  "the node gets the requests, but its answers are lost": ({ parts }) =>
    parts.network.breakOneWay({ from: [A], to: [STRAY] }, { kind: "silent" }),
  "the node's host vanishes": (site) => site.vanish(A),
};

/** Starts clients at the first of `urls`. The returned function makes their calls, once that host is silent. */
async function connect(scene: Scene, urls: readonly string[]) {
  const start = () => scene.client({ urls });
  // The first of them makes no call until then.
  const [unused, waiter, sender] = [start(), start(), start()];
  await scene.worker();
  const id = await scene.script([{ op: "wait", kind: "signal", signal: "go" }]);
  for (const client of [waiter, sender]) await ok(client, { call: "get", id });
  const result = waiter.call({ call: "result", id });
  return async () => {
    const beganMs = performance.now();
    const timed = (call: Promise<unknown>) =>
      call.then(() => Math.round(performance.now() - beganMs));
    const times = await Promise.all([
      ok(sender, { call: "together", jobs: JOBS.map((name) => submission(scene, name)) }),
      ok(unused, { call: "signal", id, name: "go", payload: 1 }),
      result.then((answer) => assert.deepEqual(answer, { ok: [{ body: 1 }] })),
    ].map(timed));
    assert.deepEqual((await payloads(scene)).filter((one) => typeof one === "string"), JOBS);
    if (!LONG) return;
    const [submissions, firstCall, wait] = times;
    const text = `${scene.queue}, in ms: ${JSON.stringify({ submissions, firstCall, wait })}`;
    console.log(text);
    assert.ok(Math.max(...times) < GOES_ON_MS_MAX, text);
  };
}

Deno.test(
  "clients go on when their host is silent, and each job exists once",
  { ignore },
  async (test) => {
    const commands = await Promise.all(LANGUAGES.map((language) => commandOf(language)));
    await using site = await Site.start("redis");
    const { machines, network } = site.parts;
    const urls = [A, B, C].map((machine) => `http://${machines[machine]?.address}:${HTTP_PORT}`);
    for (const [round, [title, begin]] of Object.entries(SILENCES).entries()) {
      await test.step(title, async () => {
        await using cleanUp = new AsyncDisposableStack();
        await eventually(async () => (await site.unwell()).length === 0 || undefined, {
          what: "a whole cluster",
        });
        const calls = await Promise.all(LANGUAGES.map(({ name, settings }, at) => {
          const command = [...machines[STRAY]!.through, ...commands[at]!];
          const scene = new Scene({ nodes: urls.slice(1), command, settings }, `${name}-${round}`);
          return connect(cleanUp.use(scene), urls);
        }));
        cleanUp.defer(() => network.mend());
        await begin(site);
        const ends = await Promise.allSettled(calls.map((call) => call()));
        for (const end of ends) if (end.status === "rejected") throw end.reason;
      });
    }
  },
);
