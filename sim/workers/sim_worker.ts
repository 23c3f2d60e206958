/**
 * SimWorker: a remote worker that follows spec/worker-protocol.md. Like the libraries, it sends the end of a job
 * together with its next poll, which goes on waiting after the verdict.
 * @module
 */
import { heartbeatMsOf } from "../../dispatch/workers/limits.ts";
import type { HandedAttempt, Report, WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { WorkAnswer, WorkRequest } from "../../services/workers/worker_service.ts";
import type { Machine } from "../node/machine.ts";
import { HANDLER, type WorkerCluster } from "./worker_cluster.ts";

const POLL_WAIT_MS = 5_000;
/** The share of workers that don't ask for early verdicts. */
const OLD_SHARE = 0.2;
export const RETURNED = { kind: "ok", result: "null" } as const;
export const THROWN = {
  kind: "error",
  error: { name: "Error", message: "no" },
  retryable: true,
} as const;

export type Outcome = Extract<Report, { kind: "end" }>["outcome"];

type OnVerdicts = (verdicts: WorkAnswer["verdicts"]) => void;

/** What the handlers of a run do. */
export interface SimHandlers {
  /** A handler begins; returns how long it runs, ms. */
  began(jobId: string, worker: SimWorker): number;
  /** How it ends then; absent: it returns. */
  outcomeOf?(jobId: string): Outcome;
  /** A handler has returned, or died with its worker. */
  ended(jobId: string): void;
  /** A worker has the last verdict for a job that it completed. */
  settled(jobId: string): void;
}

export interface SimWorkerOptions extends Pick<WorkerInfo, "id" | "leaseMs"> {
  readonly concurrency: number;
  /** Of its handlers. */
  readonly names?: readonly string[];
  /** The node that gets all of its requests; absent: each goes to a random one. */
  readonly machine?: Machine | undefined;
  /** Its polls end with the verdicts of their requests, as those of a worker without a library. Absent: by chance. */
  readonly isOld?: boolean;
  readonly isPaused?: boolean;
}

export class SimWorker {
  readonly #cluster: WorkerCluster;
  readonly #handlers: SimHandlers;
  readonly #worker: WorkerInfo & { readonly concurrency: number };
  /** By token. */
  readonly #held = new Map<string, { readonly jobId: string; isRunning: boolean }>();
  readonly #machine: Machine | undefined;
  readonly #isOld: boolean;
  #running = 0;
  #isPolling = false;
  #finishedPoll = 0;
  #mustBeat = false;
  #isDead = false;
  #isPaused: boolean;
  #isStopping = false;

  constructor(
    { names = [HANDLER], machine, isOld, isPaused = false, ...declared }: SimWorkerOptions,
    { cluster, handlers }: { readonly cluster: WorkerCluster; readonly handlers: SimHandlers },
  ) {
    this.#cluster = cluster;
    this.#handlers = handlers;
    this.#machine = machine;
    this.#isPaused = isPaused;
    this.#isOld = isOld ?? cluster.random.chance(OLD_SHARE);
    this.#worker = {
      ...declared,
      handlers: names.map((name) => ({ name })),
      queues: null,
      key: { name: "anyone", namespaces: null, handlers: null },
      name: null,
      host: null,
      sdk: "orrery-sim",
      pid: null,
    };
    void this.#exchange([]);
    void this.#beat();
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  /** Its polls stay open, as behind a cut network. */
  kill(): void {
    this.#isDead = true;
    for (const { jobId, isRunning } of this.#held.values()) {
      if (isRunning) this.#handlers.ended(jobId);
    }
  }

  /** It sends no further polls, but goes on with its jobs and heartbeats. */
  pause(): void {
    this.#isPaused = true;
  }

  /** It tells the nodes that it takes no more jobs, and leaves when it has finished those that it has. */
  stop(): void {
    this.pause();
    this.#isStopping = true;
    void this.#announceStop();
  }

  async #announceStop(): Promise<void> {
    const held = [...this.#held.keys()];
    const state = held.length > 0 || this.#isPolling ? "stopping" : "stopped";
    await this.#send({ heartbeat: { held, finishedPoll: this.#finishedPoll, state } }, 2_000);
    if (state === "stopped") this.kill();
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#cluster.time.after(ms, () => this.#isDead || resolve()));
  }

  async #send(
    request: Partial<WorkRequest>,
    patienceMs: number,
    onVerdicts?: OnVerdicts,
  ): Promise<WorkAnswer | undefined> {
    const answer = await this.#cluster.request(
      { worker: this.#worker, reports: [], ...request },
      { patienceMs, machine: this.#machine, onVerdicts },
    );
    await this.#sleep(0);
    return answer;
  }

  /** Sends the reports, and polls for the free slots unless a poll is under way. */
  async #exchange(
    reports: readonly Report[],
    onVerdicts?: OnVerdicts,
  ): Promise<WorkAnswer | undefined> {
    const free = this.#isPolling || this.#isPaused ? 0 : this.#worker.concurrency - this.#running;
    if (free === 0) return reports.length === 0 ? undefined : await this.#send({ reports }, 6_000);
    const poll = { number: this.#finishedPoll + 1, free, waitMs: POLL_WAIT_MS };
    this.#isPolling = true;
    const answer = await this.#send({ poll, reports }, POLL_WAIT_MS + 2_000, onVerdicts);
    for (const attempt of answer?.attempts ?? []) void this.#run(attempt);
    this.#finishedPoll++;
    this.#mustBeat ||= answer === undefined;
    if (answer === undefined) await this.#sleep(100);
    this.#isPolling = false;
    if (this.#isStopping) void this.#announceStop();
    void this.#exchange([]);
    return answer;
  }

  /** Resolves with its verdict, or with none. */
  #report(report: Report): Promise<WorkAnswer["verdicts"]> {
    return new Promise((resolve) => {
      const early: OnVerdicts = (verdicts) => this.#isDead || resolve(verdicts);
      void this.#exchange([report], this.#isOld ? undefined : early)
        .then((answer) => resolve(answer?.verdicts ?? []));
    });
  }

  async #run({ token, jobId }: HandedAttempt): Promise<void> {
    const attempt = { jobId, isRunning: true };
    this.#held.set(token, attempt);
    this.#running++;
    await this.#sleep(this.#handlers.began(jobId, this));
    this.#running--;
    attempt.isRunning = false;
    this.#handlers.ended(jobId);
    const outcome = this.#handlers.outcomeOf?.(jobId) ?? RETURNED;
    const end: Report = { kind: "end", token, outcome };
    while (((await this.#report(end))[0]?.verdict ?? "retry") === "retry") await this.#sleep(250);
    this.#held.delete(token);
    this.#handlers.settled(jobId);
    if (this.#isStopping) await this.#announceStop();
  }

  async #beat(): Promise<void> {
    const everyMs = heartbeatMsOf(this.#worker.leaseMs);
    for (;;) {
      if (this.#held.size === 0 && !this.#mustBeat && !this.#isPaused) {
        await this.#sleep(everyMs);
        continue;
      }
      const heartbeat = { held: [...this.#held.keys()], finishedPoll: this.#finishedPoll };
      const answer = await this.#send({ heartbeat }, everyMs + 2_000);
      if (answer !== undefined && heartbeat.finishedPoll === this.#finishedPoll) {
        this.#mustBeat = false;
      }
      await this.#sleep(answer === undefined ? 100 : everyMs);
    }
  }
}
