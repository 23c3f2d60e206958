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
    async mend(recipients: string[], how: Parameters<typeof job.retry>[0] = { fromStep: "find" }) {
      [terms.recipients, sent.length] = [recipients, 0];
      await job.retry(how);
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

Deno.test("a new call before the old ones gets its own id", async () => {
  const { mend, ids, job, log } = await mailing(["b", "c"]);
  assert.deepEqual(await mend(["a", "b", "c"]), ["a"]);
  assert.deepEqual((await job.get()).submitted, await ids());
  assert.doesNotMatch(await log(), /no job|has returned/);
});

Deno.test("another payload, unique key or tenant is another job, also in the place of an old one", async () => {
  const ways: Parameters<typeof mailing>[1][] = [
    undefined,
    (ctx, to) => ctx.submit("mail", { to, at: new Date(0) }),
    (ctx, to) => ctx.submit("mail", { to }, { unique: { key: to } }),
    (ctx, to) => ctx.submit("mail", null, { concurrencyKey: to }),
  ];
  for (const way of ways) {
    const { mend, ids, job } = await mailing(["b", "c"], way);
    const old = await ids();
    assert.deepEqual(await mend(["a", "c"]), ["a"]);
    assert.deepEqual([await ids(), (await ids())[1]], [(await job.get()).submitted, old[1]]);
  }
});

Deno.test("the dry run says that another payload makes a job, and the command line reruns so", async () => {
  const { mend, orrery, job } = await mailing(["wrong"]);
  const { out } = await orrery(`retry ${job.id} --from-step find --dry-run`);
  assert.match(out.replace(/\s+/g, " "), /with another payload, even by a random id, creates/);
  assert.equal((await orrery(`retry ${job.id} --from-step find --submit-changed`)).code, 2);
  assert.deepEqual(await mend(["right"]), ["right"]);
});

Deno.test("a payload that differs only in a time holds the job, until its call has a key", async () => {
  let [atMs, hasKey] = [Date.parse("2027-01-01T00:00:00Z"), false];
  const { mend, ids, job, pass, log } = await mailing(
    ["b", "c"],
    (ctx, to) => ctx.submit("mail", { to, at: new Date(++atMs), atMs }, hasKey ? { key: to } : {}),
  );
  const old = await ids();
  assert.deepEqual(await mend(["a", "b", "c"]), []);
  await pass("10m");
  const { heldSince, error } = await job.get();
  assert.match(heldSince!, /T12:00:01/, "its tries don't end the hold");
  assert.match(error!.message, /"mail" differs from .* only in a time.*a key.*--accept-change/);
  hasKey = true;
  assert.deepEqual(await mend([], {}), ["a"]);
  assert.deepEqual((await ids()).slice(1), old);
  assert.match(await log(), /no job \\"mail\\" is created.*another time/);
  assert.deepEqual(await mend(["a", "b", "c", "d"]), ["d"]);
});

Deno.test("an operator can accept what only looks like another time, for one rerun", async () => {
  const { mend, ids, job } = await mailing(["1000000001"]);
  for (const to of ["1000000002", "1000000003"]) {
    assert.deepEqual(await mend([to]), []);
    assert.deepEqual(await mend([], { acceptChange: true }), [to]);
    assert.deepEqual(await ids(), (await job.get()).submitted);
  }
});

Deno.test("a call that has always had a key doesn't take the place of an equal one without", async () => {
  const { mend, ids } = await mailing(
    ["keyed", "plain"],
    (ctx, how) => ctx.submit("mail", { to: "a" }, how === "keyed" ? { key: "k" } : {}),
  );
  const old = await ids();
  assert.deepEqual([await mend(["keyed", "plain"]), await ids()], [[], old]);
});

Deno.test("an id that later calls prove wrong holds the job", async () => {
  const { mend, job, log } = await mailing(
    ["1h"],
    (ctx, delay) => ctx.submit("mail", { to: "a" }, { delay }),
  );
  const { submitted: [old] = [] } = await job.get();
  await mend(["2h", "1h"]);
  const { state, error } = await job.get();
  assert.notEqual(state, "completed");
  assert.match(error!.message, /has returned the id .* for "mail".* a later call.*--accept-change/);
  await mend([], { acceptChange: true });
  const { submitted: [added, kept] = [] } = await job.get();
  assert.equal(kept, old);
  assert.ok((await log()).includes(`but that job is ${added}`));
});

Deno.test("that job gets the right ids in a rerun that makes the unchanged call first", async () => {
  const { mend, ids, job } = await mailing(
    ["1h"],
    (ctx, delay) => ctx.submit("mail", { to: "a" }, { delay }),
  );
  const [old] = await ids();
  await mend(["2h", "1h"]);
  await mend(["1h", "2h"]);
  assert.deepEqual([await ids(), (await ids())[0]], [(await job.get()).submitted, old]);
});

Deno.test("other options hold no job if the ids are right", async () => {
  const { mend, ids, job } = await mailing(
    ["1h", "1h"],
    (ctx, delay) => ctx.submit("mail", { to: "a" }, { delay }),
  );
  const old = await ids();
  for (const delays of [["2h", "3h"], ["2h", "1h"], ["1h", "1h", "2h"]]) {
    await mend(delays);
    assert.deepEqual([await ids(), (await ids()).slice(0, 2)], [(await job.get()).submitted, old]);
  }
});

Deno.test("an equal call before an old one gets the id of a job of its own", async () => {
  const withNewKey = (ctx: HandlerContext, to: string) =>
    ctx.submit("mail", { to: to[0] }, to === "d!" ? { key: "k" } : {});
  for (const added of ["d", "d!"]) {
    const { mend, ids, job } = await mailing(["x", "d"], withNewKey);
    for (const sent of [["d"], []]) {
      assert.deepEqual(await mend([added, "d"]), sent);
      assert.deepEqual(await ids(), (await job.get()).submitted);
      assert.equal(new Set(await ids()).size, 2);
    }
  }
});

Deno.test("an added call that equals an earlier one gets the id of its own job", async () => {
  const { mend, ids, job, log } = await mailing(["d"]);
  assert.deepEqual(await mend(["d", "d", "d"]), ["d", "d"]);
  assert.deepEqual(await ids(), (await job.get()).submitted);
  assert.doesNotMatch(await log(), /has returned/);
});
