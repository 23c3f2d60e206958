/**
 * The checker of observe.O1: sends every operation of a node's OpenAPI document, for everything that is stored and with
 * every parameter, and looks for planted values in the answers. It knows nothing of the views, so it also covers routes
 * and fields that are added later.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Client } from "../../support/client.ts";
import { mark, placesIn, QUEUE } from "./planted.ts";

interface Schema {
  readonly $ref?: string;
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
}

interface Described {
  readonly operationId: string;
  readonly security: readonly { readonly bearer?: readonly string[] }[];
  readonly parameters: readonly { name: string; in: string; schema: Schema }[];
}

interface Document {
  readonly paths: Record<string, Record<string, Described>>;
  readonly components: { readonly schemas: Record<string, Schema> };
}

export interface Request {
  readonly operation: string;
  /** The scopes that the document names for it; undefined: it needs no key. */
  readonly scopes: readonly string[] | undefined;
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  /** It asks for this planted text. Its answer must be like that for a text that is nowhere. */
  readonly guess?: string;
}

/** What a caller has found out. */
export interface Findings {
  /** `OPERATION shows PLACE` and `OPERATION searches with QUERY`. */
  readonly leaks: string[];
  readonly answers: { readonly request: Request; readonly status: number; readonly text: string }[];
}

/** Valid values of the parameters that have no list of them. Any other gets `1`. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  queue: [QUEUE],
  name: ["fails"],
  tag: ["eu"],
  concurrencyKey: ["acme"],
  scheduleId: ["of-job"],
  flowId: ["flow"],
  waitingFor: ["any", "signal:never"],
  job: ["b"],
  id: ["fails"],
  ids: ["fails"],
  idPrefix: ["waits"],
  outcomes: ["true"],
  follow: ["false"],
  tookAtLeast: ["1ms"],
  within: ["1h"],
  after: ["0", "2020-01-01T00:00:00Z"],
  ...Object.fromEntries(["from", "finishedFrom"].map((name) => [name, ["2020-01-01T00:00:00Z"]])),
  ...Object.fromEntries(
    ["to", "finishedTo", "asOf"].map((name) => [name, ["2100-01-01T00:00:00Z"]]),
  ),
};

const GUESSES = [
  mark("payload"),
  `secret=${mark("payload")}`,
  mark("message"),
  mark("uniquekey"),
  mark("schedulepayload"),
  `signal:${mark("unread")}`,
];

const BODIES: Readonly<Record<string, readonly unknown[]>> = {
  checkDeadlock: [{ attempt: 1, awaited: ["succeeds"] }],
  waitForJobs: [{ ids: ["succeeds", "fails"] }],
  previewSchedule: [{ id: "of-job", every: "1h", job: { name: "fails", queue: QUEUE } }],
  graphql: [
    { query: "{ jobs { nodes { id payload result error { message } } } }" },
    { query: "subscription { jobEvents { jobId status } }" },
  ],
};

/** The lists that give the ids for paths, by a path's first part. */
const LISTS: Readonly<Record<string, readonly [path: string, id: string]>> = {
  job: ["/jobs?limit=200", "id"],
  flow: ["/flows", "id"],
  schedule: ["/schedules", "id"],
  failures: ["/failures", "id"],
  alerts: ["/alerts", "id"],
  queue: ["/queues", "name"],
  calendar: ["/calendars", "name"],
};

/** The requests for all that `root` finds. */
export async function everyRequest(root: Client): Promise<Request[]> {
  const { paths, components } = (await root.get<Document>("/openapi.json")).body;
  const ids = new Map<string, string[]>();
  for (const [kind, [path, id]] of Object.entries(LISTS)) {
    const [list] = Object.values((await root.get<Record<string, unknown>>(path)).body);
    ids.set(kind, (list as Record<string, string>[]).map((one) => one[id]!));
  }
  const valuesOf = (name: string, { $ref, ...own }: Schema): readonly unknown[] => {
    const schema = $ref === undefined ? own : components.schemas[$ref.split("/").at(-1)!]!;
    if (name === "failure") return ids.get("failures")!;
    return schema.enum ?? VALUES[name] ?? [schema.const ?? 1];
  };
  return Object.entries(paths).flatMap(([template, methods]) =>
    Object.entries(methods).flatMap(
      ([method, { operationId: operation, security, parameters }]) => {
        const scopes = security.length === 0
          ? undefined
          : security.flatMap((one) => one.bearer ?? []);
        const common = { operation, scopes, method: method.toUpperCase() };
        const stored = template.includes("{") ? ids.get(template.split("/")[1]!) ?? [] : [];
        const [first = "", ...others] = [...stored, "missing"]
          .map((id) => template.replaceAll(/\{\w+\}/g, encodeURIComponent(id)));
        if (method !== "get") {
          return (BODIES[operation] ?? [{}]).map((body) => ({ ...common, path: first, body }));
        }
        const queries = parameters.filter((one) => one.in === "query");
        const plain = queries.flatMap(({ name, schema }) =>
          valuesOf(name, schema).map((value) => `?${name}=${encodeURIComponent(String(value))}`)
        );
        // A route may take a parameter that its document lacks.
        const names = new Set([...queries.map(({ name }) => name), "search", "where"]);
        const guesses = scopes === undefined
          ? []
          : [...names].flatMap((name) =>
            GUESSES.map((guess) => {
              const beside = name === "key" ? `&queue=${QUEUE}` : "";
              return { ...common, path: `${first}?${name}=${guess}${beside}`, guess };
            })
          );
        const all = [first, ...others].flatMap((path) =>
          ["", ...plain].map((query) => path + query)
        );
        return [...all.map((path) => ({ ...common, path })), ...guesses];
      },
    )
  );
}

/** Sends `requests` to the node at `url` with `headers`, and follows the cursors of the answers. */
export async function check(
  url: string,
  headers: Readonly<Record<string, string>>,
  requests: readonly Request[],
): Promise<Findings> {
  const leaks = new Set<string>();
  const answers: Findings["answers"] = [];
  const left = requests.toReversed();
  const work = async () => {
    for (let request = left.pop(); request !== undefined; request = left.pop()) {
      const { operation, path, guess } = request;
      const { status, head, text } = await ask(url, headers, request);
      answers.push({ request, status, text });
      const cursor = /"cursor":"([^"]+)"/.exec(text)?.[1];
      const all = [head, text, ...decodings(cursor ?? "")].join("\n");
      for (const place of placesIn(guess ? all.replaceAll(guess, "") : all)) {
        leaks.add(`${operation} shows ${place}`);
      }
      if (cursor !== undefined && path.endsWith("?limit=1")) {
        left.push({ ...request, path: `${path}&cursor=${cursor}` });
      }
      if (guess === undefined) continue;
      const wrong = await ask(url, headers, { ...request, path: path.replace("zq", "zx") });
      if (wrong.status !== status || gistOf(wrong.text) !== gistOf(text)) {
        leaks.add(`${operation} searches with ${path.split("?")[1]}`);
      }
    }
  };
  await Promise.all(Array.from({ length: 4 }, work));
  return { leaks: [...leaks].sort(), answers };
}

/** A cursor may have base64 at any position. */
function decodings(text: string): string[] {
  return [0, 1, 2, 3].map((at) => Buffer.from(text.slice(at), "base64url").toString());
}

/** Which things an answer lists, and how many it counts. */
function gistOf(text: string): string {
  return text.match(/"(id|jobId)":"[^"]*"|"total":\d+/g)?.join().replaceAll("zx", "zq") ?? "";
}

async function ask(
  url: string,
  headers: Readonly<Record<string, string>>,
  { method, path, body }: Request,
): Promise<{ status: number; head: string; text: string }> {
  const response = await fetch(url + path, {
    method,
    headers: { ...headers, ...body !== undefined && { "content-type": "application/json" } },
    ...body !== undefined && { body: JSON.stringify(body) },
    redirect: "manual",
  });
  const { status } = response;
  const head = JSON.stringify([...response.headers]);
  if (response.headers.get("content-type") !== "text/event-stream") {
    return { status, head, text: await response.text() };
  }
  // A stream may never end, so that it was opened is what counts.
  await response.body?.cancel();
  return { status, head, text: OPEN_STREAM };
}

/** The text of an answer that is an event stream. */
export const OPEN_STREAM = "(an event stream)";
