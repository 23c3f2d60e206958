/**
 * Every field of the schema's roots, asked by a team about its own things, another team's and none: what is another's is
 * neither shown, changed nor told to exist. A new field is asked, too; an argument that it needs has to be named here.
 * What it answers is asked for whole, so that fields that lead on are followed.
 * @module
 */
import assert from "node:assert/strict";
import { jobOf, teams, unlike, type Who } from "../auth/testing/teams.ts";
import {
  type FieldDefinitionNode,
  type InputValueDefinitionNode,
  Kind,
  parse,
  type TypeNode,
} from "./deps.ts";
import { TYPE_DEFS } from "./type_defs.ts";

const ROOTS = ["Query", "Mutation", "Subscription"];
/** Levels of objects that an answer is asked for. */
const LEVELS = 3;

/** Arguments by their names, of requests about the things called `id`, in the queue `queue`. */
const ARGUMENTS: Readonly<Record<string, (id: string, queue: string) => unknown>> = {
  id: (id) => id,
  name: (_, queue) => queue,
  key: (id) => id,
  queue: (_, queue) => queue,
  job: (id, queue) => ({ id, ...jobOf(queue) }),
  jobs: (id, queue) => [{ id, ...jobOf(queue) }],
  changes: () => ({ priority: 9 }),
  filter: (_, queue) => ({ queue }),
  schedule: (id, queue) => ({ id, every: "2h", job: jobOf(queue) }),
  flow: (id, queue) => ({ id, jobs: [{ job: jobOf(queue) }] }),
  settings: () => ({ paused: true }),
  limits: () => ({ concurrency: 2 }),
  from: () => "2025-12-31T00:00:00Z",
  to: () => "2025-12-31T02:00:00Z",
  for: () => "1h",
  rule: () => ({ on: ["job.failed"], channels: ["ops"] }),
  channel: () => ({ type: "slack" }),
};
/** A root's field is something: what is below it may be gone, as the fires of a schedule that was deleted. */
const ANSWERED = /"data":\{"\w+":[^n]/;
/** They say when an id is taken, as their requests do. */
const MAKES = ["submitJob", "submitJobs", "createSchedule", "putSchedule", "submitFlow"];

const objects = new Map(
  parse(TYPE_DEFS).definitions.flatMap((one) =>
    one.kind === Kind.OBJECT_TYPE_DEFINITION ? [[one.name.value, one.fields ?? []] as const] : []
  ),
);

function nameOf(type: TypeNode): string {
  return type.kind === Kind.NAMED_TYPE ? type.name.value : nameOf(type.type);
}

/** As much of a type as is to be had within so many levels. */
function selection(type: TypeNode, levels: number): string {
  const fields = objects.get(nameOf(type));
  if (fields === undefined) return "";
  const parts = fields.flatMap((field) => {
    const isObject = objects.has(nameOf(field.type));
    if (isObject && levels === 1) return [];
    const isPage = field.arguments?.some(({ name }) => name.value === "limit");
    return [
      `${field.name.value}${isPage ? "(limit: 2)" : ""} ${selection(field.type, levels - 1)}`,
    ];
  });
  return `{ ${parts.join(" ") || "__typename"} }`;
}

/** The document that asks for one field of a root. */
function documentOf(root: string, field: FieldDefinitionNode) {
  const args = field.arguments ?? [];
  const isGiven = ({ name, type }: InputValueDefinitionNode) =>
    type.kind === Kind.NON_NULL_TYPE || name.value === "filter" ||
    name.value === "queue" && /uniqueJob$/i.test(field.name.value);
  const given = args.filter(isGiven);
  const isPage = args.some(({ name }) => name.value === "limit");
  const declared = given.map(({ name, type }) =>
    `$${name.value}: ${TYPE_DEFS.slice(type.loc?.start, type.loc?.end)}`
  );
  const passed = given.map(({ name: { value } }) => `${value}: $${value}`);
  if (isPage) passed.push("limit: 5");
  const within = (texts: readonly string[]) => texts.length === 0 ? "" : `(${texts.join(", ")})`;
  const name = field.name.value;
  return {
    name: `${root}.${name}`,
    names: given.some(({ name }) => ["id", "name"].includes(name.value)) && !MAKES.includes(name),
    request: (id: string, queue: string) => ({
      query: `${root.toLowerCase()}${within(declared)} {
        ${name}${within(passed)} ${selection(field.type, LEVELS)} }`,
      variables: Object.fromEntries(given.map(({ name: { value } }) => {
        const make = ARGUMENTS[value];
        assert.ok(make, `${root}.${name} needs ${value}: say in ARGUMENTS what it is`);
        return [value, make(id, queue)];
      })),
    }),
  };
}

const FIELDS = ROOTS.flatMap((root) =>
  (objects.get(root) ?? []).map((field) => documentOf(root, field))
);

/** Sends documents, and reads what they answer. */
function askerOf({ ask }: Awaited<ReturnType<typeof teams>>) {
  return async (who: Who, body: ReturnType<(typeof FIELDS)[number]["request"]>) => {
    const streams = body.query.startsWith("subscription");
    const headers = streams ? { accept: "text/event-stream" } : {};
    return (await ask(who, "POST /graphql", { body, headers })).text;
  };
}

Deno.test("every GraphQL field keeps what is another team's: unseen, unchanged, and like none at all", async () => {
  const both = await teams();
  const ask = askerOf(both);
  assert.ok(FIELDS.length > 35, `only ${FIELDS.length} fields`);
  for (const { name, names, request } of FIELDS) {
    const before = await both.ofRed();
    for (const queue of ["blue", "red"]) {
      const other = await ask("blue", request("red-one", queue));
      assert.doesNotMatch(other, /red secret/, name);
      assert.equal(await both.ofRed(), before, name);
      if (!names) continue;
      const ofNone = request("none-one", queue === "red" ? "none" : queue);
      // Such a request names only the team's own queue. A second reset of that has nothing to change.
      if (JSON.stringify(ofNone) === JSON.stringify(request("red-one", queue))) continue;
      const none = await ask("blue", ofNone);
      assert.equal(unlike(other), unlike(none), name);
    }
  }
});

Deno.test("every GraphQL field that is open to teams works for a team's own things", async () => {
  const both = await teams();
  const ask = askerOf(both);
  const forAll: string[] = [];
  for (const { name, request } of FIELDS) {
    await both.furnish("blue");
    const text = await ask("blue", request("blue-one", "blue"));
    if (text.includes("a key that is not restricted to namespaces")) forAll.push(name);
    else if (name === "Mutation.silenceFailure") assert.match(text, /must be an id from/);
    else if (!text.includes('"code":"conflict"')) assert.match(text, ANSWERED, name);
  }
  assert.ok(forAll.includes("Query.nodes") && !forAll.includes("Query.job"), forAll.join());
});
