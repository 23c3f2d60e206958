/**
 * Api: the public HTTP API, as this page uses it. There is no private one.
 *
 * A key is in this tab's session storage and goes out in a header. Who signed in has a cookie instead, which no page
 * can read and no other site can use. EventSource can't send headers; streams are read with `fetch`.
 * @module
 */
import { compareClocks } from "./clock_offset.js";
import { createParser } from "./deps.js";
import { toast } from "./parts/dom.js";
import { span } from "./parts/format.js";
import { clickEnded } from "./parts/press.js";
import { fetchUntilSilent } from "./silence.js";
import { Write } from "./unanswered.js";

/** @import * as api from "./api_types.ts" */

/**
 * @template [Data=api.JobEvent]
 * @typedef {{kind: string, id: string | null, data: Data}} ServerEvent
 */
/**
 * How a stream is followed. `onEvents` gets all events that arrive together: thousands a second are a few calls.
 * `after` is the id of the last event that is known already.
 * @template Data
 * @typedef {{onEvents: (events: ServerEvent<Data>[]) => void, after?: string | null, signal: AbortSignal}} Following
 */
/** @typedef {"off" | "connecting" | "live" | "refused"} StreamState */
/** @typedef {RequestInit & {headers: Record<string, string>}} Init */
/** @typedef {Partial<api.Problem> & {id?: string, repeatable?: boolean, mayBeDone?: boolean}} Problem */

const KEY = "orrery.key";
const RECONNECT_MS = { min: 500, max: 10_000 };
/** Posts that change nothing, besides dry runs. */
const ONLY_READS = /^\/(files\/|(jobs|schedule)\/preview(\?|$))/;
/** What no header can hold, such as curly quotation marks. */
const UNSENDABLE = /[^\t -\xff]/g;

/** A refusal, from its problem document. */
export class ApiError extends Error {
  /** @param {number} status @param {Problem} problem */
  constructor(status, problem) {
    const fields = (problem.errors ?? []).map(({ path, message }) => `${path} ${message}`);
    // The detail repeats the first field.
    super(fields.join(" · ") || problem.detail || `HTTP ${status}`);
    this.status = status;
    /** Of what exists in place of the thing that was to be created. */
    this.id = problem.id;
    /** This write, or an earlier try of it, may have taken effect although its answer never came. */
    this.mayBeDone = problem.mayBeDone ?? false;
    this.fields = problem.errors ?? [];
    this.title = problem.title ?? `HTTP ${status}`;
  }
}

/** @type {Set<() => void>} ends the wait of each stream that is to connect again */
const pauses = new Set();
/**
 * The latest write to each thing, while it is under way: the same write again gets its answer. After another one, as in
 * Pause, Resume, Pause, it is meant anew.
 * @type {Map<string, {name: string, answer: ReturnType<typeof write>}>}
 */
const underWay = new Map();
let declined = false;
/** @typedef {(options: {refused: boolean, garbled: boolean, signIn?: string}) => Promise<string | null>} KeyPrompt */
/** @type {KeyPrompt} */
let promptForKey = () => Promise.resolve(null);
/** @type {Promise<string | null> | null} */
let prompted = null;
/** @type {() => unknown} */
let keyEntered = () => {};

/**
 * Sets who asks the user for a key; it resolves with the key, or null. `signIn`: where people sign in without one.
 * @param {KeyPrompt} prompt
 * @param {() => unknown} onEntered called once the entered key is held
 */
export function setKeyPrompt(prompt, onEntered) {
  promptForKey = prompt;
  keyEntered = onEntered;
}

/** Whether a key is held. */
export function signedIn() {
  return sessionStorage.getItem(KEY) !== null;
}

/**
 * Holds that key from now on.
 * @param {string} key
 */
export function signIn(key) {
  sessionStorage.setItem(KEY, key);
  for (const end of pauses) end();
}

/** Forgets the key. */
export function signOut() {
  sessionStorage.removeItem(KEY);
}

/** @param {Record<string, string>} [more] */
function headers(more = {}) {
  // The node then refuses the key, which `fetch` would do as if the node were away.
  const key = sessionStorage.getItem(KEY)?.replace(UNSENDABLE, "?");
  return { ...more, ...(key !== undefined && { authorization: `Bearer ${key}` }) };
}

/**
 * Asks for a key, once for all requests that wait; true when there is a new one. Who declines is not asked again
 * until the page is loaded anew.
 * @param {Response} response
 * @param {string | null} sentKey
 */
async function needKey(response, sentKey) {
  if (declined) return false;
  /** @type {Partial<api.Problem>} */
  const { signIn: address } = parse(await response.text());
  // The refusal was still on its way when the user gave a key.
  if (signedIn() && sessionStorage.getItem(KEY) !== sentKey) return true;
  const garbled = /[^!-~]|["'`]/.test(sentKey ?? "");
  prompted ??= promptForKey({ refused: signedIn(), garbled, signIn: address }).finally(() =>
    prompted = null
  );
  const key = await prompted ?? "";
  declined = key === "";
  if (declined) return false;
  const isNew = sessionStorage.getItem(KEY) !== key;
  signIn(key);
  if (isNew) keyEntered();
  return true;
}

const REDIRECTED = {
  title: "The request was redirected",
  detail: "A proxy has redirected the request, so nothing was changed. Reload the page.",
};

/**
 * @param {string} path
 * @param {Init} init
 */
async function send(path, init) {
  try {
    const sentMs = Date.now();
    const response = await fetchUntilSilent(here(path), {
      ...init,
      credentials: "same-origin",
      headers: headers(init.headers),
      // A change would go on as a GET, whose answer looks like success.
      redirect: (init.method ?? "GET") === "GET" ? "follow" : "manual",
    });
    if (response.type === "opaqueredirect") return Response.json(REDIRECTED, { status: 302 });
    compareClocks(response.headers.get("date"), { sentMs, receivedMs: Date.now() });
    return response;
  } catch {
    return notResponding(init);
  }
}

const UNREACHABLE = {
  title: "The node is not responding",
  detail: "The node can't be reached. It may be restarting.",
};
const UNANSWERED = {
  ...UNREACHABLE,
  mayBeDone: true,
  detail:
    "The node can't be reached, or its answer was lost, so this may have been done. You can try again.",
};

/**
 * @param {Init} init
 * @returns {never}
 */
function notResponding({ signal }) {
  signal?.throwIfAborted();
  throw new ApiError(0, UNREACHABLE);
}

/**
 * One request; throws {@link ApiError}. `query` members without a value are left out. A write has one effect, also if it
 * is sent again while it is under way, or after its answer was lost.
 * @template {api.Method} Method
 * @template {api.Path<Method>} Path
 * @param {Method} method
 * @param {Path} path
 * @param {{query?: api.Query<Method, Path>, body?: api.Body<Method, Path>, signal?: AbortSignal}} [options]
 * @returns {Promise<api.Answer<Method, Path>>} the answer's JSON
 */
export async function call(method, path, { query, body, signal } = {}) {
  const given = Object.entries(query ?? {}).filter(([, value]) => value !== "" && value != null)
    .map(([name, value]) => [name, String(value)]);
  const address = String(path) + (given.length === 0 ? "" : `?${new URLSearchParams(given)}`);
  /** @type {Init} */
  const init = {
    method,
    signal,
    headers: body === undefined ? {} : { "content-type": "application/json" },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  };
  if (method === "GET" || ONLY_READS.test(address) || Object(body).dryRun) {
    const { response, json } = await exchange(address, init);
    if (!response.ok) throw new ApiError(response.status, json);
    return json;
  }
  const name = `${method} ${address} ${init.body}`;
  const thing = String(path).replace(/\/[^/]*$/, "");
  const latest = underWay.get(thing);
  if (latest?.name === name) return await latest.answer;
  const answer = write(address, init, new Write(method, address, Object(body)));
  underWay.set(thing, { name, answer });
  return await answer.finally(() =>
    underWay.get(thing)?.answer === answer && underWay.delete(thing)
  );
}

/**
 * @param {string} address
 * @param {Init} init
 * @param {Write} attempt
 */
async function write(address, init, attempt) {
  const headers = { ...init.headers, ...attempt.headers };
  const { response, json } = await exchange(address, { ...init, headers }).catch((error) => {
    attempt.ended(0);
    throw error instanceof ApiError ? new ApiError(0, UNANSWERED) : error;
  });
  const { status, ok } = response;
  attempt.ended(status, ok ? {} : json);
  if (response.headers.has("idempotency-replayed")) {
    const age = span(attempt.ageMs);
    toast(`Your earlier try, ${age} ago, had arrived, so it was not done a second time`);
  }
  if (ok) return json;
  throw new ApiError(status, attempt.isRepetition ? afterLostAnswer(status, json) : json);
}

/**
 * What the refusal of a repetition means to somebody who has only clicked a button again.
 * @param {number} status
 * @param {Problem} problem
 * @returns {Problem}
 */
function afterLostAnswer(status, problem) {
  /** @param {string} detail */
  const saying = (detail) => ({ ...problem, errors: [], detail, mayBeDone: true });
  if (problem.type?.endsWith("key-reused")) {
    return saying(
      "Your earlier try had arrived, with the values that it had then. Nothing was done now. " +
        "To do this as well, send it again.",
    );
  }
  if (problem.repeatable === false) {
    return saying(
      "Your earlier try may have taken effect, so nothing was done now. Check that, and if it " +
        "hasn't, send this again.",
    );
  }
  return status === 404 || status === 409
    ? saying(`Your earlier try got no answer, but may have taken effect: ${problem.detail}.`)
    : problem;
}

/**
 * @param {string} address
 * @param {Init} init
 */
async function exchange(address, init) {
  let sentKey = sessionStorage.getItem(KEY);
  let response = await send(address, init);
  while (response.status === 401 && await needKey(response.clone(), sentKey)) {
    sentKey = sessionStorage.getItem(KEY);
    response = await send(address, init);
  }
  const text = await response.text().catch(() => notResponding(init));
  await clickEnded();
  init.signal?.throwIfAborted();
  return { response, json: parse(text, asWritten) };
}

/**
 * JSON whose numbers keep their digits; throws a SyntaxError.
 * @param {string} text
 */
export function parseJson(text) {
  return JSON.parse(text, asWritten);
}

/**
 * Payloads are shown digit by digit: a number that JavaScript would spell otherwise stays as it was written.
 * @param {string} _key
 * @param {unknown} value
 * @param {{source?: string}} [context]
 */
function asWritten(_key, value, context) {
  const written = context?.source;
  if (typeof value !== "number" || written === undefined || String(value) === written) return value;
  return /** @type {JSON & {rawJSON(text: string): unknown}} */ (JSON).rawJSON(written);
}

/** @param {string} text @param {typeof asWritten} [reviver] */
function parse(text, reviver) {
  try {
    return text === "" ? {} : JSON.parse(text, reviver);
  } catch {
    return {};
  }
}

/**
 * `GET`.
 * @template {api.Path<"GET">} Path
 * @param {Path} path
 * @param {api.Query<"GET", Path>} [query]
 * @param {AbortSignal} [signal]
 */
export function get(path, query = undefined, signal = undefined) {
  return call("GET", path, { query, signal });
}

/**
 * `POST`.
 * @template {api.Path<"POST">} Path
 * @param {Path} path
 * @param {api.Body<"POST", Path>} [body]
 */
export function post(path, body = undefined) {
  return call("POST", path, { body });
}

/**
 * An id as one part of a path. Its type is the placeholder, so that the compiler finds the path among the API's.
 * @param {string} id
 */
export function part(id) {
  return /** @type {api.Placeholder} */ (encodeURIComponent(id));
}

/**
 * A path of the API, from where this page is: a proxy may have put it below a path of its own. A slash within an id goes
 * as a comma: proxies decode or refuse `%2F`.
 * @param {string} path
 */
function here(path) {
  const [place, ...query] = path.split("?");
  return `.${[place.replaceAll("%2F", ","), ...query].join("?")}`;
}

/**
 * Follows an event stream until `signal` ends or the node says that nothing follows, coming back where it broke off.
 * `onState` is told "live", "connecting" or "refused".
 * @template [Data=api.JobEvent]
 * @param {string} path
 * @param {Following<Data> & {onState: (state: StreamState) => void}} options
 */
export async function follow(path, { onEvents, onState, after = null, signal }) {
  let last = after;
  let wait = RECONNECT_MS.min;
  while (!signal.aborted) {
    onState("connecting");
    try {
      const more = { accept: "text/event-stream", ...(last !== null && { "last-event-id": last }) };
      const response = await fetchUntilSilent(here(path), {
        headers: headers(more),
        signal,
        credentials: "same-origin",
      });
      if (response.status === 204) return;
      if (response.ok && response.body !== null) {
        onState("live");
        wait = RECONNECT_MS.min;
        last = await readEvents(response.body, { last, onEvents });
      } else if ([401, 403, 404].includes(response.status)) {
        onState("refused");
        wait = RECONNECT_MS.max;
      }
    } catch {
      if (signal.aborted) return;
    }
    await pause(wait, signal);
    wait = Math.min(wait * 2, RECONNECT_MS.max);
  }
}

/**
 * @template Data
 * @param {NonNullable<Response["body"]>} body
 * @param {{last: string | null} & Pick<Following<Data>, "onEvents">} options
 * @returns {Promise<string | null>}
 */
async function readEvents(body, { last, onEvents }) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  /** @type {ServerEvent<Data>[]} */
  const events = [];
  const parser = createParser({
    onEvent: ({ event = "message", id = null, data }) =>
      // Only chunks have users' numbers.
      events.push({
        kind: event,
        id,
        data: parse(data, event === "chunk" ? asWritten : undefined),
      }),
  });
  for (;;) {
    const chunk = await reader.read().catch(() => null);
    if (chunk === null || chunk.done) return last;
    parser.feed(chunk.value);
    for (const { id } of events) last = id ?? last;
    if (events.length > 0) onEvents(events.splice(0));
  }
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 */
function pause(ms, signal) {
  if (signal.aborted) return;
  /** @type {PromiseWithResolvers<void>} */
  const { promise, resolve } = Promise.withResolvers();
  const timer = setTimeout(resolve, ms);
  signal.addEventListener("abort", () => (clearTimeout(timer), resolve()), { once: true });
  pauses.add(resolve);
  return promise.finally(() => pauses.delete(resolve));
}
