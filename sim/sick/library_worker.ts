/**
 * LibraryWorker: a remote worker with the timing of the libraries. It has one poll and one batch of reports under way at
 * most, so whatever holds up a request holds up its other jobs.
 * @module
 */
import { heartbeatMsOf, LEASE_MS } from "../../dispatch/workers/limits.ts";
import type { HandedAttempt, Report, WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { WorkAnswer } from "../../services/workers/worker_service.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { WorkerConnection } from "./worker_connection.ts";

const POLL_WAIT_MS = 3_000;
const BACKOFF_MS = { first: 100, max: 1_000 } as const;
/** The pause of an attempt's reports after the verdict `retry`, ms. */
const RETRY_MS = 250;

type Outcome = Extract<Report, { kind: "end" }>["outcome"];

/** `report` resolves with false if the attempt is over. */
export type Handler = (
  attempt: WorkAnswer["attempts"][number],
  report: (report: Report) => Promise<boolean>,
) => Promise<Outcome>;

export interface LibraryWorkerOptions {
  readonly id: string;
  /** Of its handler. */
  readonly name: string;
  readonly concurrency: number;
  readonly handler: Handler;
  readonly time: VirtualTime;
  readonly connection: WorkerConnection;
}

interface Unsent {
  readonly report: Report;
  readonly settle: (isOk: boolean) => void;
}

export class LibraryWorker {
  readonly #options: LibraryWorkerOptions;
  readonly #worker: WorkerInfo;
  readonly #held = new Set<string>();
  readonly #outbox: Unsent[] = [];
  #running = 0;
  #isPolling = false;
  #isReporting = false;
  #finishedPoll = 0;
  /** The latest poll whose answer was lost, until a node knows. */
  #lostPoll = 0;
  #failures = 0;

  constructor(options: LibraryWorkerOptions) {
    const { id, name, concurrency } = this.#options = options;
    this.#worker = {
      id,
      concurrency,
      leaseMs: LEASE_MS.standard,
      handlers: [{ name }],
      queues: null,
      key: { name: "anyone", namespaces: null, handlers: null },
      name: null,
      host: null,
      sdk: "orrery-sim",
      pid: null,
    };
    this.#sendWhatIsDue();
    this.#tick();
  }

  #sendWhatIsDue(): void {
    const batch = this.#isReporting ? [] : this.#outbox.splice(0);
    const free = this.#isPolling ? 0 : this.#options.concurrency - this.#running;
    if (batch.length + free > 0) void this.#exchange(batch, free);
  }

  async #exchange(batch: Unsent[], free: number): Promise<void> {
    const { connection, time } = this.#options;
    const reports = batch.map(({ report }) => report);
    const poll = free === 0
      ? undefined
      : { number: this.#finishedPoll + 1, free, waitMs: POLL_WAIT_MS };
    this.#isPolling ||= free > 0;
    this.#isReporting ||= batch.length > 0;
    const answer = await connection.send({ worker: this.#worker, reports, poll }, (verdicts) => {
      this.#settle(batch.splice(0), verdicts);
      this.#sendWhatIsDue();
    });
    for (const attempt of answer?.attempts ?? []) void this.#run(attempt);
    if (poll !== undefined) this.#finishedPoll++;
    if (answer === undefined) {
      if (poll !== undefined) void this.#beat(this.#lostPoll = poll.number);
      const pauseMs = Math.min(BACKOFF_MS.max, BACKOFF_MS.first * 2 ** this.#failures++);
      await new Promise<void>((resolve) => time.after(pauseMs, resolve));
    } else this.#failures = 0;
    if (poll !== undefined) this.#isPolling = false;
    this.#settle(batch, answer?.verdicts ?? []);
    this.#sendWhatIsDue();
  }

  #settle(batch: readonly Unsent[], verdicts: WorkAnswer["verdicts"]): void {
    batch.forEach((unsent, at) => {
      const { verdict } = verdicts[at] ?? {};
      this.#isReporting = false;
      if (verdict === undefined) this.#outbox.push(unsent);
      else if (verdict === "retry") this.#options.time.after(RETRY_MS, () => this.#repeat(unsent));
      else unsent.settle(verdict === "ok");
    });
  }

  /** Beside the other requests. */
  async #repeat(unsent: Unsent): Promise<void> {
    const { connection, time } = this.#options;
    const answer = await connection.send({ worker: this.#worker, reports: [unsent.report] });
    const { verdict = "retry" } = answer?.verdicts[0] ?? {};
    if (verdict === "retry") time.after(RETRY_MS, () => this.#repeat(unsent));
    else unsent.settle(verdict === "ok");
  }

  #post(unsent: Unsent): void {
    this.#outbox.push(unsent);
    this.#options.time.after(0, () => this.#sendWhatIsDue());
  }

  async #run(attempt: HandedAttempt): Promise<void> {
    const { token } = attempt;
    const report = (report: Report) =>
      new Promise<boolean>((settle) => this.#post({ report, settle }));
    this.#held.add(token);
    this.#running++;
    const outcome = await this.#options.handler(attempt, report);
    this.#running--;
    await report({ kind: "end", token, outcome });
    this.#held.delete(token);
  }

  #tick(): void {
    this.#options.time.after(heartbeatMsOf(LEASE_MS.standard), () => this.#tick());
    void this.#beat(this.#lostPoll);
  }

  async #beat(lostPoll: number): Promise<void> {
    const heartbeat = this.#held.size + lostPoll === 0
      ? undefined
      : { held: [...this.#held], finishedPoll: this.#finishedPoll };
    const answer = await this.#options.connection.beat({
      worker: this.#worker,
      reports: [],
      heartbeat,
    });
    if (answer !== undefined && lostPoll === this.#lostPoll) this.#lostPoll = 0;
  }
}
