/**
 * JobQuery: a filter of jobs, typed in one line: `state:failed queue:mail some text`.
 *
 * Whatever is no term is searched for as it stands, with its quotes and colons: payloads and errors are full of them.
 * @module
 */

/** @import * as api from "../api_types.ts" */

/**
 * The states of a job, in the order of its life.
 * @type {api.JobStateName[]}
 */
export const STATES = [
  "scheduled",
  "pending",
  "running",
  "retrying",
  "completed",
  "failed",
  "cancelled",
];
/** @typedef {api.JobStateName | "waiting"} ShownState */
/**
 * Scheduled jobs whose handlers wait are shown as a state of their own.
 * @type {ShownState[]}
 */
export const SHOWN_STATES = STATES.flatMap((one) => one === "scheduled" ? [one, "waiting"] : [one]);
const TERM =
  /(?:^|\s)(state|name|queue|tenant|tag|schedule|flow|waiting|worker|since|from|to|order|text):("[^"]+"(?!\S)|\S+)/g;
/**
 * Terms that have another name in the address.
 * @type {Record<string, string>}
 */
const RENAMED = {
  tenant: "concurrencyKey",
  schedule: "scheduleId",
  flow: "flowId",
  waiting: "waitingFor",
};
/** @type {Record<string, number>} */
const SECONDS = { m: 60, h: 3_600, d: 86_400 };
/** @typedef {{wanted: string, read: (text: string) => string | false}} Reader */

const DATE = { wanted: "a date such as 2026-03-31 or 2026-03-31T14:00", read: readDate };
/** @type {Record<string, Reader>} */
const VALUES = {
  state: oneOf(SHOWN_STATES),
  order: oneOf(["newest", "oldest"]),
  waiting: {
    wanted: "any, nothing, flow, signal, child, sleep, or a name as in signal:approval",
    read: (text) => /^(any|nothing|flow|(signal|child|sleep)(:.+)?)$/.test(text) && text,
  },
  since: {
    wanted: "a duration such as 15m, 2h or 7d",
    read: (text) =>
      /^[1-9]\d{0,3}[mhd]$/.test(text) && String(parseInt(text) * SECONDS[text.slice(-1)]),
  },
  from: DATE,
  to: DATE,
};

/**
 * The filters as the address has them; throws a SyntaxError that says what to type instead.
 * @param {string} line
 * @returns {Record<string, string>}
 */
export function parseQuery(line) {
  /** @type {Record<string, string>} */
  const terms = {};
  const rest = line.replace(TERM, (_, name, written) => {
    if (/^"[^"]*$/.test(written)) throw new SyntaxError(`Close the quotes after ${name}:`);
    const text = written.replace(/^"(.+)"$/, "$1");
    if (name === "text") return ` ${text}`;
    const key = RENAMED[name] ?? name;
    if (key in terms) throw new SyntaxError(`Use ${name}: only once.`);
    const value = VALUES[name]?.read(text) ?? text;
    if (value !== false) {
      terms[key] = value;
      return "";
    }
    throw new SyntaxError(
      `${name}: takes ${VALUES[name].wanted}. To search for it, type text:${name}:${text}`,
    );
  });
  if ("since" in terms && "from" in terms) throw new SyntaxError("Use since: or from:, not both.");
  const { state, ...others } = terms;
  const ofState = state && filterOfState(/** @type {ShownState} */ (state));
  return { ...ofState || {}, ...others, search: rest.trim() };
}

/**
 * The filter for the jobs that are shown in a state.
 * @param {ShownState} state
 * @returns {Record<string, string>}
 */
export function filterOfState(state) {
  if (state === "waiting") return { waitingFor: "any" };
  return state === "scheduled" ? { state, waitingFor: "nothing" } : { state };
}

/**
 * @param {string[]} words
 * @returns {Reader}
 */
function oneOf(words) {
  return { wanted: `one of ${words.join(", ")}`, read: (text) => words.includes(text) && text };
}

/**
 * In local time. `Date` would take 30 February for a day in March.
 * @param {string} text
 */
function readDate(text) {
  const [, month, day, time = "T00:00"] = /^(\d{4}-\d\d)-(\d\d)(T\d\d:\d\d)?$/.exec(text) ?? [];
  const date = new Date(`${month}-${day}${time}`);
  return date.getDate() === Number(day) && date.toISOString();
}
