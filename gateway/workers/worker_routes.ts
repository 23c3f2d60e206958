/**
 * WorkerRoutes: `POST /work`, which is all that remote workers need, and `GET /workers`.
 * @module
 */
import { heartbeatMsOf } from "../../dispatch/workers/limits.ts";
import type { Report, Verdict } from "../../dispatch/workers/protocol.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { OpenPoll, WorkerService } from "../../services/workers/worker_service.ts";
import { LateAnswer } from "../http/late_answer.ts";
import { type Lifecycle, STOPPING, WORK_PATH } from "../http/lifecycle.ts";
import { Problem } from "../http/problem.ts";
import { type Route, route } from "../http/route.ts";
import {
  DeclarationReader,
  readReport,
  shownWorkSchema,
  WORK_BYTES_MAX,
  WORK_DEPTH_MAX,
  workSchema,
} from "./work_request.ts";
import { parseWork } from "./declared_payloads.ts";
import { attemptView, workAnswerSchema, workerListSchema, workerListView } from "./worker_views.ts";

export interface WorkerRouteParts {
  /** Absent: the gateway has no node behind it that could supervise workers. */
  readonly workers: WorkerService | undefined;
  readonly clock: Clock;
  readonly lifecycle: Lifecycle;
}

/** A poll that has waited this long begins its response, so that it is noticed when its worker goes, ms. */
const HEADERS_AFTER_MS = 25;
const NO_WORKERS = { workers: [], unserved: [], unreachable: [] };

export function workerRoutes(parts: WorkerRouteParts): Route[] {
  return [
    workRoute(parts),
    route({
      method: "GET",
      path: "/workers",
      access: { scope: "read", over: "queues" },
      id: "listWorkers",
      tag: "operations",
      summary: "List the connected workers, and the jobs that wait without one",
      responses: { 200: { description: "Of the whole cluster", schema: workerListSchema } },
      handle: async (_request, { principal }) =>
        workerListView(await parts.workers?.list(principal.namespaces) ?? NO_WORKERS),
    }),
  ];
}

function workRoute({ workers, clock, lifecycle }: WorkerRouteParts): Route {
  const declarations = new DeclarationReader(workers?.digests);
  const waiting = new WaitingPolls(lifecycle, clock);
  return route({
    method: "POST",
    path: WORK_PATH,
    access: { scope: "work", over: "queues" },
    id: "work",
    tag: "operations",
    summary: "Poll for jobs, report on them, and send heartbeats, as a worker",
    description: "The page docs/reference/worker-protocol.md describes the protocol.",
    memoryKinds: { body: "reports", answer: "attempts" },
    body: {
      schema: workSchema,
      shown: shownWorkSchema,
      bytesMax: WORK_BYTES_MAX,
      depthMax: WORK_DEPTH_MAX,
      readNumbers: parseWork,
    },
    responses: {
      200: { description: "Attempts, verdicts and stop orders", schema: workAnswerSchema },
      409: {
        description: "The cluster has older nodes, or the worker's id or poll number is used",
      },
    },
    // Not async, and no closure has the body: a poll that waits must not keep it in memory.
    handle: ({ body, raw, memory }, { principal }) => {
      const beganMs = clock.monotonicMs();
      const worker = declarations.read(body.worker, principal);
      if (worker instanceof Problem) return worker;
      if (workers === undefined) return new Problem("conflict", "this node takes no workers");
      const { heartbeat, reports: sent = [] } = body;
      const isStopping = lifecycle.stopping.aborted;
      const isPollOnly = sent.length === 0 && heartbeat === undefined;
      if (isStopping && isPollOnly) return STOPPING;
      const nowMs = clock.wallMs();
      const read = sent.map((report) => readReport(report, nowMs));
      const reports = read.filter((report): report is Report => typeof report !== "string");
      const waitMs = isPollOnly ? body.poll?.waitMs ?? 0 : 0;
      const poll = body.poll === undefined || isStopping ? undefined : { ...body.poll, waitMs };
      let watched: WatchedPoll | undefined;
      const refusals = read.map((report) => typeof report === "string" ? report : null);
      const answering = workers.exchange({ worker, poll, reports, heartbeat }, {
        opened: (open) => {
          if (isPollOnly) memory.release();
          if (waitMs > 0) watched = waiting.watch(open, [raw.signal, principal.revoked]);
        },
        roomFor: (chars, forMs) => memory.roomForAnswer(chars, forMs),
      }).finally(() => watched?.end()).then((answer) => {
        const verdicts = answer.verdicts.values();
        return {
          attempts: answer.attempts.map(attemptView),
          verdicts: refusals.map((message): Verdict =>
            message === null ? verdicts.next().value! : { verdict: "refused", message }
          ),
          stop: answer.stop,
          heartbeatMs: heartbeatMsOf(worker.leaseMs),
          waitedMs: Math.round(clock.monotonicMs() - beganMs),
          declaration: workers.digests.digestOf(worker),
        };
      });
      return watched === undefined ? answering : Promise.race([
        answering,
        watched.isLate.then((abandon) => new LateAnswer(answering, abandon)),
      ]);
    },
  });
}

interface WatchedPoll {
  /** Resolves when its response must begin, with the function that abandons it. */
  readonly isLate: Promise<() => void>;
  /** To be called when it is answered. */
  end(): void;
}

/** The polls that wait at this gateway. They end when it stops, and don't count as requests under way. */
class WaitingPolls {
  readonly #polls = new Set<OpenPoll>();

  constructor(private readonly lifecycle: Lifecycle, private readonly clock: Clock) {
    lifecycle.stopping.addEventListener("abort", () => {
      for (const poll of this.#polls) poll.stopWaiting();
    });
  }

  /** Abandons the poll when one of the signals aborts. */
  watch(poll: OpenPoll, signals: readonly (AbortSignal | undefined)[]): WatchedPoll {
    this.#polls.add(poll);
    this.lifecycle.end();
    for (const signal of signals) signal?.addEventListener("abort", poll.abandon);
    if (signals.some((signal) => signal?.aborted)) poll.abandon();
    if (this.lifecycle.stopping.aborted) poll.stopWaiting();
    const { promise: isLate, resolve } = Promise.withResolvers<() => void>();
    let hasResponse = false;
    // Its request counts again for the moment in which its response is made.
    const respond = () => {
      if (!hasResponse) this.lifecycle.begin();
      hasResponse = true;
    };
    const timer = this.clock.after(HEADERS_AFTER_MS, () => {
      respond();
      resolve(poll.abandon);
    });
    const end = () => {
      timer.cancel();
      respond();
      this.#polls.delete(poll);
      for (const signal of signals) signal?.removeEventListener("abort", poll.abandon);
    };
    return { isLate, end };
  }
}
