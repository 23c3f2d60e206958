/** Which jobs a rerun submits, and which ids its handler gets. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { rerunNode } from "../support/rerun_node.ts";

/** A job that has submitted one for each of `first`, and returns their ids. */
async function mailing(
  first: string[],
  submit = (ctx: HandlerContext, to: string) => ctx.submit("mail", { to }),
) {
  const terms = { recipients: first };
  const sent: string[] = [];
  const node = rerunNode({}, () => ({
    async main(ctx) {
      const ids: string[] = [];
      for (const to of await ctx.step("find", () => terms.recipients)) {
        ids.push(await submit(ctx, to));
      }
      return ids;
    },
    mail: (ctx, payload: { to: string } | null) =>
      void sent.push(payload?.to ?? ctx.concurrencyKey!),
  }));
  const job = await node.start();
  return {
    ...node,
    job,
    ids: () => job.result() as Promise<string[]>,
    log: async () => JSON.stringify(await job.logs()),
    /** Returns who gets a mail. */
    async mend(recipients: string[], options = {}) {
      [terms.recipients, sent.length] = [recipients, 0];
      await job.retry({ fromStep: "find", ...options });
      await node.pass("1s");
      return sent.toSorted();
    },
  };
}

Deno.test("a rerun creates only the new jobs, even if the old ones are gone", async () => {
  const { mend, ids, client, job, log } = await mailing(["b", "c"]);
  const old = await ids();
  await client.matching({ name: "mail" }).apply("purge");
  assert.deepEqual(await mend(["a", "b", "c"]), ["a"]);
  const [added, ...others] = (await job.get()).submitted!;
  assert.deepEqual([(await client.job(added!).get()).payload, others], [{ to: "a" }, old]);
  assert.deepEqual((await ids()).slice(1), old);
  assert.deepEqual(await mend([]), []);
  assert.deepEqual(await mend(["c", "d", "a", "b"]), ["d"]);
  assert.doesNotMatch(await log(), /no job/);
  assert.deepEqual(await mend(["a", "b", "c", "d", "d"]), ["d"]);
});

Deno.test("with submitChanged, a new call before the old ones gets its own id", async () => {
  const { mend, ids, job, log } = await mailing(["b", "c"]);
  assert.deepEqual(await mend(["a", "b", "c"], { submitChanged: true }), ["a"]);
  assert.deepEqual((await job.get()).submitted, await ids());
  assert.doesNotMatch(await log(), /no job|has returned/);
});

Deno.test("a time in the payload, a unique key or a tenant doesn't confuse the recipients", async () => {
  let atMs = Date.parse("2027-01-01T00:00:00Z");
  const ways: Parameters<typeof mailing>[1][] = [
    (ctx, to) => ctx.submit("mail", { to, at: new Date(++atMs), atMs }),
    (ctx, to) => ctx.submit("mail", { to }, { unique: { key: to } }),
    (ctx, to) => ctx.submit("mail", null, { concurrencyKey: to }),
  ];
  for (const way of ways) {
    const { mend, ids } = await mailing(["b", "c"], way);
    const old = await ids();
    assert.deepEqual(await mend(["a", "b", "c"]), ["a"]);
    assert.deepEqual((await ids()).slice(1), old);
  }
});

Deno.test("another payload makes a job only with submitChanged, as the dry run and the log say", async () => {
  const { mend, ids, log, orrery, job, pass, client } = await mailing(["wrong"]);
  const old = await ids();
  const { out } = await orrery(`retry ${job.id} --from-step find --dry-run`);
  assert.match(out.replace(/\s+/g, " "), /only in its payload, unless with submitChanged/);
  assert.deepEqual([await mend(["right"]), await ids()], [[], old]);
  assert.match(await log(), /no job \\"mail\\" is created.*--submit-changed/);
  await orrery("retry-all --name main --from-step find --submit-changed --rerun-id again");
  await pass("1s");
  assert.deepEqual((await client.job((await ids())[0]!).get()).payload, { to: "right" });
  assert.deepEqual(await mend(["right", "third"], { submitChanged: true }), ["third"]);
});

Deno.test("the log corrects an id that later calls have proved wrong", async () => {
  const { mend, job, log } = await mailing(["b"]);
  assert.deepEqual(await mend(["a", "b"]), ["a"]);
  assert.ok((await log()).includes(`but that job is ${(await job.get()).submitted?.[0]}.`));
});

Deno.test("calls whose payloads have all changed get the ids of the old jobs", async () => {
  const { mend, ids, log } = await mailing(["b", "c"]);
  const old = await ids();
  assert.deepEqual([await mend(["x", "y"]), await ids()], [[], old]);
  assert.deepEqual([await mend(["x", "y", "z"]), (await ids()).slice(0, 2)], [["z"], old]);
  assert.doesNotMatch(await log(), /has returned/);
});

Deno.test("an added call that equals an earlier one gets the id of its own job", async () => {
  const { mend, ids, job, log } = await mailing(["d"]);
  assert.deepEqual(await mend(["d", "d", "d"]), ["d", "d"]);
  assert.deepEqual(await ids(), (await job.get()).submitted);
  assert.doesNotMatch(await log(), /has returned/);
});
