/**
 * Load: steady streams of jobs for workers of each language and for the handlers folder, and what became of them.
 * @module
 */
import type { JobFate } from "../../../sim/sick/checker.ts";
import { untilAvailable } from "../../support/client.ts";
import { pause } from "../../support/eventually.ts";
import { LONG } from "../../support/test_length.ts";
import { commandOf, LANGUAGES } from "../conformance/languages.ts";
import { Scene, work } from "../conformance/scene.ts";
import type { Site } from "./site.ts";

const sleep = (ms: number) => ({ do: [{ op: "sleep", ms }] });
const ONCE = { delivery: "at-most-once", timeout: "25s" };

/** Each has a queue of its own. `by`: the worker that takes it. */
const STREAMS = [
  { name: "short", by: "small", everyMs: LONG ? 150 : 1_000, job: { payload: sleep(100) } },
  { name: "once", by: "onA", everyMs: 1_000, job: { payload: sleep(6_000), ...ONCE } },
  {
    name: "ordered",
    by: "onA",
    everyMs: 1_000,
    job: { payload: sleep(800) },
    limits: { perKey: { ordered: true } },
  },
  {
    name: "narrow",
    by: "onA",
    everyMs: 1_000,
    job: { payload: sleep(500) },
    limits: { concurrency: 2 },
  },
  { name: "moving", by: "onC", everyMs: 1_000, job: { payload: sleep(6_000), ...ONCE } },
  {
    name: "workflow",
    by: "onC",
    everyMs: 1_000,
    job: { payload: { do: [work("a"), { op: "wait", kind: "sleep", ms: 2_000 }, work("b")] } },
  },
];

export class Load {
  readonly #sent: { id: string; stream: string; isAtMostOnce: boolean; dueMs: number }[] = [];
  readonly #requests: Promise<unknown>[] = [];
  #isOver = false;

  constructor(private readonly site: Site) {}

  /** The workers end with `owned`. */
  async start(owned: AsyncDisposableStack): Promise<void> {
    const { a, urls } = this.site;
    const languages = LANGUAGES.filter(({ name }) => name !== "python-async");
    const workers = {
      small: { url: urls.requests, concurrency: 2 },
      onA: {},
      onC: { url: urls.connections },
    };
    for (const language of languages) {
      const stage = { nodes: [a.process.url], command: await commandOf(language), settings: {} };
      const scene = owned.use(new Scene(stage, language.name));
      const queueOf = ({ name }: { name: string }) => `${language.name}-${name}`;
      for (const one of STREAMS) {
        if (one.limits) await scene.api("PUT", `/queue/${queueOf(one)}`, one.limits);
      }
      await Promise.all(
        Object.entries(workers).map(([name, settings]) =>
          scene.worker({
            ...settings,
            queues: STREAMS.filter(({ by }) => by === name).map(queueOf),
          })
        ),
      );
    }
    owned.defer(() => this.stop());
    for (const { name: language } of languages) {
      for (const { name, everyMs, job } of STREAMS) {
        this.#requests.push(
          this.#submit(`${language}-${name}`, everyMs, { ...job, name: `${language}.script` }),
        );
      }
    }
    this.#requests.push(this.#submit("folder", 500, { name: "folder", payload: { ms: 300 } }));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#requests);
  }

  /** As they were at `untilMs`. Their times count from `zeroMs`. */
  async fates(zeroMs: number, untilMs = Infinity): Promise<JobFate[]> {
    const jobs = new Map((await this.site.a.client.list("tag=load")).map((job) => [job.id, job]));
    return this.#sent.filter(({ dueMs }) => dueMs < untilMs).map((sent) => {
      const { state = "missing", finishedAt, attempts = [], startedAt } = jobs.get(sent.id) ?? {};
      const begun = attempts.filter(({ error }) => error?.name !== "AttemptInterrupted").map((
        one,
      ) => one.startedAt);
      const startsMs = [...begun, ...state === "running" ? [startedAt!] : []].map(Date.parse);
      return {
        ...sent,
        isOnNodes: sent.stream === "folder",
        dueMs: sent.dueMs - zeroMs,
        startsMs: startsMs.filter((ms) => ms <= untilMs).map((ms) => ms - zeroMs),
        state: finishedAt && Date.parse(finishedAt) > untilMs ? "running" : state,
      };
    });
  }

  async #submit(queue: string, everyMs: number, job: object): Promise<void> {
    for (
      let at = 0, dueMs = Date.now();
      !this.#isOver;
      await pause((dueMs += everyMs) - Date.now())
    ) {
      const id = `${queue}-${++at}`;
      const key = queue.endsWith("ordered") && { concurrencyKey: `k${at % 4}` };
      const json = { ...job, ...key, id, queue, tags: ["load"] };
      this.#sent.push({ id, stream: queue, isAtMostOnce: "delivery" in job, dueMs });
      this.#requests.push(untilAvailable(() => this.site.a.client.send("/job", { json })));
    }
  }
}
