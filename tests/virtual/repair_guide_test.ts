/** Runs each row of the table of actions in docs/repairs.md, and compares what runs again, and under which keys, with its cells. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { copyOf } from "../../dashboard/editors/job_copy.js";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";
import { ManualExamples } from "../support/manual_examples.ts";

/** What an order is like. */
interface How {
  readonly hasUndos?: true;
  readonly toleratesItems?: true;
  /** It sends a notice if its charge fails. */
  readonly notifies?: true;
}

/** Each step and child asks a provider for the effect of its name. */
class Shop {
  /** The effects that time out. The order always handles the failure of its coupon. */
  readonly broken = new Set<string>();
  readonly requests: { readonly effect: string; readonly key: string }[] = [];
  readonly undone: string[] = [];
  /** A deploy can change it. */
  taxStep = "tax";
  readonly node = commandNode(
    {
      order: (ctx, how: How) => this.#order(ctx, how),
      lines: async (ctx) => {
        for (const key of [1, 2]) {
          for (const name of ["tax", "charge"]) {
            await ctx.step(name, () => this.#askInStep(ctx, `${name} ${key}`), { key });
          }
        }
        await ctx.step("ship", () => this.#askInStep(ctx, "ship"), { key: 2 });
      },
      effect: (ctx, effect: string) => this.#ask(effect, ctx.idempotencyKey),
      undo: (_ctx, effect: string) => void this.undone.push(effect),
    },
    {},
    { holdsJobs: true, patienceMs: 200 },
  );

  /** Submits the job `ID`. */
  async order(broken: string | null, how: How = {}, options: object = {}): Promise<void> {
    await this.#submit(
      broken,
      () => this.node.client.submit("order", how, { id: "ID", ...ONCE, ...options }),
    );
  }

  /** Submits the flow `FLOW`, which reserves, charges and ships. */
  async flow(broken: string | null, { compensates = false } = {}): Promise<void> {
    const effects = ["reserve", "charge", "ship"];
    const chain = effects.map((key, at) => ({
      key,
      job: { name: "effect", payload: key, ...ONCE },
      dependsOn: effects.slice(0, at),
    }));
    const release = {
      key: "release",
      job: { name: "undo", payload: "reserve" },
      dependsOn: ["reserve", { key: "charge", onFailure: "compensate" as const }],
    };
    const jobs = compensates ? [...chain, release] : chain;
    await this.#submit(broken, () => this.node.client.flows.submit({ id: "FLOW", jobs }));
  }

  async failedCharge(): Promise<string> {
    const { jobs } = await this.node.client.jobs({ name: "effect", state: "failed" });
    return jobs.find(({ error }) => error?.message.includes("charge"))!.id;
  }

  async #submit(broken: string | null, submit: () => Promise<unknown>): Promise<void> {
    if (broken !== null) this.broken.add(broken);
    await submit();
    await this.node.pass("1s");
  }

  async #order(ctx: HandlerContext, { hasUndos, toleratesItems, notifies }: How): Promise<void> {
    const undo = hasUndos && "undo";
    await ctx.call("effect", "coupon", { name: "coupon", ...ONCE }).catch(() => {});
    await ctx.step("reserve", () => this.#askInStep(ctx, "reserve"), { undo });
    await ctx.step(this.taxStep, () => this.#askInStep(ctx, "tax"), { undo });
    await ctx.call("effect", "charge", { name: "charge", ...ONCE }).catch(async (error) => {
      if (notifies) await ctx.step("notify", () => this.#askInStep(ctx, "notify"));
      throw error;
    });
    const batch = await ctx.callEach("effect", ["pack 1", "pack 2"], { name: "pack", ...ONCE });
    if (batch.failed > 0 && !toleratesItems) throw new Error("an item is missing");
    await ctx.step("ship", () => this.#askInStep(ctx, "ship"));
  }

  #askInStep(ctx: HandlerContext, effect: string): string {
    return this.#ask(effect, ctx.currentStep().idempotencyKey);
  }

  #ask(effect: string, key: string): string {
    this.requests.push({ effect, key });
    if (effect === "coupon" || this.broken.has(effect)) throw new Error(`${effect} has timed out`);
    return effect;
  }
}

const ONCE = { retry: { attempts: 1 } };

/** What a row's placeholders and words mean in one case. */
interface Case {
  /** In place of the row's command. */
  readonly act?: () => Promise<unknown>;
  readonly names?: Readonly<Record<string, string>>;
  /** The effects of the step that it names, and those after it. */
  readonly fromStep?: readonly string[];
}

type Prepare = (shop: Shop) => Promise<Case | void>;

const failing = (effect: string, how?: How): Prepare => (shop) => shop.order(effect, how);
const FAILURES = [failing("tax"), failing("charge"), failing("pack 2")];
const inFlow: Prepare = (shop) => shop.flow("charge");
const withCharge = (prepare: Prepare): Prepare => async (shop) => {
  await prepare(shop);
  return { names: { ID: await shop.failedCharge() } };
};
const fromTax = (broken: string | null, fromStep: string[]): Prepare => async (shop) => {
  await shop.order(broken);
  return { names: { STEP: "tax" }, fromStep };
};

/** The cases of each row, by its first cell. */
const CASES: Readonly<Record<string, readonly Prepare[]>> = {
  "plain retry": [...FAILURES, withCharge(failing("charge")), withCharge(inFlow)],
  "plain retry after undos": [
    failing("tax", { hasUndos: true }),
    failing("charge", { hasUndos: true }),
  ],
  "retry past a catch block": [async (shop) => {
    await shop.order("charge", { notifies: true });
    return { names: { STEP: "charge" } };
  }],
  "bulk retry": [...FAILURES, inFlow],
  "retry of a failure group": [async (shop) => {
    await shop.order("charge");
    const { failure } = await shop.node.client.job(await shop.failedCharge()).get();
    return { names: { GROUP: failure! } };
  }],
  "retry of a flow": [inFlow],
  "resume after a compensation": [withCharge((shop) => shop.flow("charge", { compensates: true }))],
  "retry with a new payload": [async (shop) => {
    await shop.order("charge");
    return { names: { JSON: '{"note":"new"}' } };
  }],
  "skip the backoff": [(shop) => shop.order("tax", {}, { retry: { attempts: 2, base: "1d" } })],
  "complete": [async (shop) => {
    await shop.order("charge");
    return { names: { ID: await shop.failedCharge(), JSON: '"paid"' } };
  }],
  "accept a change": [async (shop) => {
    await shop.order("ship");
    shop.taxStep = "sales tax";
    await shop.node.client.job("ID").retry();
    await shop.node.pass("4s");
    return { fromStep: ["tax"] };
  }],
  "rerun from a step": [
    fromTax(null, ["tax", "charge", "pack 1", "pack 2", "ship"]),
    fromTax("charge", ["tax", "charge"]),
    fromTax("ship", ["tax", "charge", "pack 1", "pack 2", "ship"]),
  ],
  "rerun of one item": [async ({ node }) => {
    await node.client.submit("lines", null, { id: "ID" });
    await node.pass("1s");
    return { names: { STEP: "tax [key 1]" }, fromStep: ["tax 1", "charge 1"] };
  }],
  "repair of a fan-out": [async (shop) => {
    await shop.order("pack 2", { toleratesItems: true });
    return { names: { STEP: "pack" }, fromStep: ["ship"] };
  }],
  "retry from the start": [failing("charge"), (shop) => shop.order(null)],
  "duplicate": [async (shop) => {
    await shop.order("charge");
    const { client, send } = shop.node;
    const job = await (await send("http://localhost/job/ID")).json();
    const { name, payload, ...options } = copyOf(job);
    return { act: () => client.submit(name!, payload, options as object) };
  }],
};

const ROWS = new ManualExamples("repairs.md").table("action");

Deno.test("each row of the guide's table has its cases", () => {
  assert.deepEqual(ROWS.map(([action]) => textOf(action!)).sort(), Object.keys(CASES).sort());
});

for (const [action = "", command = "", runsAgain = "", newKeys = ""] of ROWS) {
  Deno.test(`${textOf(action)}: runs ${runsAgain} again, with new keys for ${newKeys}`, async () => {
    for (const [at, prepare] of CASES[textOf(action)]!.entries()) {
      const shop = new Shop();
      const { node, requests } = shop;
      const { act, names = {}, fromStep = [] } = await prepare(shop) ?? {};
      const keys = new Map(requests.splice(0).map(({ effect, key }) => [effect, key]));
      const failed = [...shop.broken];
      const meanings: Readonly<Record<string, readonly string[]>> = {
        "nothing": [],
        "everything": [...keys.keys()],
        "what failed": failed,
        "what was undone": shop.undone,
        "renamed steps": fromStep,
        "the step and all after it": fromStep,
        "the step and all after it with its key": fromStep,
        "the failed items": failed,
        "all after the fan-out": fromStep,
        "those that had completed": fromStep.filter((effect) => !failed.includes(effect)),
      };
      const effectsIn = (cell: string) =>
        cell.split(", and ").flatMap((words) => meanings[words] ?? assert.fail(words)).sort();
      shop.broken.clear();
      if (act !== undefined) await act();
      else await runCommand(shop, command.split(" ").slice(1).map((word) => names[word] ?? word));
      await node.pass("1s");
      const again = requests.filter(({ effect }) => keys.has(effect));
      const renewed = again.filter(({ effect, key }) => key !== keys.get(effect));
      assert.deepEqual(
        [again, renewed].map((some) => some.map(({ effect }) => effect).sort()),
        [effectsIn(runsAgain), effectsIn(newKeys)],
        `case ${at + 1}`,
      );
      const hasShipped = keys.has("ship") || requests.some(({ effect }) => effect === "ship");
      assert.ok(hasShipped, `case ${at + 1} has not finished the order`);
    }
  });
}

async function runCommand({ node }: Shop, words: readonly string[]): Promise<void> {
  const { world, complaints } = fakeWorld({ fetch: node.send });
  assert.equal(await execute([...words], world, { version: "1" }), 0, complaints.join("\n"));
}

/** Without its link. */
function textOf(cell: string): string {
  return cell.replace(/\[(.*)\]\(.*\)/, "$1");
}
