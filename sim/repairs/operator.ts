/**
 * Operator: a person who retries what has failed through the API, in the ways of the plan, and follows the advice of each
 * refusal. They ask for no new key unless a refusal advises that.
 * @module
 */
import type { Balancer } from "../streams/balancer.ts";
import type { Random } from "../world/random.ts";
import { adviceOf } from "./advice.ts";
import type { Jobs, SeenJob } from "./jobs.ts";
import type { RepairPlan, Way } from "./plan.ts";
import type { Provider, Reports } from "./provider.ts";

const REQUEST_MS = 2_000;
/** How many refusals in a row they follow. */
const ADVICE_MAX = 4;

interface BulkAnswer {
  readonly done: number;
  readonly refusals?: readonly { readonly example?: { readonly id: string } }[];
}

export interface OperatorOptions {
  readonly plan: RepairPlan;
  readonly random: Random;
  readonly balancer: Balancer;
  readonly jobs: Jobs;
  readonly provider: Provider;
  readonly reports: Reports;
}

export class Operator {
  constructor(private readonly options: OperatorOptions) {}

  /** Retries what has failed, once. */
  async repair(): Promise<void> {
    const { plan, random, jobs } = this.options;
    // No list of failures has the orders that they have cancelled.
    for (const { id } of plan.orders) {
      if (jobs.get(id)?.state.state === "cancelled") await this.#retry(id);
    }
    const failed = jobs.all.filter(({ state }) => state.state === "failed");
    if (failed.length > 0) await this.#repairBy(random.pick(plan.ways), failed);
  }

  /** The ids of the inbox's groups. Undefined: no answer has come. */
  async inbox(): Promise<string[] | undefined> {
    const answer = await this.#send<{ failures: { id: string }[] }>("/failures");
    return answer?.status === 200 ? answer.body.failures.map(({ id }) => id) : undefined;
  }

  async #repairBy(way: Way, failed: readonly SeenJob[]): Promise<void> {
    const parentOf = ({ state }: SeenJob) => state.spec.submittedBy;
    const retryEach = (some: readonly SeenJob[]) =>
      Promise.all(some.map(({ id }) => this.#retry(id)));
    switch (way) {
      case "each job":
        return void await retryEach(failed);
      case "top jobs":
        return void await retryEach(failed.filter((job) => parentOf(job) === undefined));
      case "deepest jobs":
        // Only if that changes nothing do they go one level up.
        for (const { id } of failed.toSorted((one, other) => other.name.length - one.name.length)) {
          if (this.options.jobs.get(id)!.state.state === "failed") await this.#retry(id);
        }
        return;
      case "all failed":
        return await this.#retryAll("all failed jobs", { state: "failed" });
      case "ids":
        return await this.#retryAll("the failed jobs by id", { ids: failed.map(({ id }) => id) });
      case "inbox":
        for (const failure of await this.inbox() ?? []) {
          await this.#retryAll("a group", { failure });
        }
        return;
      case "flows":
        for (const { id, what } of this.options.plan.orders) {
          const own = failed.filter((job) => job.name.startsWith(id) && !parentOf(job));
          const isOrdinary = "jobs" in what && what.kind !== "upfront";
          if (own.length > 0 && isOrdinary) await this.#retryFlow(id);
          else await retryEach(own);
        }
    }
  }

  /** Its page says why a job was refused. */
  async #retryAll(title: string, filter: object): Promise<void> {
    this.options.reports.note("all", `operator: retries ${title}`);
    const answer = await this.#send<BulkAnswer>("/jobs/retry", filter);
    if (answer?.status !== 200) return;
    for (const { example } of answer.body.refusals ?? []) {
      if (example !== undefined) await this.#retry(example.id);
    }
  }

  async #retryFlow(id: string): Promise<void> {
    const answer = await this.#send<{ detail?: string }>(`/flow/${id}/retry`, {});
    const outcome = answer?.body.detail ?? answer?.status ?? "no answer";
    this.options.reports.note(id, `operator: retries the flow: ${outcome}`);
  }

  async #retry(id: string, body: object = {}, followed = 0): Promise<void> {
    const { jobs, provider, reports } = this.options;
    const { name, state } = jobs.get(id)!;
    reports.note(name, `operator: retries ${name} ${JSON.stringify(body)}`);
    const answer = await this.#send<{ detail: string }>(`${pathOf(id)}/retry`, body);
    if (answer?.status !== 409) return;
    reports.note(name, `operator: ${name} refuses: ${jobs.named(answer.body.detail)}`);
    const advice = followed < ADVICE_MAX ? adviceOf(answer.body.detail) : undefined;
    if (advice === undefined) return;
    if (advice.kind !== "options") {
      const other = advice.kind === "job" ? advice.id : state.spec.submittedBy!;
      return await this.#retry(other, {}, followed + 1);
    }
    if (advice.isTold) provider.allowNewKeys(name);
    await this.#retry(id, advice.body, followed + 1);
  }

  #send<Body>(path: string, body?: object) {
    return this.options.balancer.ask<Body>(path, body && JSON.stringify(body), REQUEST_MS);
  }
}

function pathOf(id: string): string {
  return `/job/${encodeURIComponent(id)}`;
}
