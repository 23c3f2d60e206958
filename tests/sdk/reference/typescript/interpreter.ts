/**
 * Interpreter: the worker in TypeScript for the programs of ../rerun/program.ts.
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import type { createWorker, HandlerContext } from "../../../../sdk/typescript/worker.ts";
import { CONCURRENCY, type Key } from "../questions.ts";
import { type Action, type Block, itemsOf, type Statement, sumOf } from "../rerun/program.ts";
import { act } from "./outside.ts";

/** Each attempt has a clock of its own, so that a jump disturbs no other. */
const clocks = new AsyncLocalStorage<{ aheadMs: number }>();
const { now } = Date;

/** `create` is that of the tree under test. */
export async function work(create: typeof createWorker): Promise<void> {
  Date.now = () => now() + (clocks.getStore()?.aheadMs ?? 0);
  const handlers = [
    { name: "program", strict: true, run: runProgram },
    { name: "child", run: (ctx: HandlerContext, asked: Key[]) => act(ctx.jobId, ...asked) },
    { name: "undo", run: (ctx: HandlerContext, done: number) => act(ctx.jobId, "undo", "", done) },
  ];
  await create({ url: process.env.ORRERY_URL!, concurrency: CONCURRENCY, handlers }).start();
}

async function runProgram(ctx: HandlerContext, body: Block): Promise<number> {
  try {
    return await clocks.run({ aheadMs: 0 }, () => new Interpreter(ctx, "").block(body, 0));
  } catch (error) {
    ctx.status("error");
    throw error;
  }
}

class Interpreter {
  constructor(private readonly ctx: HandlerContext, private readonly key: string) {}

  get #keyed(): { key?: string } {
    return this.key === "" ? {} : { key: this.key };
  }

  async block(block: Block, value: number): Promise<number> {
    for (const one of block) value = await this.#statement(one, value);
    return value;
  }

  async #statement(one: Statement, value: number): Promise<number> {
    const { ctx, key } = this;
    switch (one.op) {
      case "step":
      case "call":
      case "each":
        return await this.#action(one, value).catch((error) =>
          one.isCaught ? value + 1 : Promise.reject(error)
        ) as number;
      case "sleep":
        return await ctx.sleep("5ms", { name: one.name, ...this.#keyed }), value;
      case "signal":
        return value + Number(await ctx.waitFor(one.name));
      case "status":
        return ctx.status(`${one.name} ${value}`), value;
      case "submit":
        await ctx.submit(one.handler, {
          id: `${one.name}/${key}`,
          value: one.carries === "value" ? value : 0,
          time: one.carries === "time" ? now() : 0,
        });
        return value;
      case "if":
        return await this.block(value % 2 === 1 ? one.body : one.otherwise, value);
      case "all":
        return await this.#all(one.branches, value);
      case "items": {
        const item = (key: string) => new Interpreter(ctx, key).block(one.body, value);
        const keys = itemsOf(one.name, value);
        return sumOf(await (one.isParallel ? Promise.all(keys.map(item)) : inTurn(keys, item)));
      }
      case "beside":
        return await this.#all([[one.task], one.body], value);
      case "race":
        return await this.#race(one, value);
    }
  }

  async #all(branches: readonly Block[], value: number): Promise<number> {
    return sumOf(await Promise.all(branches.map((branch) => this.block(branch, value))));
  }

  async #action(
    { op, name, body = [], hasUndo, isCaught, jumpMs = 0 }: Action,
    value: number,
  ): Promise<unknown> {
    const { ctx, key } = this;
    const asked = [name, key, value, isCaught ? 1 : 0];
    const options = { ...this.#keyed, ...(hasUndo && { undo: "undo" }) };
    if (op === "call") return await ctx.call("child", asked, { name, ...options });
    if (op === "each") {
      for await (const child of await ctx.callEach("child", [asked], { name, ...this.#keyed })) {
        return "result" in child ? child.result : undefined;
      }
    }
    return await ctx.step(name, async () => {
      clocks.getStore()!.aheadMs += jumpMs;
      return await this.block(body, await act(ctx.jobId, ...asked) as number);
    }, options);
  }

  async #race(
    { name, deadline, staysAwaited, body }: Statement & { op: "race" },
    value: number,
  ): Promise<number> {
    const timer = deadline === "sleep"
      ? this.ctx.sleep("1h", { name, ...this.#keyed })
      : this.ctx.waitFor(name, { timeout: "1h", ...this.#keyed });
    const first = await Promise.race([
      this.block(body, value),
      staysAwaited ? (async () => await timer)() : timer,
    ]);
    if (typeof first === "number") return first;
    throw Object.assign(new Error("too slow"), { retryable: false });
  }
}

async function inTurn(
  keys: readonly string[],
  item: (key: string) => Promise<number>,
): Promise<number[]> {
  const values: number[] = [];
  for (const key of keys) values.push(await item(key));
  return values;
}
