/** The recipe of docs/retries.md for a 429, against a provider that accepts four mails a minute. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { virtualNode } from "../support/virtual_node.ts";

const PERIOD_MS = 60_000;
const MAILS_PER_PERIOD = 4;
/** The provider refuses every mail to such an address. */
const BLOCKED = /^blocked/;

function usersOf(count: number, prefix = "user"): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${at}`);
}

/** `header`: the provider's `Retry-After`. By default, that is the rest of its period. */
async function setup(
  { header }: { header?: string } = {},
) {
  const sent: string[] = [];
  const warnings: string[] = [];
  const sentIn = new Map<number, number>();
  function fetch(_url: string, { body }: { body: string }): Response {
    const nowMs = node.world.clock.wallMs();
    const period = Math.floor(nowMs / PERIOD_MS);
    const count = sentIn.get(period) ?? 0;
    if (BLOCKED.test(body) || count === MAILS_PER_PERIOD) {
      const seconds = Math.ceil((PERIOD_MS - nowMs % PERIOD_MS) / 1_000);
      const headers = { "retry-after": header ?? String(seconds) };
      return new Response(null, { status: 429, headers });
    }
    sentIn.set(period, count + 1);
    sent.push(body);
    return new Response();
  }
  const recipe = await new ManualExamples("retries.md")
    .import<{ default: JobDefinition }>("=== 429", { scope: { fetch, url: "" } });
  const node = virtualNode("2030-01-01T00:00:00Z", {}, {
    handlers: [recipe.default],
    log: (level, message) => void (level === "warn" && warnings.push(message)),
  });
  const { ask, pass } = node;
  await ask("PUT /queue/mail", { concurrency: 50 });
  const submit = async (payload: string[]) =>
    (await ask<Job>("POST /job", { name: "newsletter", payload })).id;
  const job = (id: string) => ask<Job>(`GET /job/${id}`);
  return {
    sent,
    warnings,
    pass,
    submit,
    job,
    logOf: async (id: string) =>
      (await ask<{ lines: { text: string }[] }>(`GET /job/${id}/logs`)).lines,
    /** Every job has completed with an empty log, and every mail was sent once. */
    async assertAllSent(ids: readonly string[], users: readonly string[]) {
      for (const id of ids) {
        assert.deepEqual([(await job(id)).error, (await job(id)).state], [null, "completed"]);
        assert.deepEqual((await ask(`GET /job/${id}/logs`))["lines"], []);
      }
      assert.deepEqual(sent.toSorted(), users.toSorted());
    },
  };
}

Deno.test("the recipe for a 429 finishes 250 jobs of one mail (job.PP2)", async () => {
  const { submit, pass, assertAllSent, warnings } = await setup();
  const users = usersOf(250);
  const ids = await Promise.all(users.map((user) => submit([user])));
  await pass("65m");
  await assertAllSent(ids, users);
  assert.deepEqual(warnings, []);
});

Deno.test("the recipe for a 429 finishes one job of 150 mails, also without a future time in the header", async () => {
  for (const options of [{}, { header: "0" }]) {
    const { submit, pass, assertAllSent, warnings } = await setup(options);
    const users = usersOf(150);
    const id = await submit(users);
    await pass("40m");
    await assertAllSent([id], users);
    assert.deepEqual(warnings, []);
  }
});

Deno.test("the recipe for a 429 ends jobs that are always refused, beside steady healthy jobs (job.PP2)", async () => {
  const { submit, pass, job, assertAllSent } = await setup();
  const refused = await Promise.all(usersOf(2, "blocked").map((user) => submit([user])));
  const [users, ids] = [usersOf(45), [] as string[]];
  for (const user of users) {
    ids.push(await submit([user]));
    await pass("1m");
  }
  for (const id of refused) {
    assert.match(
      (await job(id)).error!.message,
      /maxPostponements \(20\) allows. Remove the cause/,
    );
  }
  await assertAllSent(ids, users);
});
