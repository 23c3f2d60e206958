/**
 * Operator: a person who retries what has failed through the API, in the ways of the plan, and follows the advice of each
 * refusal and warning. They ask for no new key unless they are advised to.
 * @module
 */
import type { JobState } from "../../actors/job/state.ts";
import { fanOutOfItem } from "../../actors/job/submitting/child_ids.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Balancer } from "../streams/balancer.ts";
import type { Random } from "../world/random.ts";
import { type Advice, adviceOf, type RetryBody } from "./advice.ts";
import type { Completions } from "./completions.ts";
import { isHeld, type Jobs, type SeenJob } from "./jobs.ts";
import { BOOK, CANCEL, type RepairPlan, type Way, type Work } from "./plan.ts";
import type { Provider, Reports } from "./provider.ts";

const REQUEST_MS = 2_000;
/** How many refusals in a row they follow. */
const ADVICE_MAX = 4;

interface RetryAnswer {
  readonly detail?: string;
  readonly warnings?: readonly string[];
}

interface BulkAnswer extends RetryAnswer {
  readonly refusals?: readonly { readonly example?: { readonly id: string } }[];
}

export interface OperatorOptions {
  readonly plan: RepairPlan;
  readonly random: Random;
  readonly clock: Pick<Clock, "after">;
  readonly balancer: Balancer;
  readonly jobs: Jobs;
  readonly provider: Provider;
  readonly completions: Completions;
  readonly reports: Reports;
  /** Kills a node soon, unless the faults have ended. */
  readonly crash: () => void;
}

export class Operator {
  /** The jobs whose flows they have resumed, although they were told that a compensation has run. */
  readonly compensated = new Set<string>();

  /** What the warning of a job's last retry has advised, for when it fails again. */
  readonly #warned = new Map<string, Exclude<Advice, { kind: "resume" }>>();
  /** The jobs for whose reruns they await the answers. */
  readonly #rerunning = new Set<string>();
  /** A bulk retry has warned of some job. */
  #looksCloser = false;

  constructor(private readonly options: OperatorOptions) {}

  /** Retries what has failed, once. */
  async repair(): Promise<void> {
    const { plan, random, jobs } = this.options;
    if (plan.settles) await Promise.all(jobs.all.map((job) => this.#settle(job)));
    // Advice for a child would never be followed if the retry of its parent always came first.
    const advised = [...this.#warned.keys()].filter((id) => needsPerson(jobs.get(id)!.state));
    if (advised.length > 0) return void await Promise.all(advised.map((id) => this.#retry(id)));
    const way = this.#looksCloser ? "each job" : random.pick(plan.ways);
    this.#looksCloser = false;
    for (const { id, state } of jobs.all) {
      // No list of failures has the jobs that they have cancelled, and only the inbox has held ones.
      const isCancelled = state.state === "cancelled" && state.spec.submittedBy === undefined;
      if (isCancelled || isHeld(state) && way !== "inbox") await this.#retry(id);
    }
    const failed = jobs.all.filter(({ state }) => needsPerson(state));
    if (failed.length > 0) await this.#repairBy(way, failed);
  }

  /** Retries the jobs of the inbox, except items, which stay in it when their workflow goes on. False: there were none. */
  async clearInbox(): Promise<boolean> {
    const groups = await this.#inbox();
    let isBusy = groups === undefined;
    for (const group of groups ?? []) {
      const path = `/jobs?failure=${encodeURIComponent(group)}`;
      const answer = await this.#send<{ jobs?: { id: string }[] }>(path);
      isBusy ||= answer?.body.jobs === undefined;
      for (const { id } of answer?.body.jobs ?? []) {
        if (this.#belongsToItem(id)) continue;
        isBusy = true;
        await this.#retry(id);
      }
    }
    return isBusy;
  }

  #belongsToItem(id: string | undefined): boolean {
    return id !== undefined && (fanOutOfItem(id) !== undefined ||
      this.#belongsToItem(this.options.jobs.get(id)!.state.spec.submittedBy));
  }

  /** The ids of the inbox's groups. Undefined: no answer has come. */
  async #inbox(): Promise<string[] | undefined> {
    const answer = await this.#send<{ failures: { id: string }[] }>("/failures");
    return answer?.status === 200 ? answer.body.failures.map(({ id }) => id) : undefined;
  }

  /** May complete a job whose effect the provider has, while something else happens to it. */
  async #settle(job: SeenJob): Promise<void> {
    const { random, provider, completions, reports, clock, crash } = this.options;
    const { id, name, state } = job;
    const work: Partial<Work> | null = JSON.parse(state.spec.payload);
    if (work === null || !("charge" in work) || state.state === "completed") return;
    const receipt = provider.lookUp(work.charge!, id);
    if (receipt === undefined || random.chance(0.3)) return;
    const complete = async () => {
      const result = completions.resultOf(job, receipt);
      const answer = await this.#send(`${pathOf(id)}/complete`, { result });
      reports.note(name, `operator: completes ${name}: ${answer?.status ?? "no answer"}`);
      if (answer !== undefined) completions.answered(job, result, answer.status);
    };
    const rivals = {
      "nothing": () => {},
      "a completion": complete,
      "a retry": () => this.#retry(id),
      "a cancellation": () => this.#send("/jobs/cancel", { ids: [id] }),
      "a crash": crash,
    };
    const [title, rival] = random.pick(Object.entries(rivals));
    reports.note(name, `operator: completes ${name}, which is ${state.state}, beside ${title}`);
    const soon = (act: () => unknown) => delay(random.int(0, 15), { clock }).then(act);
    await Promise.all([soon(complete), soon(rival)]);
  }

  async #repairBy(way: Way, failed: readonly SeenJob[]): Promise<void> {
    const parentOf = ({ state }: SeenJob): string | undefined => state.spec.submittedBy;
    const parents = new Set(failed.filter(({ state }) => !state.handled).map(parentOf));
    const retryEach = (some: readonly SeenJob[]) =>
      Promise.all(some.map(({ id }) => this.#retry(id)));
    switch (way) {
      case "each job":
        return void await retryEach(failed);
      case "top jobs":
        return void await retryEach(failed.filter((job) => parentOf(job) === undefined));
      case "deepest jobs":
        return void await retryEach(failed.filter(({ id }) => !parents.has(id)));
      case "all failed":
        return await this.#retryAll("all failed jobs", { state: "failed" });
      case "ids":
        return await this.#retryAll("the failed jobs by id", { ids: failed.map(({ id }) => id) });
      case "inbox":
        for (const failure of await this.#inbox() ?? []) {
          await this.#retryAll("a group", { failure });
        }
        return;
      case "flows":
        for (const { id, what } of this.options.plan.orders) {
          const own = failed.filter((job) => job.name.startsWith(id) && !parentOf(job));
          const isOrdinary = "jobs" in what && what.kind !== "upfront";
          if (own.length > 0 && isOrdinary) await this.#retryFlow(id, own);
          else await retryEach(own);
        }
    }
  }

  /** Its page says why a job was refused. */
  async #retryAll(title: string, filter: object): Promise<void> {
    this.options.reports.note("all", `operator: retries ${title}`);
    const answer = await this.#send<BulkAnswer>("/jobs/retry", filter);
    if (answer?.status !== 200) return;
    this.#looksCloser ||= answer.body.warnings?.some((text) => adviceOf(text)) ?? false;
    for (const { example } of answer.body.refusals ?? []) {
      if (example !== undefined) await this.#retry(example.id);
    }
  }

  async #retryFlow(id: string, failed: readonly SeenJob[]): Promise<void> {
    const answer = await this.#send<{ detail?: string }>(`/flow/${id}/retry`, {});
    const outcome = answer?.body.detail ?? answer?.status ?? "no answer";
    this.options.reports.note(id, `operator: retries the flow: ${outcome}`);
    // The answer says nothing of what its jobs need.
    if (answer?.status === 409 || this.options.random.chance(0.3)) {
      await Promise.all(failed.map((job) => this.#retry(job.id)));
    }
  }

  async #retry(id: string, followed = 0): Promise<void> {
    const advice = this.#warned.get(id);
    const { state } = this.options.jobs.get(id)!;
    if (advice === undefined || !needsPerson(state)) return await this.#ask(id, {}, followed);
    this.#warned.delete(id);
    await this.#follow(id, advice, followed);
  }

  async #ask(id: string, body: RetryBody, followed: number): Promise<void> {
    const { jobs, reports } = this.options;
    const { name } = jobs.get(id)!;
    reports.note(name, `operator: retries ${name} ${JSON.stringify(body)}`);
    const isRerun = body.fromStart || body.fromStep !== undefined;
    if (isRerun) this.#rerunning.add(id);
    const answer = await this.#send<RetryAnswer>(`${pathOf(id)}/retry`, body);
    if (isRerun) this.#rerunning.delete(id);
    for (const warning of answer?.body.warnings ?? []) {
      reports.note(name, `operator: ${name} warns: ${jobs.named(warning)}`);
      const advice = adviceOf(warning);
      if (advice?.kind === "options" || advice?.kind === "child") this.#warned.set(id, advice);
    }
    if (answer?.status !== 409) return;
    reports.note(name, `operator: ${name} refuses: ${jobs.named(answer.body.detail!)}`);
    const advice = adviceOf(answer.body.detail!);
    if (advice === undefined || followed >= ADVICE_MAX) return;
    if (advice.kind !== "resume") return await this.#follow(id, advice, followed + 1);
    this.compensated.add(name);
    await this.#ask(id, { ...body, resumeFlow: true }, followed + 1);
  }

  async #follow(
    id: string,
    advice: Exclude<Advice, { kind: "resume" }>,
    followed: number,
  ): Promise<void> {
    const { jobs, provider } = this.options;
    const { name, state } = jobs.get(id)!;
    if (advice.kind === "dismiss") return void await this.#send("/jobs/dismiss", { ids: [id] });
    if (advice.kind === "job") return await this.#retry(advice.id, followed);
    if (advice.kind === "compensation") {
      const isTold = advice.reaction.endsWith(CANCEL);
      const body: RetryBody = isTold
        ? { fromStep: advice.reaction.replace(CANCEL, BOOK) }
        : { fromStep: advice.failed, onlyFailed: true };
      const rerun = { kind: "options", body, isTold } as const;
      return await this.#follow(advice.id ?? id, rerun, followed);
    }
    if (advice.kind === "parent") return await this.#retry(state.spec.submittedBy!, followed);
    if (advice.kind === "child") {
      const repair = (child: SeenJob) => {
        const item = this.#failedChildrenOf(child.id).find((one) => fanOutOfItem(one.id));
        if (!advice.repairs || item === undefined) return this.#retry(child.id, followed);
        const body = { fromStep: item.name.replace(/\.\d+$/, ""), onlyFailed: true } as const;
        return this.#follow(child.id, { kind: "options", body, isTold: true }, followed);
      };
      return void await Promise.all(this.#failedChildrenOf(id).map(repair));
    }
    // Of two reruns at once, the slower one would repeat what the other has done since.
    if (this.#rerunning.has(id)) return;
    const { fromStep } = advice.body;
    if (advice.isTold) provider.writeOff(name, fromStep);
    // They ask for one rerun of each failure, however often they send that.
    const once = fromStep && { rerunId: `${state.attempts.at(-1)?.finishedAtMs}` };
    await this.#ask(id, { ...advice.body, ...once }, followed);
  }

  #failedChildrenOf(id: string): SeenJob[] {
    return this.options.jobs.all.filter(({ state }) =>
      state.spec.submittedBy === id && needsPerson(state)
    );
  }

  #send<Body>(path: string, body?: object) {
    return this.options.balancer.ask<Body>(path, body && JSON.stringify(body), REQUEST_MS);
  }
}

function needsPerson(job: JobState): boolean {
  return job.state === "failed" || isHeld(job);
}

function pathOf(id: string): string {
  return `/job/${encodeURIComponent(id)}`;
}
