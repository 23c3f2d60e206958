/**
 * ActionReport: what a command on many jobs would do, or has done: the sum of its answers, and how that is shown.
 * @module
 */
import { el } from "./dom.js";
import { count, many } from "./format.js";

/** @import * as api from "../api_types.ts" */
/** @import { Child } from "./dom.js" */

const EXAMPLES_MAX = 3;
const ROWS_MAX = 10;
const IDS_MAX = 20;
const NEEDLESS = /** @type {const} */ ([
  ["alreadyRerun", "already rerun from that step"],
  ["handled", "have errors that their parents have handled"],
  ["outsidePeriod", "ran that step at another time"],
  ["withoutFailedItems", "have no failed item in that fan-out"],
  ["withoutStep", "have not run that step"],
]);

export class ActionReport {
  matched = 0;
  /** The jobs that were changed, or would be. */
  changed = 0;
  spared = 0;
  /** The further jobs that a purge has deleted with them, or would. */
  descendants = 0;
  /** The jobs whose flows go on only if they are resumed. */
  flowJobs = 0;
  /** It is the dry run of a rerun from a step. */
  isRerun = false;
  /** @type {Map<string, string[] | null>} for each refusal of a rerun, its jobs if it is permanent */
  #permanent = new Map();
  #children = 0;
  /** @type {Record<"starts" | "cancels", Set<string>>} */
  #dependents = { starts: new Set(), cancels: new Set() };
  /** @type {Set<string>} */
  #warnings = new Set();
  /** @type {api.ActionPreview["examples"]} */
  #examples = [];
  /** @type {Record<"states" | "undos" | "refusals" | "effects" | "needless", Map<string, number>>} */
  #sums = {
    states: new Map(),
    undos: new Map(),
    refusals: new Map(),
    effects: new Map(),
    needless: new Map(),
  };
  /** @type {Map<string, string>} */
  #cases = new Map();
  /** @type {Map<string, number>} the undos of each */
  #parents = new Map();

  /** @param {api.JobActionAnswer} answer */
  add(answer) {
    const { matched, done, spared = 0, refusals = [], preview, descendants, warnings = [] } =
      answer;
    this.isRerun ||= preview?.rerun !== undefined;
    for (const id of answer.starts ?? []) this.#dependents.starts.add(id);
    for (const id of answer.cancels ?? []) this.#dependents.cancels.add(id);
    for (const text of warnings.map(withNamesOfChoices)) {
      // Where a plain retry names an option of the command line, the page has its own words.
      if (descendants || this.isRerun || !text.includes("(--")) this.#warnings.add(text);
    }
    for (const [field, text] of NEEDLESS) {
      if (answer[field]) increase(this.#sums.needless, text, answer[field]);
    }
    this.flowJobs += answer.flowJobs ?? 0;
    this.descendants += descendants?.total ?? 0;
    this.matched += matched;
    this.changed += preview?.total ?? done;
    this.spared += spared;
    for (const { reason, count, example, permanent, ids = [] } of refusals) {
      if (permanent !== undefined) {
        this.#permanent.set(
          reason,
          permanent ? [...this.#permanent.get(reason) ?? [], ...ids] : null,
        );
      }
      increase(this.#sums.refusals, reason, count);
      if (example && example.reason !== reason) {
        this.#cases.set(reason, ` (such as ${example.id}: ${example.reason})`);
      } else if (example && descendants) this.#cases.set(reason, ` (such as ${example.id})`);
    }
    if (preview === undefined) return;
    for (const { id, undos } of preview.parents) this.#parents.set(id, undos);
    this.#children += preview.children;
    this.#examples = [...this.#examples, ...preview.examples].slice(0, EXAMPLES_MAX);
    for (const { state, count } of preview.states) increase(this.#sums.states, state, count);
    for (const { name, description, count } of preview.rerun ?? []) {
      increase(this.#sums.effects, `${name} ${description}`, count);
    }
    for (const { name, step, count } of preview.undos) {
      increase(this.#sums.undos, `of the step "${step}" in ${name}`, count);
    }
  }

  /** The jobs that were changed, or would be, in words. */
  get jobs() {
    const below = this.descendants > 0 ? ` and ${many(this.descendants, "descendant")}` : "";
    return many(this.changed, "job") + below;
  }

  /** Tells whether cancelled jobs would be changed. */
  get hasCancelled() {
    return this.#sums.states.has("cancelled");
  }

  /** @returns {Child} */
  preview() {
    const { states } = this.#sums;
    return [
      states.size > 0 &&
      el(
        "p",
        {},
        `${
          [...states].map(([state, sum]) =>
            `${count(sum)} ${state === "scheduled" ? "scheduled or waiting" : state}`
          ).join(", ")
        }, such as:`,
      ),
      this.#examples.length > 0 && el(
        "ul",
        { class: "examples" },
        this.#examples.map(({ id, name, payloadStart }) =>
          el("li", {}, `${name} ${id}`, payloadStart !== "null" && el("code", {}, payloadStart))
        ),
      ),
      this.consequences(),
      counted("What happens", [...this.#sums.effects], Infinity),
      [...this.#warnings].map((text) => el("p", { class: "note" }, `Warning: ${text}.`)),
      this.refusals("would be left as they are"),
      counted("Jobs that need no rerun", [...this.#sums.needless]),
    ];
  }

  /**
   * What a cancellation or deletion does beyond its own jobs.
   * @returns {Child}
   */
  consequences() {
    const { undos } = this.#sums;
    return [
      Object.entries(this.#dependents).map(([verb, ids]) =>
        ids.size > 0 && [
          el("h3", {}, `This ${verb} ${many(ids.size, "dependent job")}`),
          el("p", {}, [...ids].slice(0, IDS_MAX).join(", "), ids.size > IDS_MAX && " and others"),
        ]
      ),
      this.#children > 0 && el("p", {}, `This also cancels ${many(this.#children, "child job")}.`),
      counted(`This runs ${many(totalOf(undos), "undo")}, which can't be taken back`, [...undos]),
      this.#parents.size > 0 && [
        el(
          "h3",
          {},
          `${many(this.#parents.size, "parent job")} may fail, and run ${
            many(totalOf(this.#parents), "undo")
          }`,
        ),
        el(
          "p",
          {},
          "That happens unless they catch their child's error, and cancels their other children.",
        ),
      ],
    ];
  }

  /** @param {string} what what became of the jobs */
  refusals(what) {
    return counted(
      `Jobs that ${what}`,
      [...this.#sums.refusals].map((
        [reason, sum],
      ) => [
        withNamesOfChoices(reason) + (this.#cases.get(reason) ?? "") + this.#adviceOn(reason),
        sum,
      ]),
    );
  }

  /** @param {string} reason */
  #adviceOn(reason) {
    const ids = this.#permanent.get(reason);
    if (ids === undefined) return "";
    if (ids === null) return ". Repeat the rerun later, with the same times.";
    const more = ids.length > IDS_MAX ? " and others" : "";
    return `. A repetition won't cure this: ${ids.slice(0, IDS_MAX).join(", ")}${more}`;
  }
}

/**
 * @param {Map<string, number>} sums
 * @param {string} key
 * @param {number} by
 */
function increase(sums, key, by) {
  sums.set(key, (sums.get(key) ?? 0) + by);
}

/**
 * The node's text, with the page's names for the options of a deletion.
 * @param {string} text
 */
function withNamesOfChoices(text) {
  return text.replace(" (--descendants)", "");
}

/** @param {Map<string, number>} sums */
function totalOf(sums) {
  return [...sums.values()].reduce((sum, one) => sum + one, 0);
}

/**
 * @param {string} title
 * @param {[text: string, sum: number][]} rows
 * @returns {Child}
 */
function counted(title, rows, rowsMax = ROWS_MAX) {
  const largest = rows.sort((one, other) => other[1] - one[1]).slice(0, rowsMax);
  return rows.length > 0 && [
    el("h3", {}, title),
    el(
      "dl",
      {},
      largest.map(([text, sum]) => [el("dt", {}, count(sum)), el("dd", { dir: "auto" }, text)]),
    ),
    rows.length > rowsMax && el("p", {}, `Only the largest ${rowsMax} groups are shown.`),
  ];
}
