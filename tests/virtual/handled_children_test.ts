/** A child whose error its parent has handled is no open failure (waits.HC1, services.ST1). */
import assert from "node:assert/strict";
import { decodeJob, draftOfState } from "../../actors/job/codec.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { actorId } from "../../runtime/ids.ts";
import { virtualNode } from "../support/virtual_node.ts";
import { fatal, type Run } from "../support/workflow_node.ts";

interface Job {
  readonly id: string;
  readonly state: string;
  readonly failure: string | null;
  readonly handled?: { readonly by: string; readonly detail: string };
}

interface Counts {
  readonly matched: number;
  readonly done: number;
  readonly refused: number;
  readonly handled?: number;
  readonly refusals?: readonly { readonly reason: string }[];
  readonly warnings?: readonly string[];
}

/** A job `main` of these handlers, whose `charge` is declined until the card is mended. */
async function billing(runs: Record<string, Run>, options: object = {}) {
  const card = { isMended: false, charges: 0 };
  const charge = () => {
    if (!card.isMended) throw fatal("declined");
    card.charges++;
  };
  const handlers = Object.entries<Run>({ charge, ...runs })
    .map(([name, run]): JobDefinition<never> => ({ name, run, retry: { attempts: 1 } }));
  const channels = { ops: { type: "slack", urlEnv: "ORRERY_NOT_SET" } };
  const node = virtualNode("2027-01-10T12:00:00Z", { alerts: { channels } }, { handlers });
  const { ask, pass } = node;
  await ask("PUT /alerts/rules/r", {
    on: ["job.failed"],
    channels: ["ops"],
    groupBy: ["name"],
    silence: [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }],
  });
  await ask("POST /job", { id: "main", name: "main", ...options });
  await pass("5s");
  return {
    ...node,
    card,
    child: async (name = "charge") =>
      (await ask<{ jobs: Job[] }>(`GET /jobs?name=${name}&order=oldest`)).jobs[0]!,
    inbox: async () => {
      const { failures, unlisted, pastDeadline } = await ask<
        { failures: { name: string }[]; unlisted: number; pastDeadline?: number }
      >("GET /failures");
      assert.equal(unlisted + (pastDeadline ?? 0), 0);
      return failures.map(({ name }) => name).sort();
    },
    alerts: async () =>
      (await ask<{ alerts: { status: string; labels: { name: string } }[] }>("GET /alerts")).alerts
        .map(({ status, labels }) => `${labels.name} ${status}`).sort(),
    retryAll: (body: object = {}) => ask<Counts>("POST /jobs/retry", { state: "failed", ...body }),
    retry: (id: string, body?: object) =>
      ask<{ warnings?: string[] }>(`POST /job/${encodeURIComponent(id)}/retry`, body),
  };
}

async function dunning(ctx: HandlerContext): Promise<void> {
  try {
    await ctx.call("charge");
  } catch {
    await ctx.sleep("3d");
    await ctx.call("charge");
  }
}

Deno.test("a bulk retry leaves out a child whose error its parent has caught", async () => {
  const { card, retryAll, pass, inbox, alerts, child } = await billing({ main: dunning });
  card.isMended = true;
  for (const dryRun of [true, false]) {
    const { matched, refused, handled } = await retryAll({ dryRun });
    assert.deepEqual({ matched, refused, handled }, { matched: 0, refused: 0, handled: 1 });
  }
  assert.deepEqual([await inbox(), await alerts()], [[], []]);
  await pass("4d");
  assert.equal(card.charges, 1);
  await pass("4d"); // The parent is deleted by now.
  const { id, failure, handled } = await child();
  assert.deepEqual([failure, handled?.by], [null, "main"]);
  assert.match(handled!.detail, /its parent main/);
  assert.equal((await retryAll({ state: undefined, ids: [id], fromStart: true })).handled, 1);
  assert.deepEqual([card.charges, await inbox(), await alerts()], [1, [], []]);
});

Deno.test("a handled child is retried by its id only on an explicit request", async () => {
  const { card, retry, pass, child } = await billing({ main: dunning });
  card.isMended = true;
  const { id } = await child();
  await assert.rejects(retry(id), /its parent main has gone on without it.*submit a new job/);
  await retry(id, { fromStart: true });
  await pass("1s");
  assert.deepEqual([card.charges, (await child()).handled], [1, undefined]);
});

Deno.test("nothing slips through before the parent has reacted", async () => {
  const { card, ask, retry, retryAll, pass, inbox, alerts, child } = await billing({
    main: (ctx) => ctx.call("charge", null, { queue: "cards", delay: "1m" }),
  }, { queue: "invoices" });
  await ask("PUT /queue/invoices", { paused: true });
  await pass("1h");
  assert.equal((await child()).state, "failed");
  card.isMended = true;
  assert.equal((await retryAll()).done, 0);
  await assert.rejects(retry((await child()).id), /its parent main/);
  assert.deepEqual([await inbox(), await alerts()], [[], []]);
  await ask("PUT /queue/invoices", { paused: false });
  await pass("5s");
  assert.deepEqual(await inbox(), ["charge", "main"]);
  assert.deepEqual(await alerts(), ["charge firing", "main firing"]);
  assert.equal((await retryAll()).done, 2);
  await pass("5s");
  assert.deepEqual([card.charges, await inbox()], [1, []]);
  assert.deepEqual(await alerts(), ["charge resolved", "main resolved"]);
});

const REACTIONS: Record<string, readonly [isOpen: boolean, react: Run]> = {
  "rethrows": [true, (_, error) => Promise.reject(error)],
  "wraps the error": [true, (_, cause) => Promise.reject(new Error("unpaid", { cause }))],
  "rethrows after a sleep": [
    true,
    (ctx, error) => ctx.sleep("1s").then(() => Promise.reject(error)),
  ],
  "throws another error": [false, () => Promise.reject(fatal("unpaid"))],
  "fails in a later step": [false, (ctx) => ctx.step("mail", () => Promise.reject(fatal("down")))],
  "rethrows after another child": [
    false,
    (ctx, error) => ctx.call("work").then(() => Promise.reject(error)),
  ],
};

for (const [title, [isOpen, react]] of Object.entries(REACTIONS)) {
  Deno.test(`the child of a parent that ${title} is ${isOpen ? "open" : "handled"}`, async () => {
    const { inbox, alerts, retryAll } = await billing({
      main: (ctx) => ctx.call("charge").catch((error) => react(ctx, error as never)),
    });
    const names = isOpen ? ["charge", "main"] : ["main"];
    assert.deepEqual(await inbox(), names);
    assert.deepEqual(await alerts(), names.map((name) => `${name} firing`));
    assert.equal(
      (await retryAll({ name: "charge", dryRun: true })).handled,
      isOpen ? undefined : 1,
    );
  });
}

for (const delay of ["0s", "2s"]) {
  Deno.test(`a child that a step has replaced stays handled when its sibling fails ${delay} later`, async () => {
    let invoices = 0;
    const { card, retry, pass, inbox } = await billing({
      pay: (ctx) => ctx.call("charge", null, { delay }),
      main: (ctx) =>
        Promise.all([
          ctx.call("charge").catch(() => ctx.step("invoice", () => void invoices++)),
          ctx.call("pay"),
        ]),
    });
    card.isMended = true;
    await retry("main");
    await pass("5s");
    assert.deepEqual([card.charges, invoices, await inbox()], [1, 1, []]);
  });
}

Deno.test("a sibling whose error was thrown again after a step is left to the next retry", async () => {
  const { card, retry, pass, ask } = await billing({
    async main(ctx) {
      const calls = [1, 2, 3].map((key) =>
        ctx.call("charge", null, { key }).catch(async (error) => {
          if (key === 3) await ctx.step("note", () => {}, { key });
          throw error;
        })
      );
      await Promise.allSettled(calls);
      for (const call of calls) await call;
    },
  });
  card.isMended = true;
  for (const [charges, body] of [[2, {}], [3, { fromStep: "charge", onlyFailed: true }]] as const) {
    await retry("main", body);
    await pass("5s");
    assert.equal(card.charges, charges);
  }
  assert.equal((await ask<Job>("GET /job/main")).state, "completed");
});

Deno.test("a child that is run again without its parent, and fails again, is open", async () => {
  const caught = await billing({ main: dunning });
  const { id } = await caught.child();
  await caught.retry(id, { fromStart: true });
  for (const _ of ["the inbox is opened", "and again"]) {
    await caught.pass("5s");
    assert.deepEqual([await caught.inbox(), await caught.alerts()], [["charge"], [
      "charge firing",
    ]]);
  }
  assert.equal((await caught.retryAll()).done, 0);

  const orphan = await billing({ main: (ctx) => ctx.call("charge") });
  await orphan.ask("POST /job/main/purge");
  await orphan.retry((await orphan.child()).id);
  await orphan.pass("5s");
  assert.deepEqual(await orphan.inbox(), ["charge"]);
  orphan.card.isMended = true;
  await orphan.retry((await orphan.child()).id);
  await orphan.pass("5s");
  assert.equal(orphan.card.charges, 1);
});

Deno.test("a child that its parent's retry has run again is handled if the parent now catches", async () => {
  let catches = false;
  const { retry, pass, inbox, alerts, child } = await billing({
    main: (ctx) => ctx.call("charge").catch((error) => catches || Promise.reject(error)),
  });
  await retry((await child()).id, { fromStart: true });
  await pass("5s");
  assert.deepEqual(await inbox(), ["charge", "main"]);
  catches = true;
  await retry((await child()).id);
  await pass("5s");
  assert.deepEqual([await inbox(), (await child()).handled?.by], [[], "main"]);
  assert.deepEqual(await alerts(), ["charge resolved", "main resolved"]);
});

Deno.test("a grandchild is handled with the child that has failed for it", async () => {
  const pay: Run = (ctx) => ctx.call("charge");
  const caught = await billing({ pay, main: (ctx) => ctx.call("pay").catch(() => {}) });
  assert.deepEqual([await caught.inbox(), await caught.alerts()], [[], []]);
  assert.equal((await caught.retryAll()).handled, 2);
  const thrown = await billing({ pay, main: (ctx) => ctx.call("pay") });
  assert.deepEqual(await thrown.inbox(), ["charge", "main", "pay"]);
});

Deno.test("a child that its parent's new run has replaced leaves the inbox", async () => {
  const { card, retry, retryAll, pass, inbox, alerts } = await billing({
    main: (ctx) => ctx.call("charge"),
  });
  card.isMended = true;
  await retry("main", { fromStart: true });
  await pass("5s");
  assert.equal((await retryAll()).handled, 1);
  assert.deepEqual([card.charges, await inbox()], [1, []]);
  assert.deepEqual(await alerts(), ["charge resolved", "main resolved"]);
});

Deno.test("a child is open although its failed parent is deleted at once", async () => {
  const { inbox, alerts } = await billing({ main: (ctx) => ctx.call("charge") }, {
    retention: { failed: 0 },
  });
  assert.ok((await inbox()).includes("charge"));
  assert.ok((await alerts()).includes("charge firing"));
});

Deno.test("a child that has missed its deadline, or lost a race, is handled too", async () => {
  const { retryAll, inbox, alerts } = await billing({
    slow: (ctx) => ctx.sleep("1d"),
    async main(ctx) {
      await ctx.call("slow", null, { sla: { cancelAfter: "1s" } }).catch(() => {});
      await Promise.race([ctx.call("slow"), ctx.sleep("1s")]);
    },
  });
  assert.deepEqual([await inbox(), await alerts()], [[], []]);
  const { done, handled } = await retryAll({ state: "cancelled" });
  assert.deepEqual({ done, handled }, { done: 0, handled: 2 });
});

Deno.test("a failed item stays in the inbox, and is not retried after its parent has gone on", async () => {
  const { card, retry, retryAll, pass, inbox, alerts, child } = await billing({
    async main(ctx) {
      const { failed } = await ctx.callEach("charge", [1]);
      if (failed > 0) await ctx.step("invoice", () => {});
    },
  });
  assert.deepEqual([await inbox(), await alerts()], [["charge"], ["charge firing"]]);
  card.isMended = true;
  for (const dryRun of [true, false]) {
    const { refused, refusals } = await retryAll({ dryRun });
    assert.equal(refused, 1);
    assert.match(refusals![0]!.reason, /may make up for it.*--from-step "charge" --only-failed/);
  }
  const { id } = await child();
  await assert.rejects(retry(id), /409.*may make up for it/);
  assert.equal((await retryAll({ ids: [id] })).refused, 1);
  await pass("1s");
  assert.equal(card.charges, 0);
  await retry(id, { fromStart: true });
  await pass("1s");
  assert.equal(card.charges, 1);
});

const CHARGES = {
  "an item": (ctx: HandlerContext) => ctx.callEach("charge", [1]),
  "a detached child": (ctx: HandlerContext) =>
    ctx.call("charge", 1, { detached: true }).catch(() => {}),
};

for (const [what, charge] of Object.entries(CHARGES)) {
  const thens: Record<string, (ctx: HandlerContext) => unknown> = {
    "has run a step": (ctx) => ctx.step("invoice", () => {}),
    "has submitted a job": (ctx) => ctx.submit("charge", 2, { delay: "1d" }),
    "still waits": (ctx) => ctx.waitFor("card"),
  };
  for (const [then, run] of Object.entries(thens)) {
    Deno.test(`${what} is not retried if its parent has got its failure and ${then}`, async () => {
      const { retry, ask } = await billing({ main: (ctx) => charge(ctx).then(() => run(ctx)) });
      const { jobs } = await ask<{ jobs: Job[] }>("GET /jobs?state=failed");
      await assert.rejects(retry(jobs[0]!.id), /409.*may make up for it/);
    });
  }

  Deno.test(`${what} is retried without a warning of repetition if nothing can have replaced it`, async () => {
    const { card, retry, pass, child } = await billing({
      main: (ctx) => charge(ctx).then(() => "done"),
    });
    card.isMended = true;
    assert.doesNotMatch(String((await retry((await child()).id)).warnings), /made up/);
    await pass("1s");
    assert.equal(card.charges, 1);
  });

  Deno.test(`${what} is not retried after its parent has run again from the start`, async () => {
    const { card, retry, pass, child } = await billing({
      main: (ctx) => charge(ctx).then(() => "done"),
    });
    const { id } = await child();
    card.isMended = true;
    await retry("main", { fromStart: true });
    await pass("1s");
    await assert.rejects(retry(id), /409.*belongs to an earlier run/);
    assert.equal(card.charges, 1);
  });
}

Deno.test("a bulk retry takes an item only if its parent has failed for the fan-out", async () => {
  for (const goesOn of [false, true]) {
    const { retryAll } = await billing({
      async main(ctx) {
        await ctx.callEach("charge", [1]);
        if (goesOn) await ctx.step("invoice", () => {});
        throw fatal("unpaid");
      },
    });
    assert.equal((await retryAll({ name: "charge", dryRun: true })).refused, Number(goesOn));
  }
});

Deno.test("a detached child that fails after its parent's end is an ordinary failure", async () => {
  const { card, retryAll, pass, inbox, alerts } = await billing({
    async main(ctx) {
      void ctx.call("charge", null, { detached: true, delay: "3s" });
      await ctx.sleep("1s");
    },
  });
  assert.deepEqual([await inbox(), await alerts()], [["charge"], ["charge firing"]]);
  card.isMended = true;
  assert.equal((await retryAll()).done, 1);
  await pass("1s");
  assert.equal(card.charges, 1);
});

Deno.test("a handled child that was stored without any mark is left out too", async () => {
  const { world: { system }, ask, pass, child, retryAll, inbox } = await billing({ main: dunning });
  const id = actorId((await child()).id);
  const [stored] = await Promise.all([system.read(id), pass("1s")]);
  const { handled: _, spec: { isAttached: _mark, ...spec }, ...job } = decodeJob(stored!);
  await ask("POST /jobs/purge", { ids: [id] });
  await pass("5m");
  await Promise.all([system.create(draftOfState({ ...job, spec }, id)), pass("1s")]);
  assert.equal((await child()).handled, undefined);
  assert.equal((await retryAll()).handled, 1);
  await inbox();
  await pass("1s");
  assert.deepEqual([await inbox(), (await child()).handled?.by], [[], "main"]);
});
