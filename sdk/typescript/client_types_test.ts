/** Compiles calls of the client, as a user's program would, once as they should be and once misspelled. */
import assert from "node:assert/strict";
import { checkProject } from "../../tools/compiler/type_check.ts";

/** In each, the misspelled version has a letter more at the place of `~`. */
const CALLS = [
  'client.schedules.put("a", { cron: "@daily", timezone~: "UTC", startAt: new Date(), job })',
  'client.schedules.put("a", { every: "1h", count: undefined, job: { name: "a", queue~: "q" } })',
  'client.schedules.put("a", { every: 1000, flow: { jobs: [{ job, dependsOn~: [] }] } })',
  'client.schedules.put("a", { cron: "@daily", overlap: "skip~", job })',
  '(await client.schedules.put("a", { cron: "@daily", job })).nextAt~',
  "(await client.schedules.list({ limit: 10 })).schedules[0]?.fired~",
  'client.flows.submit({ jobs: [{ job }], onFailure~: "ignore" })',
  'client.queues.put("q", { concurrency~: 1 })',
  'client.keys.create("k", { scopes: ["read"], namespaces~: ["n"] })',
  "(await client.handlers.get()).problems~",
  '(await client.alerts.test("c")).delivered~',
  "client.failures.list({ dismissed~: true })",
  'client.matching({ state~: "failed" }).count()',
  'client.jobs({ limit: "10", queue~: "q" })',
  'client.submit("a", null, { retry: { attempts~: 3 } })',
  "(await client.counts()).states.failed~",
];

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  allowImportingTsExtensions: true,
  types: [],
  lib: ["esnext", "dom"],
  target: "esnext",
  module: "esnext",
  moduleResolution: "bundler",
};

Deno.test("a misspelled field in a call of the client, or in its result, fails the type check", async () => {
  const program = (letter: string) =>
    [
      ...CALLS.map((call) => `${call.replace("~", letter)};`),
      `import type { AnyHandlers, Client } from "${import.meta.dirname}/client.ts";`,
      "declare const client: Client<AnyHandlers>, job: { name: string };",
    ].join("\n");
  const { detail } = await checkProject({
    compilerOptions,
    files: ["right.ts", "misspelled.ts"],
  }, { "right.ts": program(""), "misspelled.ts": program("x") });
  const places = [...detail.matchAll(/(\w+\.ts)\((\d+),\d+\): error/g)];
  assert.deepEqual(
    places.map(([, file, line]) => `${file}:${line}`),
    CALLS.map((_, at) => `misspelled.ts:${at + 1}`),
    detail,
  );
});

Deno.test("the types of the client need no argument, and then take any client and any name", async () => {
  const program = `
    import { createClient } from "${import.meta.dirname}/client.ts";
    import type { BulkJob, Client, Flows, JobName, Schedules } from "${import.meta.dirname}/client.ts";
    const mail = { name: "mail", run: (_ctx: unknown, to: string) => to } as const;
    export function emit(client: Client, name: JobName, jobs: BulkJob[]) {
      const [schedules, flows]: [Schedules, Flows] = [client.schedules, client.flows];
      const job = { name: "report", payload: { day: 1 } };
      client.submit(name, { id: 7 });
      client.submit(mail, "ann");
      // @ts-expect-error: a definition still checks its payload.
      client.submit(mail, 7);
      client.submitMany(jobs);
      schedules.put("a", { cron: "@daily", job });
      flows.submit({ jobs: [{ job }] });
    }
    emit(createClient({ url: "" }), "a", []);
    const typed = createClient<[typeof mail]>({ url: "" });
    emit(typed, "a", []);`;
  const project = { compilerOptions, files: ["program.ts"] };
  assert.doesNotMatch((await checkProject(project, { "program.ts": program })).detail, /error/);
});
