/**
 * ReportRouter: brings workers' reports and heartbeats to the nodes that supervise their attempts.
 *
 * Intuition: this node only relays. A report goes to the node that its token names; if that one doesn't supervise the
 * attempt, the store says which does, or that the attempt is over.
 *
 * Invariant: workers.WS1. An attempt is called stale only on the word of the store or of its job.
 * @module
 */
import { fallBackTo, reportIfBug } from "../../runtime/caught_bug.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { LocalVerdict } from "../../dispatch/workers/lease_driver.ts";
import type { Sender } from "../../dispatch/workers/leases_driver.ts";
import { PEER_WAIT } from "../../dispatch/workers/limits.ts";
import {
  type Heartbeat,
  parseWorkerToken,
  type Report,
  type StopOrder,
  type Verdict,
  wasStartedOn,
} from "../../dispatch/workers/protocol.ts";
import type { RemoteWorkers } from "../../dispatch/workers/remote_workers_driver.ts";
import { deadline } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { type InstanceId, isActorId } from "../../runtime/ids.ts";
import { LOAD_IDS_MAX } from "../../runtime/limits.ts";
import { ReadPace } from "../../runtime/memory/read_pace.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { HedgedReports } from "./hedged_reports.ts";
import { LateVerdicts } from "./late_verdicts.ts";

const STALE: Verdict = {
  verdict: "stale",
  message: "the attempt is over, or this worker doesn't hold it",
};
const UNREACHED: Verdict = {
  verdict: "retry",
  message: "the node that supervises the attempt, or the store, can't be reached now",
};

export interface ReportRouterDeps {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "readAll">;
  readonly workers: Pick<RemoteWorkers, "nodes" | "reports" | "heartbeat">;
}

export class ReportRouter {
  readonly #deps: ReportRouterDeps;
  readonly #hedged: HedgedReports;
  readonly #late: LateVerdicts;

  constructor(deps: ReportRouterDeps) {
    this.#deps = deps;
    this.#hedged = new HedgedReports(deps.clock);
    this.#late = new LateVerdicts(deps.clock);
  }

  /** Resolves with a verdict for each. A node that takes no part is passed over. */
  report(sender: Sender, reports: readonly Report[]): Promise<Verdict[]> {
    if (reports.length === 0) return Promise.resolve([]);
    const { nodes } = this.#deps.workers;
    const { self } = nodes;
    if (reports.every(({ token }) => wasStartedOn(self, token))) {
      return this.#route(self, sender, reports);
    }
    const known = nodes.all();
    return byNode(
      reports,
      ({ token }) => known.find((node) => wasStartedOn(node, token)),
      (node, part) =>
        node === self || known.length === 1
          ? this.#route(self, sender, part)
          : this.#late.of(sender, part, (open) => this.#route(node ?? self, sender, open)),
    );
  }

  /** Resolves with the orders for its worker. */
  async heartbeat(sender: Sender, heartbeat: Heartbeat): Promise<StopOrder[]> {
    const answers = await this.#deps.workers.heartbeat(sender, heartbeat);
    const known = new Set(answers.flatMap(({ known, ended = [] }) => [...known, ...ended]));
    const unknown = heartbeat.held.filter((token) => !known.has(token));
    const stop = answers.flatMap((answer): StopOrder[] => answer.stop);
    for (const [token, node] of await this.#supervisors(sender, unknown)) {
      if (node === null) stop.push({ token, reason: "stale" });
    }
    return stop;
  }

  #route(first: InstanceId, sender: Sender, reports: readonly Report[]): Promise<Verdict[]> {
    return this.#send(first, sender, reports).then(
      (verdicts) =>
        verdicts.includes(null) ? this.#reroute(sender, reports, verdicts) : verdicts as Verdict[],
      (error) => this.#reroute(sender, reports, unanswered(reports, error)),
    );
  }

  /** Asks the store about the reports that have no verdict yet, and then their supervisors. */
  async #reroute(
    sender: Sender,
    reports: readonly Report[],
    verdicts: readonly LocalVerdict[],
  ): Promise<Verdict[]> {
    const rest = reports.filter((_, at) => verdicts[at] === null);
    const supervisors = await this.#supervisors(sender, rest.map(({ token }) => token));
    const known = this.#deps.workers.nodes.all();
    const later = (await byNode(
      rest,
      ({ token }) => supervisors.get(token),
      (node, part) =>
        node && known.includes(node)
          ? this.#send(node, sender, part).catch((error) => unanswered(part, error))
          : part.map(() => node === null ? STALE : null),
    )).values();
    return verdicts.map((verdict) => verdict ?? later.next().value ?? UNREACHED);
  }

  /** A verdict is null if that node doesn't answer for its report. */
  #send(node: InstanceId, sender: Sender, reports: readonly Report[]): Promise<LocalVerdict[]> {
    const { nodes, reports: channel } = this.#deps.workers;
    const body = { sender, reports };
    return node === nodes.self
      ? channel.ask(node, body)
      : this.#hedged.send(reports, () => channel.ask(node, body));
  }

  /** The supervisor of each of the sender's attempts; null: it is stale (workers.WS1). Only those that were read in time. */
  async #supervisors(
    sender: Sender,
    tokens: readonly string[],
  ): Promise<Map<string, InstanceId | null>> {
    const { system, clock } = this.#deps;
    const supervisors = new Map<string, InstanceId | null>();
    const tokensOf = Map.groupBy(tokens, (token) => parseWorkerToken(token).jobId);
    const note = (id: string, snapshot?: Snapshot) => {
      const job = snapshot?.kind === JOB_KIND ? ifReadable(() => decodeJob(snapshot)) : undefined;
      const { running, spec } = job ?? {};
      for (const text of tokensOf.get(id)!) {
        const isHeld = running?.token === parseWorkerToken(text).token &&
          running.worker?.id === sender.id && covers(sender.key.namespaces, spec?.queue ?? "");
        supervisors.set(text, isHeld ? running.boot : null);
      }
    };
    for (const id of tokensOf.keys()) if (!isActorId(id)) note(id);
    const unread = [...tokensOf.keys()].filter(isActorId);
    const pace = new ReadPace(LOAD_IDS_MAX);
    const untilMs = clock.monotonicMs() + PEER_WAIT.deadlineMs * 2;
    while (unread.length > 0) {
      const [ids, leftMs] = [unread.splice(0, pace.count), untilMs - clock.monotonicMs()];
      const read = leftMs > 0 &&
        await deadline(system.readAll(ids), leftMs, { clock }).catch(fallBackTo(null));
      if (!read) break;
      pace.loaded(read);
      ids.forEach((id, at) => note(id, read[at]));
    }
    return supervisors;
  }
}

/** The verdicts of a node that could not be asked. */
function unanswered(reports: readonly Report[], error: unknown): LocalVerdict[] {
  reportIfBug(error);
  return reports.map(() => null);
}

/** Asks about each node's reports at the same time, and returns the answers in the order of the reports. */
async function byNode<Node, Answer>(
  reports: readonly Report[],
  nodeOf: (report: Report) => Node,
  ask: (node: Node, part: readonly Report[]) => Answer[] | Promise<Answer[]>,
): Promise<Answer[]> {
  const all = new Array<Answer>(reports.length);
  const groups = Map.groupBy(reports.keys(), (at) => nodeOf(reports[at]!));
  await Promise.all(Array.from(groups, async ([node, places]) => {
    const answers = await ask(node, places.map((at) => reports[at]!));
    answers.forEach((answer, at) => all[places[at]!] = answer);
  }));
  return all;
}
