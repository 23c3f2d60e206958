/**
 * One run of the guarantees test: follows the plan of a seed on real nodes, then checks what happened.
 * @module
 */
import type { Job } from "../../../sdk/typescript/client/api_types.ts";
import { pause } from "../../support/eventually.ts";
import { findProcesses } from "../../support/processes.ts";
import { Application } from "./application.ts";
import { attemptsByJob } from "./attempts.ts";
import { countOf, describe, isFinished, type ProgramJob, type Span } from "./evidence.ts";
import { checkJobs } from "./job_checks.ts";
import { checkLimits } from "./limit_checks.ts";
import { checkOrder } from "./order_checks.ts";
import { drawPlan, INITIAL_QUEUES, ORDERED_QUEUE, type Round } from "./plan.ts";
import { checkRequests } from "./request_checks.ts";
import { Site } from "./site.ts";
import type { TestStore } from "./stores.ts";
import { checkStreams } from "./stream_checks.ts";
import { checkWorkflows } from "./workflow_checks.ts";

export interface RunOptions {
  readonly seed: number;
  readonly long: boolean;
  /** The time that a node may take for what is promised "within seconds". */
  readonly patienceMs: number;
  /** The folder of another version of Orrery to test. */
  readonly source: string | undefined;
}

export interface Verdict {
  /** The details of each violation, by guarantee. */
  readonly violations: ReadonlyMap<string, readonly string[]>;
  /** What the run did, on one line. */
  readonly summary: string;
  /** The folder with the logs, the record and the jobs of a run that had violations. */
  readonly kept: string | undefined;
}

export async function runSeed(store: TestStore, options: RunOptions): Promise<Verdict> {
  await using site = await Site.create(store, options.source);
  await site.start();
  return await new Run(site, options).perform();
}

class Run {
  readonly #application: Application;
  readonly #violations = new Map<string, string[]>();
  readonly #faults: Span[] = [];

  constructor(private readonly site: Site, private readonly options: RunOptions) {
    this.#application = new Application(site.fetch);
  }

  async perform(): Promise<Verdict> {
    const application = this.#application;
    const plan = drawPlan(this.options.seed, this.options);
    for (const [queue, settings] of Object.entries(INITIAL_QUEUES)) {
      await application.set(queue, settings);
    }
    if (this.options.source === undefined) {
      await application.set(ORDERED_QUEUE, { perKey: { ordered: true } });
    }
    await application.startSchedule(plan.scheduled);
    // Time for the settings to reach every node.
    await pause(1_500);
    for (const round of plan.rounds) await this.#play(round);
    await application.pauseSchedule();
    await application.set("limited", { paused: false });
    await this.#untilQuiet();
    this.site.assertAlive();
    return await this.#judge();
  }

  readonly #report = (guarantee: string, detail: string): void => {
    this.#violations.set(guarantee, [...this.#violations.get(guarantee) ?? [], detail]);
  };

  async #play({ gate, before, requests, faults }: Round): Promise<void> {
    const application = this.#application;
    await application.submitMany(before);
    await this.#patiently(() => this.#runningWithoutHandler());
    const asking = requests.map(async ({ atMs, request }) => {
      await pause(atMs);
      await application.make(request);
    });
    const breaking = pause(500).then(async () => {
      const fromMs = Date.now();
      await Promise.all(faults.map((fault) => this.site.suffer(fault)));
      this.#faults.push({ fromMs, toMs: Date.now() });
    });
    await Promise.all([breaking, ...asking]);
    this.site.assertAlive();
    // The long jobs still run, so whatever stops now was stopped by its node.
    await Promise.all([
      this.#expectNone("unstopped attempt", () => this.#outdatedAttempts()),
      this.#expectNone("running without a handler", () => this.#runningWithoutHandler()),
      this.#expectNone("waiting without a reason", () => this.#waitingWithoutReason()),
    ]);
    await this.site.workspace.open(gate);
  }

  async #expectNone(guarantee: string, find: () => Promise<Job[]>): Promise<void> {
    for (const job of await this.#patiently(find)) this.#report(guarantee, describe(job));
  }

  /** The jobs that `find` returns now, and still returns when the patience is over. */
  async #patiently(find: () => Promise<Job[]>): Promise<Job[]> {
    const untilMs = Date.now() + this.options.patienceMs;
    let found = await find();
    while (found.length > 0 && Date.now() < untilMs) {
      await pause(300);
      const earlier = new Set(found.map(({ id }) => id));
      found = (await find()).filter(({ id }) => earlier.has(id));
    }
    return found;
  }

  /** Jobs with an attempt that runs on a living node, although the job has ended or a later attempt has begun. */
  async #outdatedAttempts(): Promise<Job[]> {
    const jobs = await this.#application.jobs();
    const byJob = attemptsByJob(await this.site.record());
    // A node ends a sandbox that is too slow to notice its signal.
    const living = new Set(await findProcesses(() => true));
    // The handler of a suspended attempt records no end.
    return (jobs as ProgramJob[]).filter((job) => !job.payload?.workflow).filter((job) => {
      const attempts = byJob.get(job.id) ?? [];
      return attempts.some(({ begin, end, entries }) =>
        end === undefined && !entries.some(({ what }) => what === "signalled") &&
        !this.site.deaths.has(begin.process) && living.has(begin.pid) &&
        (isFinished(job) || attempts.some((other) => other.begin.fence > begin.fence))
      );
    });
  }

  /** Jobs that show as running, although no handler has begun since their start. */
  async #runningWithoutHandler(): Promise<Job[]> {
    const running = await this.#application.jobs("running");
    const byJob = attemptsByJob(await this.site.record());
    return running.filter(({ id, name, attempts }) => {
      const sinceMs = Date.parse(attempts.at(-1)?.finishedAt ?? "1970");
      return name !== "noop" && !byJob.get(id)?.some(({ begin }) => begin.atMs >= sinceMs);
    });
  }

  async #waitingWithoutReason(): Promise<Job[]> {
    return (await this.#application.jobs("pending")).filter(({ waiting }) => waiting === null);
  }

  /** Waits until all jobs and flows have ended, or nothing has happened for as long as the patience lasts. */
  async #untilQuiet(): Promise<void> {
    let seen = "";
    let sinceMs = Date.now();
    while (Date.now() - sinceMs < this.options.patienceMs) {
      const flows = await this.#application.runningFlows();
      const { scheduled, pending, running, retrying, completed } = await this.#application.counts();
      const open = flows + scheduled + pending + running + retrying;
      const now = `${open} ${completed} ${(await this.site.record()).length}`;
      if (open === 0 && now === seen) return;
      if (now !== seen) [seen, sinceMs] = [now, Date.now()];
      await pause(300);
    }
    const flows = await this.#application.runningFlows();
    if (flows > 0) this.#report("stranded flow", `${flows} flows never ended`);
  }

  async #judge(): Promise<Verdict> {
    const application = this.#application;
    const all = await application.jobs();
    for (const [state, count] of Object.entries(await application.counts())) {
      const listed = all.filter((job) => job.state === state).length;
      if (listed !== count) this.#report("wrong count", `${count} ${state}, ${listed} listed`);
    }
    const jobs = all.filter(({ name }) => name !== "noop") as ProgramJob[];
    const record = await this.site.record();
    const attempts = attemptsByJob(record);
    const labelled = Map.groupBy(jobs, ({ payload }) => payload.label);
    const evidence = {
      application,
      jobs,
      occurrences: await application.occurrences(),
      faults: this.#faults,
      patienceMs: this.options.patienceMs,
      attemptsOf: (id: string) => attempts.get(id) ?? [],
      jobsLabelled: (label: string) => labelled.get(label) ?? [],
    };
    for (
      const check of [
        checkJobs,
        checkRequests,
        checkLimits,
        checkOrder,
        checkWorkflows,
        checkStreams,
      ]
    ) {
      await check(evidence, this.#report);
    }
    const count = (what: string) => record.filter((entry) => entry.what === what).length;
    const lost = jobs.reduce((sum, job) => sum + countOf(job, "lost"), 0);
    const children = jobs.filter(({ submittedBy }) => submittedBy !== null).length;
    const workflows = jobs.filter(({ payload }) => payload.workflow !== undefined).length;
    return {
      violations: this.#violations,
      summary: `${jobs.length} jobs (${children} children), ${count("begin")} attempts ` +
        `(${lost} lost), ${count("step-ran")} steps, ${workflows} jobs of workflows`,
      kept: this.#violations.size === 0 ? undefined : await this.#keep(all),
    };
  }

  async #keep(jobs: readonly Job[]): Promise<string> {
    const folder = await Deno.makeTempDir({ prefix: `orrery-seed-${this.options.seed}-` });
    await Deno.copyFile(this.site.workspace.path("record"), `${folder}/record`);
    const lines = (items: readonly unknown[]) => items.map((one) => JSON.stringify(one)).join("\n");
    await Deno.writeTextFile(`${folder}/jobs`, lines(jobs));
    await Deno.writeTextFile(`${folder}/faults`, lines(this.#faults));
    await Deno.writeTextFile(`${folder}/settings`, lines(this.#application.settings));
    for (const [life, { texts, errors }] of this.site.processes) {
      await Deno.writeTextFile(`${folder}/${life}.log`, [...texts, errors].join("\n"));
    }
    return folder;
  }
}
