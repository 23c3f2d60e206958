/**
 * NodeAnswers: tells a node's success from the JSON of another server, such as a notice of maintenance.
 *
 * Intuition: a header wouldn't do, because proxies may drop it and the previous release has none. But each answer has
 * members that its route requires. Python's and Go's libraries have the same table. A route that it lacks may be one
 * of a later release, so any JSON passes there.
 * @module
 */

/** By the first word of a route, in the singular: each of its answers has one of these members. */
export const MEMBERS: Readonly<Record<string, string>> = {
  job: "id jobs outcomes states matched lines steps entries running",
  flow: "id flows parents",
  schedule: "id schedules next occurrences jobId",
  queue: "paused pauses all",
  failure: "id failures",
  alert: "id name alerts rules channels raised jobId",
  key: "keys scopes",
  handler: "handlers pauses",
  worker: "workers pauses",
  tenant: "limitsFrom pauses",
  pause: "pauses",
  calendar: "calendars dates",
  webhook: "id webhooks delivered",
  history: "points",
  backlog: "queues",
  file: "columns dates",
  cluster: "id shards",
  limit: "valueBytesMax",
  replay: "attempts verdict",
  connection: "connections",
  unreadable: "",
  me: "scopes",
  sign: "next",
  graphql: "data errors",
  dashboard: "traceUrl",
  openapi: "openapi",
};

/** Tells whether a node may have answered a request for `path` with that JSON. */
export function isNodeAnswer(path: string, body: unknown): boolean {
  const members = MEMBERS[/\w*[^\Ws]/.exec(path)?.[0] ?? ""];
  return members?.split(" ").some((name) => Object.hasOwn(Object(body), name)) ?? true;
}
