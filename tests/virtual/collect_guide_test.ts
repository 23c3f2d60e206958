/** The recipes of docs/collect.md, as they are printed there, under load. */
import assert from "node:assert/strict";
import { defineJob, type JobDefinition } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { MANUAL_URL, ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { linesOfJobs } from "../support/warnings.ts";

interface Mail {
  readonly to: string;
  readonly text: string;
  readonly idempotencyKey: string;
}

const page = new ManualExamples("collect.md");
const EXAMPLES = {
  digest: "mailer.send",
  event: "await client.submit(digest",
  curl: "curl ",
  index: "search.bulk",
  documents: "client.submitMany(",
  // tests/databases/collect_guide_test.ts runs this one.
  insert: "pool.query",
  passOn: "events.slice(",
};
Object.values(EXAMPLES).forEach((part) => page.block(part));
page.assertAllUsed();

const numbers = (count: number) => Array.from({ length: count }, (_, at) => at);

function startNode(
  handler: JobDefinition<never>,
  ...others: JobDefinition<never>[]
) {
  const logged: string[] = [];
  const world = makeWorld({
    handlers: [handler, ...others],
    config: {},
    startMs: Date.parse("2030-01-01"),
    log: (level, message) => void (["warn", "error"].includes(level) && logged.push(message)),
  });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const url = MANUAL_URL;
  const fetch: typeof globalThis.fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url, fetch, wait: (ms) => time.pause(Math.ceil(ms)) });
  return {
    client,
    pass: (span: string) => time.pass(span),
    sh: (script: string) => runScript(script, { url, fetch }),
    warnings: async () => [...logged, ...await linesOfJobs(client)],
  };
}

Deno.test("each user's digests have all their events in order", async () => {
  const mails: Mail[] = [];
  const mailer = { send: (mail: Mail) => void mails.push(mail) };
  const { digest } = await page.import<{ digest: JobDefinition }>(EXAMPLES.digest, {
    scope: { mailer },
  });
  const { client, pass, sh, warnings } = startNode(digest);
  const code = `export default async (event) => {${page.block(EXAMPLES.event)}};`;
  const { default: submit } = await import(moduleUrl(code, { scope: { client, digest } }));
  await sh(page.block(EXAMPLES.curl));
  const texts = numbers(360).map(String);
  const users = ["ann", "bob", "eve"];
  // For six minutes Eve gets 60 events a minute, and the others 6.
  const textsOf = (user: string) => texts.filter((_, at) => user === "eve" || at % 10 === 0);
  for (const minute of numbers(6)) {
    await Promise.all(
      users.flatMap((user) =>
        textsOf(user).filter((text) => Math.floor(Number(text) / 60) === minute)
          .map((text) => submit({ user, text }))
      ),
    );
    await pass("61s");
  }
  await pass("5m");
  const digestsOf = (user: string) =>
    mails.filter(({ to }) => to === user).map(({ text }) => text.split("\n"));
  assert.deepEqual(digestsOf("ann").flat(), ["Bob replied", ...textsOf("ann")]);
  for (const user of ["bob", "eve"]) assert.deepEqual(digestsOf(user).flat(), textsOf(user));
  const sizes = users.map((user) => digestsOf(user).map(({ length }) => length));
  assert.deepEqual(sizes, [[31, 6], [30, 6], [100, 100, 100, 60]]);
  assert.equal(new Set(mails.map(({ idempotencyKey }) => idempotencyKey)).size, mails.length);
  assert.deepEqual(await warnings(), []);
});

/** Submits 1,050 documents. The engine refuses the `bad` ones, and its first `outages` requests fail. */
const indexing = async ({ bad, outages }: { bad: number[]; outages: number }) => {
  const indexed: number[] = [];
  const sizes: number[] = [];
  const bulk = (documents: { id: number }[]) => {
    if (sizes.push(documents.length) <= outages) throw new Error("the engine is down");
    return documents.map(({ id }) => bad.includes(id) ? `bad ${id}` : (indexed.push(id), null));
  };
  const { index } = await page.import<{ index: JobDefinition }>(EXAMPLES.index, {
    scope: { search: { bulk } },
  });
  const { client, pass, warnings } = startNode(index);
  const documents = numbers(1_050).map((id) => ({ id }));
  await page.import(EXAMPLES.documents, { scope: { client, documents } });
  await pass("1d");
  const good = numbers(1_050).filter((id) => !bad.includes(id));
  assert.deepEqual(indexed.toSorted((one, other) => one - other), good);
  return { sizes, warnings, failed: (await client.jobs({ state: "failed", limit: 200 })).jobs };
};

Deno.test("1,050 documents are indexed in 11 requests", async () => {
  const { sizes, warnings } = await indexing({ bad: [], outages: 0 });
  assert.deepEqual(sizes, [...numbers(10).map(() => 100), 50]);
  assert.deepEqual(await warnings(), []);
});

Deno.test("a bad document fails alone, and an outage fails none", async () => {
  const { failed } = await indexing({ bad: [7, 8, 1_049], outages: 2 });
  assert.deepEqual(
    failed.map(({ payload, error }) => `${JSON.stringify(payload)} ${error?.message}`).sort(),
    ['[{"id":1049}] bad 1049', '[{"id":7}] bad 7', '[{"id":8}] bad 8'],
  );
});

Deno.test("each document of a full list can be refused", async () => {
  const { failed } = await indexing({ bad: numbers(100), outages: 0 });
  assert.deepEqual(
    failed.map(({ payload, error }) => `${JSON.stringify(payload)} ${error?.message}`).sort(),
    numbers(100).map((id) => `[{"id":${id}}] bad ${id}`).sort(),
  );
});

Deno.test("full lists are passed on to the digests", async () => {
  const mails: Mail[] = [];
  const { digest } = await page.import<{ digest: JobDefinition }>(EXAMPLES.digest, {
    scope: { mailer: { send: (mail: Mail) => void mails.push(mail) } },
  });
  const run = await page.run(EXAMPLES.passOn, { digest });
  const route = defineJob({ name: "route", collect: { wait: "1s" }, run });
  const { client, pass, warnings } = startNode(digest, route as JobDefinition<never>);
  const events = numbers(200).map((at) => ({ user: `user ${at % 3}`, text: `${at}` }));
  await client.submitMany(events.map((payload) => ({ name: "route", payload })));
  await pass("10m");
  assert.deepEqual(
    mails.flatMap(({ to, text }) => text.split("\n").map((line) => `${to}: ${line}`)).sort(),
    events.map(({ user, text }) => `${user}: ${text}`).sort(),
  );
  assert.equal(mails.length, 3);
  assert.deepEqual(await warnings(), []);
});
