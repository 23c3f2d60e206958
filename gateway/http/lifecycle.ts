/**
 * Lifecycle: what is under way, and what may come in: there must be room, no stop, and the right host and site.
 *
 * Intuition: a node that listens on localhost is reachable from every web page of that machine's
 * browser. A page can point its own name at 127.0.0.1 (DNS rebinding); the name in the request gives
 * it away. And it can send simple requests to another site; `Sec-Fetch-Site`, or `Origin` where that is missing,
 * gives those away.
 *
 * States: taking → stopping (stop). Invariants: http.C1. Once stopping, never taking again.
 * http.C2. `whenIdle` resolves as soon as nothing is under way, and not before.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { latenessProblem } from "./arrive_by.ts";
import { oldSenderProblem } from "./old_libraries.ts";
import { Problem } from "./problem.ts";
import { crossSiteProblem } from "./request_headers.ts";

/** Counts what is under way; shared by all requests of a gateway. */
export class Lifecycle {
  readonly #stop = new AbortController();
  readonly #idle: (() => void)[] = [];
  #underWay = 0;

  /** Aborts when the stop begins: long requests end then. */
  get stopping(): AbortSignal {
    return this.#stop.signal;
  }

  get underWay(): number {
    return this.#underWay;
  }

  /** Something began; {@link end} must follow exactly once. */
  begin(): void {
    this.#underWay++;
  }

  end(): void {
    if (--this.#underWay > 0 || this.#idle.length === 0) return;
    for (const tell of this.#idle.splice(0)) tell();
  }

  /** Takes no new work from now on (http.C1). Idempotent. */
  stop(): void {
    this.#stop.abort();
  }

  /** Resolves once nothing is under way (http.C2). */
  whenIdle(): Promise<void> {
    if (this.#underWay === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idle.push(resolve));
  }
}

/** Tells why a request may not come in; null when it may. */
export type RequestPolicy = (request: Request) => Problem | null;

/** The route of remote workers. A node that stops still takes their reports and heartbeats. */
export const WORK_PATH = "/work";
/** The route that waits for jobs. It only reads, so a node that stops still answers it. */
export const WAIT_PATH = "/jobs/wait";

const WHILE_STOPPING: ReadonlySet<string> = new Set([WORK_PATH, WAIT_PATH]);
const READS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
const NAME_IT = "add the name to node.hosts";
export const STOPPING = new Problem("draining", "the node is stopping and accepts no new work");

/** Makes the policy. `hosts` are the host names that are served, undefined for any; `names` those of our own pages. */
export function createRequestPolicy(
  { hosts, names, requestsMax, lifecycle, clock }: {
    hosts: readonly string[] | undefined;
    names: readonly string[] | undefined;
    requestsMax: number;
    lifecycle: Lifecycle;
    clock: Clock;
  },
): RequestPolicy {
  const served = new Set(hosts);
  // Nearly all requests name the same origin: the last good one is remembered.
  let known = "";
  const wrongHost = (url: string): Problem | null => {
    if (hosts === undefined || (known !== "" && url.startsWith(known))) return null;
    const { hostname, origin } = new URL(url);
    if (!served.has(hostname)) {
      return new Problem(
        "wrong-host",
        `this node does not accept the host name ${hostname}; ${NAME_IT}`,
      );
    }
    known = `${origin}/`;
    return null;
  };
  return (request) => {
    if (lifecycle.underWay >= requestsMax) {
      return new Problem(
        "overloaded",
        `too many requests are in progress: a node takes ${requestsMax}. Send fewer at once, or add nodes`,
      );
    }
    const wrong = wrongHost(request.url) ?? oldSenderProblem(request.headers);
    if (wrong !== null) return wrong;
    if (READS.has(request.method)) return null;
    if (lifecycle.stopping.aborted && !WHILE_STOPPING.has(new URL(request.url).pathname)) {
      return STOPPING;
    }
    return crossSiteProblem(request.headers, names) ?? latenessProblem(request.headers, clock);
  };
}
