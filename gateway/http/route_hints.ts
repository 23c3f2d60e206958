/**
 * RouteHints: which route was probably meant by a path or a method that has none.
 *
 * Intuition: each route has a few spellings, made from its path and from the verb of its id. A guess is
 * compared with them word by word, whatever its prefix, case and plural. A hint only names a route, and never runs it.
 * @module
 */
import { JOB_STATES } from "../../actors/job/state.ts";
import type { Route } from "./route.ts";

type Named = Pick<Route, "method" | "path" | "id" | "summary">;

/** A longer path gets no hint. */
const PATH_CHARS_MAX = 400;
const SUGGESTIONS_MAX = 3;
const PREFIX = /^(\/+(api|rest|admin|orrery|v\d+)(?=\/|$))+/i;

/** Words that count as the first one of their line, without a final s. */
const SYNONYMS = new Map([
  "job task",
  "schedule cron cronjob scheduler repeatable",
  "create submit add new enqueue push",
  "get list show info detail statu state result progres",
  "update put set change edit",
  "cancel abort stop kill terminate",
  "delete remove destroy purge clean",
  "retry rerun requeue restart",
  "run promote trigger start",
  "pause disable",
  "resume unpause enable",
  "count stat",
  "healthz health livez ping",
  "readyz ready",
  "openapi swagger",
].flatMap((line) => line.split(" ").map((word, _, [first]) => [word, first!] as const)));

/** What other systems have in a path, and we in a body or a query, by route id. */
const OTHER_PATHS: Readonly<Record<string, readonly string[]>> = {
  submitJob: ["/queue/{queue}/job", "/queue/{queue}/add", "/enqueue"],
  submitJobs: ["/jobs/bulk"],
  listJobs: ["/queue/{queue}/jobs", ...JOB_STATES.map((state) => `/jobs/${state}`)],
  countJobs: ["/stats"],
  cancelJob: ["/job/{id}/delete"],
  cancelFlow: ["/flow/{id}/delete"],
  revokeKey: ["/key/{name}/delete"],
  cancelJobs: ["/jobs/delete"],
  purgeJobs: ["/queue/{queue}/purge"],
  setQueue: ["/queue/{name}/pause", "/queue/{name}/resume"],
  pauseWorker: ["/worker/{id}/pause"],
  resumeWorker: ["/worker/{id}/resume"],
  pauseHandler: ["/handler/{name}/pause"],
  resumeHandler: ["/handler/{name}/resume"],
  pauseTenant: ["/tenant/{name}/pause"],
  resumeTenant: ["/tenant/{name}/resume"],
};

interface Spelling {
  readonly route: Named;
  readonly words: readonly string[];
  /** Its words say what to do, so that the method of a guess matters less. */
  readonly hasVerb: boolean;
}

interface Guess {
  readonly method: string;
  readonly path: string;
}

/** Suggests routes of one table. */
export class RouteHints {
  readonly #routes: readonly Named[];
  #spellings: readonly Spelling[] | undefined;

  constructor(routes: readonly Named[]) {
    this.#routes = routes.filter(({ path }) => path !== "/" && !path.startsWith("/dashboard/"));
  }

  /** Such as `did you mean DELETE /job/7 (cancel a job)?`; undefined: no route is like the guess. */
  meant({ method, path }: Guess): string | undefined {
    const parts = partsOf(path);
    const words = parts.map(wordOf);
    const fitting = (this.#spellings ??= this.#routes.flatMap(spellingsOf)).filter((one) =>
      one.words.length === words.length &&
      one.words.every((word, at) => isParameter(word) || word === words[at]) &&
      (one.hasVerb || methodDistance(method, one.route.method) < 2)
    );
    // A known word is rarely an id, whatever the method.
    const distances = fitting.map(({ words, route, hasVerb }) =>
      3 * words.filter(isParameter).length +
      (hasVerb && (method === "GET") === (route.method === "GET")
        ? 0
        : methodDistance(method, route.method))
    );
    const least = Math.min(...distances);
    const texts = fitting.filter((_, at) => distances[at] === least)
      .map((one) => suggestionOf(one, parts));
    if (texts.length === 0) return undefined;
    return `did you mean ${[...new Set(texts)].slice(0, SUGGESTIONS_MAX).join(" or ")}?`;
  }

  /** Lists the routes of the resource that the guess begins with; undefined: there is no such resource. */
  related({ path }: Guess): string | undefined {
    const [resource] = partsOf(path).map(wordOf);
    const texts = this.#routes.filter((route) => wordOf(route.path.split("/")[1]!) === resource)
      .map(({ method, path }) => `${method} ${path}`);
    return texts.length === 0 ? undefined : `related routes are ${texts.join(", ")}`;
  }
}

function partsOf(path: string): string[] {
  return path.length > PATH_CHARS_MAX ? [] : path.replace(PREFIX, "").split("/").filter(Boolean);
}

function isParameter(part: string): boolean {
  return part.startsWith("{");
}

function wordOf(part: string): string {
  const word = part.toLowerCase().replace(/s?(\.json)?$/, "");
  return SYNONYMS.get(word) ?? word;
}

function spellingsOf(route: Named): Spelling[] {
  const own = partsOf(route.path).map(wordOf);
  const [resource = "", ...rest] = own;
  const verb = wordOf(route.id.split(/[A-Z]/)[0]!);
  const isAction = rest.includes(verb);
  const object = rest.filter((word) => word !== verb);
  const others = [
    [resource, ...object, verb],
    [resource, verb, ...object],
    ...(OTHER_PATHS[route.id] ?? []).map((path) => partsOf(path).map(wordOf)),
  ];
  return [
    { route, words: own, hasVerb: isAction },
    ...others.map((words) => ({ route, words, hasVerb: true })),
  ];
}

const WRITES = ["POST", "PUT", "PATCH"];

/** 0: the same; 1: easily mixed up; 2: unrelated. */
function methodDistance(guessed: string, offered: string): number {
  if (guessed === offered) return 0;
  return WRITES.includes(guessed) && WRITES.includes(offered) ? 1 : 2;
}

/** The route with the ids of the guess. Its summary shows what it would do, before anybody sends it. */
function suggestionOf({ route, words }: Spelling, parts: readonly string[]): string {
  const path = route.path.replaceAll(/\{\w+\}/g, (name) => parts[words.indexOf(wordOf(name))]!);
  const fields = words.flatMap((word, at) => {
    if (JOB_STATES.some((state) => state === word)) return [["state", word]];
    return isParameter(word) && !route.path.includes(word) ? [[word.slice(1, -1), parts[at]!]] : [];
  });
  const given = route.method === "GET"
    ? `?${new URLSearchParams(fields)}`
    : ` with ${JSON.stringify(Object.fromEntries(fields)).slice(1, -1)} in the body`;
  const summary = route.summary.replace(/^./, (letter) => letter.toLowerCase());
  return `${route.method} ${path}${fields.length === 0 ? "" : given} (${summary})`;
}
