/**
 * Handlers: run the programs of a repair plan with the real `ctx`. The result of a job is the receipts of its effects,
 * and that is what its undo takes back.
 * @module
 */
import { defineJob, type HandlerContext, type JobDefinition } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import {
  type Action,
  CANCEL,
  type Charge,
  type FanOut,
  type Guarded,
  type Part,
  type Work,
} from "./plan.ts";
import type { Provider, Receipt } from "./provider.ts";

/** Only the nodes have these. The first takes back its payload, the second the result of the first job of its flow. */
export const UNDO = "undo";
export const COMPENSATE = "compensate";
/** The `onFailure` of the nodes' handler. */
export const REPORT = "report";

const BACKOFF_MS = 100;

/** The handler and the options of the job for this work. */
export function jobOf({ isRemote, retry }: Work): { name: string; options: object } {
  return {
    name: isRemote ? "remote" : "local",
    options: { retry: { ...retry, base: BACKOFF_MS } },
  };
}

/** `clock` is that of the process, so that the handlers pause and die with it. */
export function defineHandlers(
  name: "local" | "remote",
  { clock, provider, reports }: {
    readonly clock: Clock;
    readonly provider: Provider;
    readonly reports: boolean;
  },
): JobDefinition<never>[] {
  const work = defineJob({
    name,
    ...reports && name === "local" && { onFailure: REPORT },
    run: (ctx, work: Work) => new Attempt(ctx, clock, provider).run(work),
  });
  if (name === "remote") return [work];
  const refund = (receipts: readonly Receipt[]) => {
    if (!receipts.every((receipt) => provider.refund(receipt))) throw errorOf("NoRefund");
  };
  const retry = { attempts: 1 };
  return [
    work,
    defineJob({ name: REPORT, run: () => {} }),
    defineJob({ name: UNDO, retry, run: (_ctx, receipts: Receipt[]) => refund(receipts) }),
    defineJob({
      name: COMPENSATE,
      retry,
      run: (ctx) => refund(ctx.parents.j0!.result as Receipt[]),
    }),
  ];
}

class Attempt {
  constructor(
    private readonly ctx: HandlerContext,
    private readonly clock: Clock,
    private readonly provider: Provider,
  ) {}

  async run(work: Work): Promise<Receipt[]> {
    if ("charge" in work) return await this.#charge(work.charge, this.ctx.idempotencyKey);
    const receipts: Receipt[] = [];
    for (const part of work.parts) receipts.push(...await this.#runPart(part));
    return receipts;
  }

  async #runPart(part: Part): Promise<Receipt[]> {
    switch (part.kind) {
      case "sleep":
        await this.ctx.sleep(part.ms);
        return [];
      case "parallel":
        return (await Promise.all(part.actions.map((action) => this.#act(action)))).flat();
      case "optional":
        try {
          return await this.#act(part.action);
        } catch (error) {
          if (!["Declined", "TimedOut", "ItemsFailed"].includes(nameOf(error))) throw error;
          return [];
        }
      case "fallback":
        try {
          return await this.#act(part.first);
        } catch (error) {
          if (nameOf(error) !== "Declined") throw error;
          if (part.ms > 0) await this.ctx.sleep(part.ms);
          return await this.#act(part.second, " again");
        }
      case "guarded":
        return await this.#guarded(part);
      case "fan-out":
        return await this.#fanOut(part);
      default:
        return await this.#act(part);
    }
  }

  #act(action: Action, suffix = ""): Promise<Receipt[]> {
    const { ctx } = this;
    const undo = action.hasUndo ? UNDO : undefined;
    if (action.kind === "call") {
      const { child } = action;
      const { name, options } = jobOf(child);
      return ctx.call(name, child, { ...options, name: child.name, undo }) as Promise<Receipt[]>;
    }
    const { charge } = action;
    const run = () => this.#charge(charge, ctx.currentStep().idempotencyKey);
    return ctx.step(`${charge.effect}${suffix}`, run, { undo });
  }

  async #guarded({ booking, action, reaction }: Guarded): Promise<Receipt[]> {
    const booked = await this.#act(booking);
    try {
      return [...booked, ...await this.#act(action)];
    } catch (error) {
      if (!["Declined", "TimedOut"].includes(nameOf(error))) throw error;
      // A wait stores the error, so that a crash in the next step doesn't run the action again.
      await this.ctx.sleep(1, { name: `before ${reaction}` });
      await this.ctx.step(reaction, () => {
        if (reaction.endsWith(CANCEL)) this.provider.refund(booked[0]!);
      });
      throw error;
    }
  }

  async #fanOut({ name, items, maxFailures, next }: FanOut): Promise<Receipt[]> {
    const job = jobOf(items[0]!);
    const options = { ...job.options, name, concurrency: 2, maxFailures };
    const batch = await this.ctx.callEach(job.name, items, options);
    const receipts = next === undefined ? [] : await this.#act(next);
    if (batch.failed > 0) throw errorOf("ItemsFailed");
    const all = [...receipts];
    for await (const item of batch) {
      if (item.state === "completed") all.push(...item.result as Receipt[]);
    }
    return all;
  }

  async #charge(charge: Charge, key: string): Promise<Receipt[]> {
    const answer = this.provider.charge(charge, key, this.ctx);
    await delay(charge.takesMs, { clock: this.clock });
    if (typeof answer === "string") throw errorOf(answer);
    return [answer];
  }
}

function errorOf(name: string): Error {
  return Object.assign(new Error("it fails as planned"), { name });
}

function nameOf(error: unknown): string {
  return (error as Error).name;
}
