/**
 * SimWorker: a remote worker that follows docs/worker-protocol.md.
 * @module
 */
import { heartbeatMsOf } from "../../dispatch/workers/limits.ts";
import type { HandedAttempt, Report, WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { WorkAnswer, WorkRequest } from "../../services/workers/worker_service.ts";
import { HANDLER, type WorkerCluster } from "./worker_cluster.ts";

const POLL_WAIT_MS = 5_000;

/** What the handlers of a run do. */
export interface SimHandlers {
  /** A handler begins; returns how long it runs, ms. */
  began(jobId: string, worker: SimWorker): number;
  /** A handler has returned, or died with its worker. */
  ended(jobId: string): void;
  /** A worker has the last verdict for a job that it completed. */
  settled(jobId: string): void;
}

export class SimWorker {
  readonly #cluster: WorkerCluster;
  readonly #handlers: SimHandlers;
  readonly #worker: WorkerInfo & { readonly concurrency: number };
  /** By token. */
  readonly #held = new Map<string, { readonly jobId: string; isRunning: boolean }>();
  #finishedPoll = 0;
  #mustBeat = false;
  #isDead = false;

  constructor(
    declared: Pick<WorkerInfo, "id" | "leaseMs"> & { readonly concurrency: number },
    { cluster, handlers }: { readonly cluster: WorkerCluster; readonly handlers: SimHandlers },
  ) {
    this.#cluster = cluster;
    this.#handlers = handlers;
    this.#worker = {
      ...declared,
      handlers: [{ name: HANDLER }],
      queues: null,
      key: { name: "anyone", namespaces: null, handlers: null },
      name: null,
      host: null,
      sdk: "orrery-sim",
      pid: null,
    };
    void this.#poll();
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

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#cluster.time.after(ms, () => this.#isDead || resolve()));
  }

  async #send(request: Partial<WorkRequest>, patienceMs: number): Promise<WorkAnswer | undefined> {
    const answer = await this.#cluster.request(
      { worker: this.#worker, reports: [], ...request },
      patienceMs,
    );
    await this.#sleep(0);
    return answer;
  }

  async #poll(): Promise<void> {
    for (;;) {
      const free = this.#worker.concurrency - this.#held.size;
      if (free > 0) {
        const poll = { number: this.#finishedPoll + 1, free, waitMs: POLL_WAIT_MS };
        const answer = await this.#send({ poll }, POLL_WAIT_MS + 2_000);
        for (const attempt of answer?.attempts ?? []) void this.#run(attempt);
        this.#finishedPoll++;
        this.#mustBeat ||= answer === undefined;
        if (answer?.attempts.length === 0) continue;
      }
      await this.#sleep(100);
    }
  }

  async #run({ token, jobId }: HandedAttempt): Promise<void> {
    const attempt = { jobId, isRunning: true };
    this.#held.set(token, attempt);
    await this.#sleep(this.#handlers.began(jobId, this));
    attempt.isRunning = false;
    this.#handlers.ended(jobId);
    const end: Report = { kind: "end", token, outcome: { kind: "ok", result: "null" } };
    while (
      ((await this.#send({ reports: [end] }, 6_000))?.verdicts[0]?.verdict ?? "retry") === "retry"
    ) {
      await this.#sleep(250);
    }
    this.#held.delete(token);
    this.#handlers.settled(jobId);
  }

  async #beat(): Promise<void> {
    const everyMs = heartbeatMsOf(this.#worker.leaseMs);
    for (;;) {
      if (this.#held.size === 0 && !this.#mustBeat) {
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
