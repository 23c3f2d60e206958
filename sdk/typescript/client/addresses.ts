/**
 * Addresses: which of a client's nodes gets its requests.
 *
 * Intuition: a request that takes long may be at a dead node, or just be slow. So the client doesn't judge the request,
 * but asks the node's `/readyz` beside it, and compares: it leaves a node that is silent or not ready only for one that
 * is ready. What all nodes share, such as a full store or a slow link of the client, then moves nothing.
 *
 * Invariants: client.N1. With one address, nothing is checked or given up. client.N2. A request is given up only if its
 * node doesn't answer a check that another node answers, or at a node that is left: a stream at once, and another request
 * if it hangs and the node isn't draining. client.N3. A write
 * is given up only after its `Arrive-By`, so that it does nothing if the network delivers it after its repetition.
 * client.N4. A write that came too late for that shows a slow link, and the next ones get twice the time that it took.
 * client.N5. The stores of all addresses are compared beside the calls, which never wait for that. An address is asked
 * again, after growing pauses, until it has answered once.
 * client.N6. An address whose check shows no node is used only while no other's does: it may be a proxy that doesn't pass
 * the route on. client.N7. Deadlines count on the monotonic clock, from a reading of the node's that is under a minute old.
 *
 * Not here: whether a call is repeated at the next node (requester.ts).
 * @module
 */
import { withoutPassword } from "./failures.ts";
import { steadyMs } from "./steady_clock.ts";
import { storeComparison } from "./stores.ts";
import type { Exchange } from "./transport.ts";

/** A node is checked while a request has been open for so long, with at least as long between checks, ms. */
const CHECK_AFTER_MS = 1_000;
/** A node that doesn't answer a check within this time is silent, ms: as long as workers wait. */
const SILENT_MS = 4_000;
/** An attempt without an answer is given up after this, ms: above the API's own deadlines. */
export const ANSWER_MS_MAX = 30_000;
/** A link counts as slow for so long after a write has come too late, ms. */
const SLOW_LINK_MS = 60_000;
/** A node's clock is read again after so long, because clocks drift, and ours stands still in a suspension, ms. */
const READING_MS_MAX = 60_000;
/** The comparison of the stores ends when the client has been idle for so long, so that its process can end, ms. */
const IDLE_MS = 200;

/** A request under way. */
export interface Visit {
  readonly url: string;
  /** Tells how it has ended. `abandoned`: it was given up before an answer, or the answer was a server's error. */
  end(how?: "failed" | "abandoned"): void;
}

interface OpenRequest {
  readonly giveUp: (reason: Error) => void;
  /** It only reads, and can go on at another node. */
  readonly isStream: boolean;
  readonly deadline?: Deadline | undefined;
}

/** By when a write must reach its node. */
export interface Deadline {
  /** The value of `Arrive-By`. */
  readonly header: string;
  /** As `performance.now()`. */
  readonly sentMs: number;
  readonly allowedMs: number;
}

interface Target {
  readonly url: string;
  /** With the time at which each was sent, as `performance.now()`. */
  readonly open: Map<OpenRequest, number>;
  checking?: Promise<void> | undefined;
  /** As `performance.now()`. */
  checkedMs?: number;
  /** When it last answered a check, or one ended, as `steadyMs()`; undefined: a failure has led to it since. */
  askedMs?: number | undefined;
  /** How far its clock is ahead of `performance.now()`, at least, ms; undefined: it hasn't told. */
  aheadMs?: number | undefined;
  /** Its `Node-Store`, which all nodes of one store share. */
  store?: string | null;
}

/** The addresses in `url`. A text may have several, with commas between them, as in an environment variable. */
export function addressesOf(url: string | readonly string[]): readonly string[] {
  return [url].flat().flatMap((one) => one?.split?.(/\s*,\s*(?=https?:\/\/)/i) ?? one);
}

/** Tells whether a comma ends one of several addresses. It would become part of every path. */
export function hasStrayComma(urls: readonly string[]): boolean {
  return urls.length > 1 && urls.some((url) => /,\s*$/.test(url));
}

/** Sends `GET /readyz`. `isAside`: no call needs the answer. */
type AskReady = (url: string, isAside?: boolean) => Exchange;

/** One per client. It begins at the first address. */
export class Addresses {
  readonly urls: readonly string[];
  readonly #targets: readonly Target[];
  readonly #askReady: AskReady;
  #current: Target;
  #slowLink = { allowedMs: 0, untilMs: 0 };
  /** The latest node in use that has told its store. */
  #known: Pick<Target, "url" | "store"> | undefined;
  #storeChangedMs = -Infinity;
  readonly #askForStores: ReturnType<typeof storeComparison>;
  #wasUsed = true;

  constructor(urls: readonly string[], askReady: AskReady) {
    this.urls = urls;
    this.#targets = (urls.length > 0 ? urls : [""]).map((url) => ({ url, open: new Map() }));
    this.#current = this.#targets[0]!;
    this.#askReady = askReady;
    this.#askForStores = storeComparison(urls, (text) => console.warn(`orrery: ${text}`));
  }

  get areSeveral(): boolean {
    return this.urls.length > 1;
  }

  /** The address in use. */
  get url(): string {
    return this.#current.url;
  }

  /**
   * A node's first check, until it has ended. Calls wait for it, so that none is lost at a node that was silent before.
   * They also wait for a new reading of its clock (client.N7).
   */
  choosing(): Promise<void> | undefined {
    const { askedMs = -Infinity } = this.#current;
    return steadyMs() - askedMs > READING_MS_MAX ? this.check() : undefined;
  }

  /** That of a write which is sent now to the node in use (client.N3). */
  deadline(): Deadline | undefined {
    const { aheadMs } = this.#current;
    if (aheadMs === undefined) return;
    const [sentMs, allowedMs] = [performance.now(), this.#allowedMs];
    return { header: String(Math.floor(sentMs + aheadMs + allowedMs)), sentMs, allowedMs };
  }

  /** Notes that a write may have missed its deadline. True if a repetition has more time than it had (client.N4). */
  allowMoreThan(missed: Deadline): boolean {
    const nowMs = performance.now();
    const neededMs = Math.min(2 * (nowMs - missed.sentMs), ANSWER_MS_MAX);
    if (neededMs <= missed.allowedMs) return false;
    const allowedMs = Math.max(neededMs, this.#allowedMs);
    this.#slowLink = { allowedMs, untilMs: nowMs + SLOW_LINK_MS };
    return true;
  }

  get #allowedMs(): number {
    return performance.now() < this.#slowLink.untilMs ? this.#slowLink.allowedMs : SILENT_MS;
  }

  /** Tells whether the client has gone on at a node of another store since `ms`, as `steadyMs()`. */
  hasChangedStoreSince(ms: number): boolean {
    this.#noteStore();
    return this.#storeChangedMs >= ms;
  }

  /** Leaves the node in use if it isn't ready and another is. */
  check(target = this.#current): Promise<void> | undefined {
    if (!this.areSeveral) return; // (client.N1)
    this.#compareStores();
    return target.checking ??= this.#compare(target).finally(() => {
      target.checking = undefined;
      target.checkedMs = performance.now();
      target.askedMs = steadyMs();
      this.#noteStore();
    });
  }

  /** After a refusal that isn't a node's: checks its address, and tells whether that is left for another (client.N6). */
  async leaves(url: string): Promise<boolean> {
    if (url === this.url) await this.check();
    return url !== this.url;
  }

  /** See client.N5. */
  #compareStores(): void {
    const asked: Exchange[] = [];
    const round = this.#askForStores((url) => {
      const exchange = this.#askReady(url, true);
      asked.push(exchange);
      return exchange.response;
    });
    if (!round) return;
    const timer = setInterval(() => {
      if (!this.#wasUsed && !this.#targets.some((one) => one.open.size > 0 || one.checking)) {
        clearInterval(timer);
        for (const one of asked) one.abort(new Error("the client is idle"));
      }
      this.#wasUsed = false;
    }, IDLE_MS);
    void round.then(() => clearInterval(timer));
  }

  #noteStore(): void {
    const { url, store } = this.#current;
    if (!store) return;
    const before = this.#known ?? this.#targets.find((one) => one.store && one.store !== store);
    this.#known = { url, store };
    if (before === undefined || before.store === store) return;
    this.#storeChangedMs = steadyMs();
    console.warn(withoutPassword(
      `orrery: the client goes on at ${url}, which has another store than ${before.url} had, ` +
        "and so other jobs. Give only the addresses of one cluster",
    ));
  }

  /** Watches a request to the node in use, until its `end`. */
  visit(request: OpenRequest): Visit {
    const target = this.#current;
    const { url, open } = target;
    if (!this.areSeveral) return { url, end() {} };
    const checkIfDue = () => {
      if (performance.now() - (target.checkedMs ?? -Infinity) >= CHECK_AFTER_MS) {
        void this.check(target);
      }
    };
    const timer = setInterval(checkIfDue, CHECK_AFTER_MS);
    open.set(request, performance.now());
    this.#wasUsed = true;
    this.#compareStores();
    return {
      url,
      end: (how) => {
        clearInterval(timer);
        if (!open.delete(request) || target !== this.#current) return;
        if (how === "failed") this.failedAt(url);
        // Callers with short time limits would otherwise never find out that the node is silent.
        if (how === "abandoned") checkIfDue();
      },
    };
  }

  /** Goes on at the next address, if `url` is still in use. */
  failedAt(url: string): void {
    if (!this.areSeveral || url !== this.url) return;
    this.#current = this.#others(this.#current)[0]!;
    this.#current.askedMs = undefined;
  }

  /** In the order of the list, from behind `target`. */
  #others(target: Target): Target[] {
    const at = this.#targets.indexOf(target);
    return [...this.#targets.slice(at + 1), ...this.#targets.slice(0, at)];
  }

  async #compare(target: Target): Promise<void> {
    let cleanUps: (() => void)[] | undefined = [];
    const within = <Value>(answer: Promise<Value>) =>
      new Promise<Value | void>((resolve) => {
        const timer = setTimeout(resolve, SILENT_MS);
        cleanUps?.push(() => clearTimeout(timer));
        answer.then(resolve, () => resolve());
      });
    // It has said itself that it isn't ready, and isn't just finishing its requests before it stops.
    let isUnwell = false;
    // Those that have answered without a sign of a node (client.N6).
    const doubtful: Target[] = [];
    const askOnce = async (one: Target) => {
      const exchange = this.#askReady(one.url);
      cleanUps?.push(() => exchange.abort(new Error("the check has ended")));
      const { status, headers, text } = await exchange.response;
      const nodeMs = Number(headers.get("node-time"));
      one.aheadMs = nodeMs > 0 ? nodeMs - performance.now() : undefined;
      one.store = headers.get("node-store");
      if (one === target) isUnwell = text.includes('"reasons"') && !text.includes('"draining"');
      // Calls wait for the end of such a check, because they wouldn't be repeated after its 404.
      if (headers.get("node-api") === "none") return false;
      if (status < 500 && !(nodeMs || one.store || text.includes('"ready":'))) {
        doubtful.push(one);
        return false;
      }
      one.askedMs = steadyMs();
      return status < 500;
    };
    // The first try may meet an idle connection that was closed.
    const ask = (one: Target) =>
      askOnce(one).catch((error) => cleanUps ? askOnce(one) : Promise.reject(error));
    const askOthers = () =>
      this.#others(target).map(async (other) => await ask(other) ? other : Promise.reject());
    try {
      // A late answer counts too: this process may have been too busy to read it.
      let isReady: boolean | undefined;
      if (await within(ask(target).then((answer) => isReady = answer))) return;
      const ready = await within(Promise.any(askOthers())) ??
        (!doubtful.includes(target) && doubtful[0]);
      if (!ready || isReady) return;
      if (this.#current === target) this.#current = ready;
      const why = `the node ${isReady === false ? "isn't ready" : "is silent"}, so it was left`;
      for (const [request, openedMs] of target.open) {
        const hangs = performance.now() - openedMs >= (request.deadline?.allowedMs ?? SILENT_MS);
        if (isReady === false && !request.isStream && !(isUnwell && hangs)) continue; // (client.N2)
        const giveUp = () => target.open.delete(request) && request.giveUp(new Error(why));
        const { sentMs = 0, allowedMs = 0 } = request.deadline ?? {};
        const leftMs = sentMs + allowedMs - performance.now();
        if (leftMs > 0) setTimeout(giveUp, Math.min(leftMs, allowedMs)); // (client.N3)
        else giveUp();
      }
    } finally {
      for (const cleanUp of cleanUps) cleanUp();
      cleanUps = undefined;
    }
  }
}
