/** A sick node among real processes. The long form compares each fault with a kill, by the simulator's checker. */
import assert from "node:assert/strict";
import { compare, hasEnded, type JobFate } from "../../../sim/sick/checker.ts";
import { SETTLE_MS, WINDOW_MS } from "../../../sim/sick/plan.ts";
import { hasRedis } from "../../../tools/redis.ts";
import { eventually, pause } from "../../support/eventually.ts";
import { HAS_POSTGRES, PostgresProcess } from "../../support/postgres_process.ts";
import { folderOfRelease, type Release } from "../../support/previous_release.ts";
import { RedisProcess } from "../../support/redis_process.ts";
import { LONG } from "../../support/test_length.ts";
import { Load } from "./load.ts";
import { type Site, startSite, type Store } from "./site.ts";

interface Fault {
  /** What operators must be told. */
  readonly told: RegExp;
  readonly begin: (site: Site, owned: AsyncDisposableStack) => unknown;
}

const excluded = (why: string) => new RegExp(`c \\(.*\\) takes no part: .*${why}`);
const DOWN = /^c +dead|c is down|c \(.*\) is down/m;
const KILLED: Fault = { told: DOWN, begin: ({ c }) => c.process.end("SIGKILL") };
const FAULTS: Record<string, Fault> = {
  "store-refused": {
    told: excluded("can't reach the store"),
    begin: (site) => site.storeLink.refuse(),
  },
  "store-silent": {
    told: excluded("can't reach the store"),
    begin: (site) => site.storeLink.cut(),
  },
  "store-200": { told: excluded("the store took"), begin: (site) => site.storeLink.delayMs = 200 },
  "store-800": { told: excluded("the store took"), begin: (site) => site.storeLink.delayMs = 800 },
  "workers-400": {
    told: excluded("requests took"),
    begin: (site) => site.workerLink.delayMs = 400,
  },
  "frozen": { told: DOWN, begin: ({ c }) => c.process.signal("SIGSTOP") },
  "pausing": {
    told: excluded("stood still"),
    begin({ c }, owned) {
      const pausing = (async () => {
        for (; !owned.disposed; await pause(100)) {
          c.process.signal("SIGSTOP");
          await pause(900);
          c.process.signal("SIGCONT");
        }
      })();
      owned.defer(() => pausing);
    },
  },
};
const WINDOW = { fromMs: SETTLE_MS, untilMs: SETTLE_MS + WINDOW_MS };
const RELEASE = Deno.env.get("ORRERY_TESTS_RELEASE") as Release | undefined;

/** All jobs must complete while the fault lasts. Returns them as they were at the end of the window. */
async function endure(store: Store, { begin, told }: Fault): Promise<JobFate[]> {
  await using owned = new AsyncDisposableStack();
  const site = await startSite(owned, store, RELEASE && await folderOfRelease(RELEASE));
  const load = new Load(site);
  await load.start(owned);
  await pause(LONG ? 5_000 : 3_000);
  const beganMs = Date.now();
  site.spreadConnections();
  await begin(site, owned);
  await pause(LONG ? WINDOW.untilMs : 5_000);
  await load.stop();
  let open: JobFate[] = [];
  await eventually(async () => {
    open = (await load.fates(beganMs)).filter(({ state }) => state !== "completed");
    return open.every(hasEnded) || undefined;
  }, {
    what: () => `the ends of ${open.map(({ id, state }) => `${id} (${state})`)}`,
    everyMs: 1_000,
  });
  assert.deepEqual(open.map(({ id }) => id), [], "no job fails");
  let texts: string[] = [];
  await eventually(
    async () => (texts = await site.told()).every((text) => told.test(text)) || undefined,
    {
      what: () => `${told} in each of:\n${texts.join("\n\n")}`,
      everyMs: 1_000,
    },
  );
  if (LONG) console.log(texts.at(-1));
  return await load.fates(beganMs, beganMs + WINDOW.untilMs);
}

async function check(
  test: Deno.TestContext,
  start: () => Promise<Store>,
  short: string,
): Promise<void> {
  const names = Deno.env.get("ORRERY_TESTS_FAULTS")?.split(",") ??
    (LONG ? Object.keys(FAULTS) : [short]);
  const killed = LONG ? await endure(await start(), KILLED) : undefined;
  const starts = (jobs: JobFate[]) =>
    jobs.filter((job) => job.dueMs >= SETTLE_MS && job.startsMs.length > 0).length;
  for (const name of names) {
    await test.step(name, async () => {
      const sick = await endure(await start(), FAULTS[name]!);
      if (killed === undefined) return;
      console.log(`${name}: ${starts(sick)} starts, and ${starts(killed)} after a kill`);
      assert.deepEqual(compare(sick, killed, WINDOW).map(({ message }) => message), []);
    });
  }
}

Deno.test(
  "a sick node on Redis",
  { ignore: !await hasRedis() },
  (test) => check(test, () => RedisProcess.start(), "store-800"),
);

Deno.test(
  "a sick node on PostgreSQL",
  { ignore: !HAS_POSTGRES },
  (test) => check(test, () => PostgresProcess.start(), "store-silent"),
);
