/**
 * SlowRequests: tells the nodes of each request that was long on its way. Behind a balancer of requests, only they can avoid a
 * slow link; behind one of connections, a new connection may.
 * @module
 */
import { performance } from "node:perf_hooks";
import process from "node:process";

export const SLOW_LINK_MS = 100;
/** Another way must be so many times as quick. */
export const GAIN_MIN = 3;
/** After so many slow requests in a row, all ways are taken to be slow. */
const IN_A_ROW_MAX = 32;

/** The time in which this thread couldn't have read an answer. Where the event loop doesn't tell, the processor does. */
export function busyMs(): number {
  return performance.eventLoopUtilization().active || process.cpuUsage().user / 1_000;
}

export class SlowRequests {
  #header: string | undefined;
  #inARow = 0;
  /** Only a quick answer of this node ends the row: another connection may lead to a quick node all along. */
  #slowInstance = "";
  #latest = { instance: "", linkMs: 0 };
  /** The latest time to another node than that. */
  #otherMs = 0;

  /** The next request's `Slow-Request`. */
  takeHeader(): string | undefined {
    const header = this.#header;
    this.#header = undefined;
    return header;
  }

  /** True: new connections are worth a try. They get two requests, because the first includes their handshake. */
  note(instance: string, linkMs: number): boolean {
    if (instance !== this.#latest.instance) this.#otherMs = this.#latest.linkMs;
    this.#latest = { instance, linkMs };
    if (linkMs < Math.max(SLOW_LINK_MS, GAIN_MIN * this.#otherMs)) {
      if (instance === this.#slowInstance) this.#inARow = 0;
      return false;
    }
    this.#inARow++;
    this.#slowInstance = instance;
    this.#header = `${instance} ${Math.round(linkMs)}`;
    return this.#inARow % 2 === 0 && this.#inARow <= IN_A_ROW_MAX;
  }
}
