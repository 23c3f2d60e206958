/**
 * WorkerRoutes: `POST /work`, which is all that remote workers need, and `GET /workers`.
 * @module
 */
import { controlKindOfQueue } from "../../actors/queue/own_traffic.ts";
import type { z } from "../../deps.ts";
import type { HandlerInfo } from "../../dispatch/executor.ts";
import { heartbeatMsOf } from "../../dispatch/workers/limits.ts";
import {
  type Report,
  type SlowRequest,
  takesCommands,
  type Verdict,
  type WorkerInfo,
} from "../../dispatch/workers/protocol.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Pacer } from "../../runtime/pacer.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { Principal } from "../../services/access/permissions.ts";
import type { OpenPoll, WorkAnswer, WorkerService } from "../../services/workers/worker_service.ts";
import { LateAnswer } from "../http/late_answer.ts";
import { type Lifecycle, STOPPING, WORK_PATH } from "../http/lifecycle.ts";
import { Problem } from "../http/problem.ts";
import type { RequestHeader } from "../http/request_headers.ts";
import { type Route, route, type RouteRequest } from "../http/route.ts";
import {
  DeclarationReader,
  readReport,
  shownWorkSchema,
  UNKNOWN_DECLARATION,
  WORK_BYTES_MAX,
  WORK_DEPTH_MAX,
  workSchema,
} from "./work_request.ts";
import { parseWork } from "./declared_payloads.ts";
import { startPulses } from "./pulses.ts";
import { admitControl } from "../auth/control_requests.ts";
import { takeReserve } from "./rate_reserves.ts";
import { WaitingPolls } from "./waiting_polls.ts";
import { attemptView, workAnswerSchema, workerListSchema, workerListView } from "./worker_views.ts";
import type { Allows } from "../../services/versions/version_gate.ts";

export interface WorkerRouteParts {
  readonly workers: WorkerService;
  readonly clock: Clock;
  readonly lifecycle: Lifecycle;
  readonly valueBytesMax: number;
  readonly allows: Allows;
  /** The node's own. */
  readonly handlers: () => readonly HandlerInfo[];
}

interface AnswerView extends Omit<WorkAnswer, "attempts"> {
  readonly attempts: readonly ReturnType<typeof attemptView>[];
  readonly heartbeatMs: number;
  readonly pollWaitMs: number;
  readonly waitedMs: number;
  readonly declaration: string | undefined;
}

type IncomingWork = RouteRequest<
  unknown,
  unknown,
  {
    readonly Prefer: boolean;
    readonly "Slow-Request": SlowRequest | undefined;
    readonly "Kept-Histories": readonly string[] | undefined;
  },
  z.output<typeof workSchema>
>;

interface Admitted {
  readonly worker: WorkerInfo;
  readonly principal: Principal;
  /** When the request had been read (monotonic, ms). */
  readonly beganMs: number;
}

/** Longer verdicts aren't sent ahead: they would stay in memory while the poll waits, outside the budget. */
const FIRST_LINE_CHARS_MAX = 4_096;
const EARLY_VERDICTS: RequestHeader<boolean> = {
  description: "early-verdicts: a poll may wait in a request with reports; " +
    "the verdicts are then sent ahead, as the first line of the answer",
  read: (headers) => headers.get("prefer")?.includes("early-verdicts") ?? false,
};
const SLOW_REQUEST: RequestHeader<SlowRequest | undefined> = {
  description:
    "INSTANCE MS: the worker's previous request has spent so long on its way to that node and back",
  read(headers) {
    const found = headers.get("slow-request")?.match(/^(\S+) (\d{1,6})$/);
    return found ? { node: found[1] as InstanceId, linkMs: Number(found[2]) } : undefined;
  },
};
const KEPT_HISTORIES: RequestHeader<readonly string[] | undefined> = {
  description: "The `keepAs` of the histories that the worker has kept, separated by spaces",
  read: (headers) => headers.get("kept-histories")?.split(" "),
};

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
      // The library names its queue only for this: the answer has all workers.
      remoteControl: ({ context }) =>
        controlKindOfQueue(context.req.query("queue") ?? "") === "commands" ? "audited" : undefined,
      handle: async (_request, { principal }) =>
        workerListView(await parts.workers.list(principal.namespaces)),
    }),
  ];
}

function workRoute(parts: WorkerRouteParts): Route {
  const { workers, clock } = parts;
  const declarations = new DeclarationReader(workers.digests, parts.allows, parts.handlers);
  const answerWork = workAnswerer(parts);
  return route({
    method: "POST",
    path: WORK_PATH,
    access: { scope: "work", over: "queues", hasReserves: true },
    id: "work",
    tag: "operations",
    summary: "Poll for jobs, report on them, and send heartbeats, as a worker",
    description: "The page spec/worker-protocol.md describes the protocol.",
    headers: {
      Prefer: EARLY_VERDICTS,
      "Slow-Request": SLOW_REQUEST,
      "Kept-Histories": KEPT_HISTORIES,
    },
    memoryKinds: { body: "reports", answer: "attempts" },
    body: {
      schema: workSchema,
      shown: shownWorkSchema,
      bytesMax: WORK_BYTES_MAX,
      depthMax: WORK_DEPTH_MAX,
      valueFields: [],
      readNumbers: parseWork,
    },
    responses: {
      200: { description: "Attempts, verdicts and stop orders", schema: workAnswerSchema },
      409: { description: "The worker's id or poll number is used" },
    },
    handle: (request, { principal, overRate }) => {
      const beganMs = clock.monotonicMs();
      const { heartbeat, reports = [] } = request.body;
      const hasReports = reports.length > 0;
      const worker = declarations.read(request.body.worker, principal);
      if (overRate !== undefined && !(worker instanceof Problem) && takesCommands(worker)) {
        return admitControl(request.raw, { overRate }, "routine")
          .then(async (refusal) =>
            refusal ?? await answerWork(request, { worker, principal, beganMs })
          );
      }
      if (overRate !== undefined && heartbeat === undefined && !hasReports) return overRate.refusal;
      // Only this answer makes a worker repeat its heartbeat with the whole declaration.
      if (worker === UNKNOWN_DECLARATION) return UNKNOWN_DECLARATION;
      if (worker instanceof Problem) return overRate?.refusal ?? worker;
      const admitted = { worker, principal, beganMs };
      if (overRate === undefined) return answerWork(request, admitted);
      const isConnected = workers.isConnected(worker);
      const withoutPoll = { ...request, body: { ...request.body, poll: undefined } };
      return takeReserve(overRate, { worker, isConnected, heartbeat, hasReports })
        .then(async (hasToken) =>
          hasToken ? await answerWork(withoutPoll, admitted) : overRate.refusal
        );
    },
  });
}

/** Makes the function that answers the admitted requests of one gateway. */
function workAnswerer({ workers, clock, lifecycle, valueBytesMax }: WorkerRouteParts) {
  const waiting = new WaitingPolls(lifecycle, clock);
  // Not async, and no closure has the body: a poll that waits must not keep it in memory.
  const answer = (
    { body, headers, raw, memory }: IncomingWork,
    { worker, principal, beganMs }: Admitted,
    read: readonly (Report | string)[],
  ): Problem | Promise<AnswerView | LateAnswer<AnswerView>> => {
    const { Prefer: readsEarly, "Slow-Request": slowRequest, "Kept-Histories": keptIds } = headers;
    const { heartbeat } = body;
    const isStopping = lifecycle.stopping.aborted;
    const isPollOnly = read.length === 0 && heartbeat === undefined;
    if (isStopping && isPollOnly) return STOPPING;
    const { reports, refusals } = sortedOut(read);
    const mayWait = isPollOnly || readsEarly && refusals === undefined;
    const waitMs = mayWait ? body.poll?.waitMs ?? 0 : 0;
    const poll = body.poll === undefined || isStopping ? undefined : { ...body.poll, waitMs };
    const response = Promise.withResolvers<AnswerView | LateAnswer<AnswerView>>();
    let late: LateAnswer<AnswerView> | undefined;
    const beginResponse = ({ abandon }: OpenPoll, verdicts: readonly Verdict[]) =>
      response.resolve(
        late = new LateAnswer(answering, abandon, readsEarly ? { verdicts } : undefined),
      );
    let unwatch: (() => void) | undefined;
    let stopPulses: (() => void) | undefined;
    const stopWatching = () => {
      unwatch?.();
      stopPulses?.();
    };
    const answering: Promise<AnswerView> = workers.exchange(
      { worker, poll, reports, heartbeat, slowRequest, keptIds },
      {
        opened: !isPollOnly ? undefined : (open) => {
          memory.release();
          if (waitMs === 0) return;
          unwatch = waiting.hold(
            open,
            [raw.signal, principal.revoked],
            () => beginResponse(open, []),
          );
        },
        sendAhead: waitMs === 0 ? undefined : (verdicts, open) => {
          if (
            lifecycle.stopping.aborted || JSON.stringify(verdicts).length > FIRST_LINE_CHARS_MAX
          ) {
            return false;
          }
          memory.release();
          unwatch = waiting.watch(open, [raw.signal, principal.revoked]);
          beginResponse(open, verdicts);
          return true;
        },
        roomFor: (chars, forMs) => {
          stopPulses ??= startPulses(clock, () => late?.pulse?.());
          return memory.roomForAnswer(chars, forMs);
        },
      },
    ).then((answer) => {
      stopWatching();
      // The room was claimed for whole histories, and would count as garbage.
      if (answer.attempts.some(({ kept }) => kept)) {
        memory.answer.resize(Math.min(memory.answer.bytes, resultCharsOf(answer.attempts)));
      }
      const takesSubmitOrder = workers.takesSubmitOrder || undefined;
      return {
        attempts: answer.attempts.map((attempt) => ({ ...attemptView(attempt), takesSubmitOrder })),
        verdicts: refusals ? withRefusals(answer.verdicts, refusals) : answer.verdicts,
        stop: answer.stop,
        heartbeatMs: heartbeatMsOf(worker.leaseMs),
        pollWaitMs: waiting.advisedWaitMs(principal.rate, workers.countOfKey(worker.key.name)),
        instance: answer.instance,
        waitedMs: Math.round(clock.monotonicMs() - beganMs),
        declaration: workers.digests.digestOf(worker),
      };
    }, (error) => {
      stopWatching();
      throw error;
    });
    answering.then(response.resolve, response.reject);
    return response.promise;
  };
  return (request: IncomingWork, admitted: Admitted) => {
    const options = { nowMs: clock.wallMs(), valueBytesMax };
    const sent = request.body.reports ?? [];
    const read = new Pacer(clock).map(sent, (one) => readReport(one, options));
    return Array.isArray(read)
      ? answer(request, admitted, read)
      : read.then<Awaited<ReturnType<typeof answer>>>((all) => answer(request, admitted, all));
  };
}

function resultCharsOf(attempts: WorkAnswer["attempts"]): number {
  return attempts.flatMap(({ steps = [], waits }) => [
    ...steps.map(([, result]) => result),
    ...waits?.ended.map(({ result = "" }) => result) ?? [],
  ]).reduce((sum, { length }) => sum + length, 0);
}

/** The reports that could be read. `refusals` is absent if that is all of them. */
function sortedOut(
  read: readonly (Report | string)[],
): { readonly reports: readonly Report[]; readonly refusals?: readonly (string | null)[] } {
  if (read.every(isReport)) return { reports: read };
  const refusals = read.map((report) => isReport(report) ? null : report);
  return { reports: read.filter(isReport), refusals };
}

function isReport(read: Report | string): read is Report {
  return typeof read !== "string";
}

/** `refusals` has, for each report, why it couldn't be read; `verdicts` are those of the others. */
function withRefusals(
  verdicts: readonly Verdict[],
  refusals: readonly (string | null)[],
): Verdict[] {
  let next = 0;
  return refusals.map((message) =>
    message === null ? verdicts[next++]! : { verdict: "refused", message }
  );
}
