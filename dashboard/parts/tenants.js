/**
 * Tenants: the concurrency keys that have unfinished or failed jobs, or limits of their own, for the page Queues.
 *
 * The store keeps no counts of keys, so the node counts jobs, some thousands for each request. The card asks once for
 * each state, and goes through a longer backlog only when it is told to.
 * @module
 */
import { call, get, part } from "../api.js";
import { filterOfState } from "../browse/job_query.js";
import { editTenantLimits, rateText } from "../forms/queue_limits.js";
import { paced } from "../history/pace.js";
import { act, badge, button, card, el, link, table } from "./dom.js";
import { count, many } from "./format.js";
import { pauseButton, resumeButton } from "./pauses.js";

/** @import * as api from "../api_types.ts" */

/**
 * @typedef {{queue: api.Queue, key: string, own: api.Queue["perKey"] | undefined}
 *   & Record<typeof STATES[number] | "total", number>} Tenant
 */

const STATES =
  /** @type {const} */ (["running", "pending", "retrying", "scheduled", "waiting", "failed"]);
/** Of those without limits of their own: the ones with the most jobs. */
const SHOWN_MAX = 50;
const COLUMNS = [
  { label: "Tenant", kind: "lead wrap" },
  { label: "Queue", kind: "wrap" },
  { label: "Running", kind: "num" },
  { label: "Pending", kind: "num" },
  { label: "Retrying", kind: "num" },
  { label: "Scheduled", kind: "num" },
  { label: "Waiting", kind: "num" },
  { label: "Failed", kind: "num" },
  { label: "Concurrency" },
  { label: "Rate limit" },
  { label: "Change", kind: "full bare" },
];

/** The counts, and their card. */
export class Tenants {
  /** @type {{queue: string, concurrencyKey: string, state: typeof STATES[number], jobs: number}[]} a tenant may be there several times */
  #counted = [];
  /**
   * `none`: not counted yet. `cut`: more jobs exist. `all`: they were all counted on request, which is too dear to repeat.
   * @type {"none" | "whole" | "cut" | "all"}
   */
  #extent = "none";
  /** @type {string[]} the states that have more jobs than were counted */
  #cut = [];
  #signal;
  #reload;

  /**
   * @param {AbortSignal} signal
   * @param {() => Promise<unknown>} reload draws the page again
   */
  constructor(signal, reload) {
    this.#signal = signal;
    this.#reload = reload;
  }

  /** Counts again, unless that has just been done. Resolves with whether the counts have changed. */
  async update() {
    const before = JSON.stringify([this.#counted, this.#extent]);
    if (this.#extent !== "all") await this.#countNewest();
    return JSON.stringify([this.#counted, this.#extent]) !== before;
  }

  #countNewest = paced(() => this.#count(false));

  /** @param {boolean} toEnd */
  async #count(toEnd) {
    const counted = [];
    const cut = [];
    for (const state of STATES) {
      /** @type {string | null | undefined} */
      let cursor;
      do {
        /** @type {api.Query<"GET", "/jobs/matches">} */
        const query = { ...filterOfState(state), by: "concurrencyKey", cursor };
        const page = await get("/jobs/matches", query, this.#signal);
        for (const { states, ...key } of page.keys ?? []) {
          counted.push({ ...key, state, jobs: states[state === "waiting" ? "scheduled" : state] });
        }
        cursor = page.cursor;
      } while (toEnd && cursor !== null);
      if (cursor !== null) cut.push(state);
    }
    if (!toEnd && this.#extent === "all") return;
    this.#counted = counted;
    this.#cut = cut;
    this.#extent = toEnd ? "all" : cut.length > 0 ? "cut" : "whole";
  }

  /**
   * The names of a queue's tenants.
   * @param {api.Queue} queue its settings
   */
  namesIn(queue) {
    return this.#of(queue).map(({ key }) => key);
  }

  /** @param {api.Queue} queue */
  #of(queue) {
    /** @type {Map<string, Tenant>} */
    const tenants = new Map();
    /** @param {string} key */
    const tenant = (key) => {
      const none = {
        running: 0,
        pending: 0,
        retrying: 0,
        scheduled: 0,
        waiting: 0,
        failed: 0,
        total: 0,
      };
      const one = tenants.get(key) ?? { queue, key, own: undefined, ...none };
      tenants.set(key, one);
      return one;
    };
    for (const [key, limits] of Object.entries(queue.keys ?? {})) tenant(key).own = limits;
    for (const { queue: name, concurrencyKey, state, jobs } of this.#counted) {
      if (name !== queue.name) continue;
      const one = tenant(concurrencyKey);
      one[state] += jobs;
      one.total += jobs;
    }
    return [...tenants.values()];
  }

  /**
   * False when there is nothing to show.
   * @param {readonly api.Queue[]} queues their settings
   * @param {readonly api.Pause[]} pauses
   */
  card(queues, pauses) {
    const all = queues.flatMap((queue) => this.#of(queue))
      .sort((one, other) => other.total - one.total || one.key.localeCompare(other.key));
    const shown = all.filter(({ own }, at) => at < SHOWN_MAX || own !== undefined);
    const isCounted = this.#extent !== "none";
    if (shown.length === 0 && (!isCounted || this.#extent === "whole")) return false;
    const countAll = () => act(() => this.#count(true), "All jobs are counted", this.#reload);
    const notes = [
      shown.length < all.length &&
      `${many(all.length - shown.length, "tenant")} with fewer jobs not shown. `,
      this.#extent === "cut" &&
      ["Only the newest jobs are counted. ", button("Count all", countAll)],
      this.#extent === "all" && ["These counts are not updated. ", button("Count again", countAll)],
    ].filter((note) => note !== false);
    return card(
      "Tenants",
      { aside: el("span", {}, notes.length > 0 ? notes : "by the concurrency key of their jobs") },
      shown.length > 0 &&
        table(
          "Tenants",
          COLUMNS,
          shown.map((one) => row(one, { pauses, isCounted, cut: this.#cut, reload: this.#reload })),
        ),
    );
  }
}

/**
 * @param {Tenant} tenant
 * @param {{pauses: readonly api.Pause[], isCounted: boolean, cut: string[], reload: () => unknown}} options
 */
function row({ queue, key, own, ...counts }, { pauses, isCounted, cut, reload }) {
  const pause = pauses.find(({ kind, name, namespace }) =>
    kind === "tenant" && name === key &&
    (namespace === null || `${queue.name}.`.startsWith(`${namespace}.`))
  );
  const jobs = `/jobs?queue=${part(queue.name)}&concurrencyKey=${part(key)}`;
  /** @param {typeof STATES[number]} state */
  const at = (state) =>
    link(
      `${jobs}&${new URLSearchParams(filterOfState(state))}`,
      isCounted ? count(counts[state]) + (cut.includes(state) ? "+" : "") : "…",
    );
  /**
   * @template Limit
   * @param {Limit | null | undefined} value
   * @param {Limit | null} usual
   * @param {{ text: (limit: Limit) => string, shared: string | undefined }} words `shared`: whose limit applies
   */
  const limit = (value, usual, { text, shared = "no limit" }) => {
    if (value) return text(value);
    return el("span", { class: "muted" }, usual === null ? shared : `${text(usual)} (default)`);
  };
  /** @param {unknown} value */
  const ofQueue = (value) => {
    if (value !== null) return "the queue's";
    return queue.hasTenantLimits ? "see the page Tenants" : undefined;
  };
  /** @param {string} verb */
  const named = (verb) => ({ "aria-label": `${verb} of ${key} in ${queue.name}` });
  const remove = () =>
    call("PUT", `/queue/${part(queue.name)}`, { body: { keys: { [key]: null } } });
  const buttons = el(
    "div",
    { class: "row commands", "data-needs": "admin" },
    pause
      ? resumeButton(pause, reload)
      : pauseButton({ kind: "tenant", name: key, namespace: queue.name }, reload),
    button("Limits…", () => editTenantLimits(queue, { key }).then(reload), named("Limits")),
    own !== undefined &&
      button(
        "Remove limits",
        () => act(remove, `${key} now uses the queue's per-tenant limits`, reload),
        named("Remove limits"),
      ),
  );
  return {
    cells: [
      el("span", {}, link(jobs, key), pause !== undefined && [" ", badge("paused")]),
      queue.name,
      ...STATES.map(at),
      queue.perKey.ordered ? "1 (in order)" : limit(own?.concurrency, queue.perKey.concurrency, {
        text: count,
        shared: ofQueue(queue.concurrency) ?? (queue.namespaceSlots && "the namespace's"),
      }),
      limit(own?.rate, queue.perKey.rate, { text: rateText, shared: ofQueue(queue.rate) }),
      buttons,
    ],
  };
}
