/**
 * RealRun: runs one program as a job, and retries it by hand for as long as that can help. If edited code holds the
 * job, that is rolled back.
 * @module
 */
import type { createClient } from "../../../sdk/typescript/client.ts";
import {
  type Client,
  FINAL_STATES,
  type JobView,
  type ProblemView,
  untilAvailable,
} from "../../support/client.ts";
import { eventually, pause } from "../../support/eventually.ts";
import { wayPastBlockOf } from "../../support/past_block.ts";
import { mayKeepChildError, type Place } from "./places.ts";
import { CHILD_ATTEMPTS, handlerOf, type Program, statementsOf } from "./program.ts";
import type { Payload } from "./questions.ts";
import { blamedBy, type Ending, type Event, faultOf, RealWorld, type SentSignal } from "./world.ts";

/** An open wait, or an entry of a timeline. */
interface WaitView {
  readonly kind: string;
  readonly state?: string;
  readonly startedAt: string;
  readonly until: string | null;
  readonly childId: string | null;
}

export interface Job extends JobView {
  readonly error: (JobView["error"] & { readonly details?: { readonly childId?: string } }) | null;
  readonly waitingFor: readonly WaitView[];
  readonly run?: number;
}

/** What became of a job that has ended, or that nothing will wake. */
export interface Outcome {
  readonly ending: Ending | { readonly isStuck: true } | { readonly isCancelled: true } | {
    readonly heldBy: string;
  };
  /** In the order of their times. */
  readonly events: readonly Event[];
  /** Those of them that were undone before a retry by hand, with their undos. */
  readonly undone: ReadonlySet<Event>;
  readonly winners: RealWorld["winners"];
  readonly ways: RealWorld["ways"];
  readonly refused: RealWorld["refused"];
  /** The job each time that it had failed. */
  readonly failures: readonly Job[];
  /** The error with which it was held until a rollback. */
  readonly rolledBackFor: string | undefined;
  /** Why the last retry by hand was refused. */
  readonly refusal: string | undefined;
  /** It is stuck because it postpones itself at the same place again and again. */
  readonly isEndless: boolean;
  /** A branch has kept its permit of a limiter. */
  readonly hasBlocked: boolean;
  readonly hasContinued: boolean;
  readonly log: string;
}

export interface RealRunOptions {
  readonly client: Client;
  /** The library's client, which waits for the ends of all jobs on one connection. */
  readonly waiter: ReturnType<typeof createClient>;
  /** A child whose error has failed the job is retried before the job is. */
  readonly isChildFirst: boolean;
}

/** A job is stuck when so many looks in a row find that it waits for what will never come. */
const STUCK_LOOKS = 6;
const LOOK_MS = 1_500;
/** A wait that ends later than this from now stands for one that never does. */
const NEVER_MS = 60_000;

export class RealRun {
  readonly world: RealWorld;
  readonly #id: string;
  readonly #program: Program;
  readonly #options: RealRunOptions;
  /** The tries after which it was retried by hand. */
  readonly #retried = new Set<Event>();
  #rolledBackFor: string | undefined;

  constructor(program: Program, places: ReadonlyMap<string, Place>, options: RealRunOptions) {
    this.#options = options;
    this.#id = program.name;
    this.#program = program;
    this.world = new RealWorld(places, {
      signal: (signal) => this.#send(signal),
      cancel: () => this.#cancel(),
    });
  }

  async run(): Promise<Outcome> {
    const [{ world }, { client }] = [this, this.#options];
    const payload: Payload = { run: this.#id, at: [] };
    const retry = { attempts: CHILD_ATTEMPTS + 1, base: "2ms" };
    await client.submit({ id: this.#id, name: handlerOf(this.#program), payload, retry });
    const failures: Job[] = [];
    let undone: Event[] = [];
    let refusal: string | undefined;
    let job: Job;
    while ((job = await this.#settledWithRollback()).state === "failed") {
      failures.push(job);
      world.postponements.clear();
      await this.#undosEnded();
      const undoneNow = world.undone;
      // A step that runs again may win a race that it has lost, or lose one.
      if (undoneNow.length > 0) world.winners.clear();
      if (!this.#isWorthARetry(job) || (refusal = await this.#retry(job)) !== undefined) break;
      undone = undoneNow;
    }
    await world.sent;
    if (job.state === "cancelled") await this.#undosEnded();
    for (const { kind, state, startedAt, until } of await this.#timeline()) {
      if (kind !== "sleep" || state !== "completed") continue;
      world.noteSleep(Date.parse(until!) - Date.parse(startedAt), Date.parse(until!));
    }
    const outcome = {
      ending: endingOf(job),
      events: world.events.toSorted((one, other) => one.atMs - other.atMs),
      undone: new Set(undone),
      winners: world.winners,
      ways: world.ways,
      refused: world.refused,
      failures,
      rolledBackFor: this.#rolledBackFor,
      refusal,
      hasContinued: job.run === 2,
      isEndless: world.isEndless,
      log: (await logOf(client, this.#id)).join("\n"),
    };
    // It would be tried again and again.
    if (isHeld(job) || world.isEndless) await this.#cancel();
    return { ...outcome, hasBlocked: await world.permits.isAnyLost() };
  }

  async #settledWithRollback(): Promise<Job> {
    const job = await this.#settled(this.#id);
    const isUnguarded = this.#program.flaw === "patched after a checkpoint" ||
      this.#program.body.some((one) => one.op === "edit" && !one.isPatched);
    const { ways } = this.world;
    const mustRollBack = isUnguarded && ways[0]?.isEdited === false && ways.at(-1)!.isNew;
    if (!isHeld(job) || !mustRollBack) return job;
    this.world.code = "old";
    this.#rolledBackFor = job.error!.message;
    await eventually(async () => {
      if (!this.world.ways.at(-1)!.isEdited) return true;
      const now = await this.#options.client.job(this.#id);
      if (isHeld(now)) await this.#request(`/job/${this.#id}/retry`);
      return FINAL_STATES.has(now.state) || undefined;
    }, { what: `an attempt of job ${this.#id} after the rollback`, everyMs: 500 });
    return await this.#settled(this.#id);
  }

  /** An action that always fails gets one retry. Another gets them as long as each tries it again. */
  #isWorthARetry({ error }: Job): boolean {
    const tries = this.world.triesOf(blamedBy(error!.message) ?? "");
    const last = tries.at(-1);
    if (last === undefined || this.#retried.has(last)) return false;
    const isRepeat = tries.some((one) => this.#retried.has(one));
    this.#retried.add(last);
    return !isRepeat || faultOf(last)?.times !== Infinity;
  }

  /** Resolves with the reason if it is refused. */
  async #retry({ id, error }: Job): Promise<string | undefined> {
    const childId = error?.details?.childId;
    const { place } = this.world.triesOf(blamedBy(error!.message)!)[0]!;
    // Otherwise the parent would have no use for the child: after an undo it gets a new one.
    const isAwaited = !mayKeepChildError(place) && this.world.undone.length === 0;
    if (childId !== undefined && isAwaited && this.#options.isChildFirst) {
      // The parent goes on with it, unless the child refuses.
      const refusal = await this.#request(`/job/${encodeURIComponent(childId)}/retry`);
      if (refusal === undefined) return undefined;
    }
    return await this.#retryPastBlocks(id);
  }

  /** The steps in the programs' `catch` and `finally` blocks undo nothing. */
  async #retryPastBlocks(id: string): Promise<string | undefined> {
    const retry = (id: string, json = {}) =>
      this.#request(`/job/${encodeURIComponent(id)}/retry`, { json });
    let refusal = await retry(id);
    for (let way; (way = wayPastBlockOf(refusal));) {
      refusal = await retry(way.id ?? id, way.body);
      if (refusal !== undefined || way.id === undefined) continue;
      // The job goes on by itself, unless it has another such block or another failed child.
      if ((await this.#options.client.job(id) as Job).state === "failed") refusal = await retry(id);
    }
    return refusal;
  }

  /** Waits until a job has ended, or is held or stuck. */
  async #settled(id: string): Promise<Job> {
    const over = new AbortController();
    const ended = this.#options.waiter.job(id).ended({ signal: over.signal }).catch(() => {});
    let [version, looks] = [-1, 0];
    try {
      return await this.#whileItActs(async () => {
        await Promise.race([ended, pause(LOOK_MS)]);
        await this.world.sent;
        const job = await this.#options.client.job(id) as Job;
        looks = job.version === version && await this.#waitsInVain(job) ? looks + 1 : 0;
        version = job.version;
        const isStuck = looks === STUCK_LOOKS || this.world.isEndless;
        return FINAL_STATES.has(job.state) || isHeld(job) || isStuck ? job : undefined;
      }, `the end of job ${id}`);
    } finally {
      over.abort();
    }
  }

  /** Each wait sends a job to the back of a long queue, so it hangs only if it also does nothing. */
  async #whileItActs(probe: () => Promise<Job | undefined>, what: string): Promise<Job> {
    while (true) {
      const { length } = this.world.events;
      const found = await eventually(
        async () => await probe() ?? (this.world.events.length > length ? "acted" : undefined),
        { what },
      );
      if (found !== "acted") return found;
    }
  }

  async #waitsInVain(job: Job): Promise<boolean> {
    const { state, waitingFor } = job;
    if (isHeld(job)) return true;
    if (state !== "scheduled") return FINAL_STATES.has(state);
    for (const { kind, until, childId } of waitingFor) {
      const endsSoon = until !== null && Date.parse(until) < Date.now() + NEVER_MS;
      if (kind === "each" || endsSoon) return false;
      if (childId && !await this.#waitsInVain(await this.#options.client.job(childId) as Job)) {
        return false;
      }
    }
    return waitingFor.length > 0;
  }

  async #undosEnded(): Promise<void> {
    await eventually(async () => {
      const entries = await this.#timeline();
      for (const entry of entries) if (await this.#mayGetUndo(entry)) return undefined;
      const undos = entries.filter(({ kind }) => kind === "undo");
      return undos.every(({ state }) => FINAL_STATES.has(state!)) || undefined;
    }, { what: `the undos of job ${this.#id}`, everyMs: 250 });
  }

  /** A child may complete after its parent has ended. */
  async #mayGetUndo({ kind, state, childId }: WaitView): Promise<boolean> {
    const hasUndos = statementsOf(this.#program.body).some((one) =>
      one.op === "call" && one.hasUndo
    );
    if (!hasUndos || kind !== "call" || state !== "abandoned" || childId === null) return false;
    const { status, body } = await this.#options.client.get<Job>(
      `/job/${encodeURIComponent(childId)}`,
    );
    return status === 200 && body.state !== "failed" && body.state !== "cancelled";
  }

  async #timeline(): Promise<readonly WaitView[]> {
    const { body } = await this.#options.client.get<{ entries: WaitView[] }>(
      `/job/${this.#id}/timeline`,
    );
    return body.entries;
  }

  /** A signal that is refused is missed in the comparison. */
  async #send({ name, body }: SentSignal): Promise<void> {
    const headers = { "idempotency-key": body };
    await this.#request(`/job/${this.#id}/signal/${name}`, { json: body, headers });
  }

  async #cancel(): Promise<void> {
    await this.#request(`/job/${this.#id}`, { method: "DELETE" });
  }

  /** Resolves with the reason of a 409. */
  async #request(path: string, options?: Parameters<Client["send"]>[1]) {
    const { status, body } = await untilAvailable(() =>
      this.#options.client.send<ProblemView>(path, options)
    );
    if (status === 409) return body.detail;
    if (status >= 300) throw new Error(`${path}: ${JSON.stringify(body)}`);
  }
}

export async function logOf(client: Client, id: string): Promise<string[]> {
  const { body } = await client.get<{ lines: { text: string }[] }>(
    `/job/${encodeURIComponent(id)}/logs`,
  );
  return body.lines.map(({ text }) => text);
}

export function isMismatch({ error }: Pick<JobView, "error">): boolean {
  return error?.name === "ReplayMismatchError";
}

function isHeld(job: JobView): boolean {
  return job.state === "retrying" && isMismatch(job);
}

function endingOf(job: Job): Outcome["ending"] {
  const { state, result, error } = job;
  if (isHeld(job)) return { heldBy: error!.message };
  if (state === "cancelled") return { isCancelled: true };
  if (state === "completed") return { value: result };
  return state === "failed" ? { error: error!.message } : { isStuck: true };
}
