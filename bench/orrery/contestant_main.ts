/**
 * Orrery's process: `contestant_main.ts HANDLER SLOTS STORE [METRICS]`, a node in this process with Orrery's
 * defaults. HANDLER is `bench-inline` or `bench-worker`, STORE the URL of an empty store; METRICS `off`, or `scraped`:
 * every second.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { type JobSpec, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { BenchJob, BenchPayload, Contestant } from "../contestant.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import { serveContestant } from "../harness/contestant_child.ts";
import { LISTENER } from "./handlers/bench_inline.ts";
import { startNode } from "./start_node.ts";

const QUEUE = "bench";
const SCRAPE_EVERY_MS = 1_000;
const [handler = "bench-inline", slots = "100", store = "", metrics = "on"] = Deno.args;
const node = await startNode({
  store,
  handlersDir: fileURLToPath(new URL("./handlers", import.meta.url)),
  slots: Number(slots),
  metrics: metrics !== "off",
});
const { jobs } = node;

function specOf(job: BenchJob): JobSpec {
  const payload = JSON.stringify(job.payload);
  return {
    ...SPEC_DEFAULTS,
    name: handler,
    payload,
    queue: QUEUE,
    runAtMs: job.runAtMs ?? Date.now(),
  };
}

const submit = (job: BenchJob) => jobs.submit(specOf(job), { kind: "generated" });
const setPaused = (paused: boolean) => jobs.setQueue({ ...defaultQueueSettings(QUEUE), paused });
let unsubscribe = () => {};
let scraping: ReturnType<typeof setInterval> | undefined;

const contestant: Contestant = {
  submit,
  submitBulk: (batch) => Promise.all(batch.map(submit)),
  async work(_slots, listener) {
    Reflect.set(globalThis, LISTENER, (payload: BenchPayload) => listener.started(payload));
    const subscription = jobs.feed.subscribe({}, (event) => {
      if (event.state === "completed") listener.finished();
    });
    unsubscribe = () => subscription.stop();
    await setPaused(false);
  },
  async rest() {
    await setPaused(true);
    unsubscribe();
  },
  async stored() {
    let sum = 0;
    for (const states of (await jobs.counts()).values()) {
      for (const count of states.values()) sum += count;
    }
    return sum;
  },
  async close() {
    clearInterval(scraping);
    await node.close();
  },
};

if (metrics === "scraped") {
  const scrape = () => fetch(`${node.url}/metrics`).then((response) => response.text());
  await scrape();
  scraping = setInterval(() => void scrape(), SCRAPE_EVERY_MS);
}
await setPaused(true);
await serveContestant(contestant);
