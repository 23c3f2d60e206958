/**
 * A trial replay of handlers in this process, for workers and test nodes.
 * @module
 */
import { declaredRule } from "../../../handler/attempt/declared.ts";
import { withList } from "../../../handler/attempt/list.ts";
import { MiddlewareChain } from "../../../handler/attempt/middleware_chain.ts";
import { checkedRun } from "../../../handler/attempt/payload_schema.ts";
import type { AnyJob } from "../../../handler/define.ts";
import { type InlineCode, InlineRunner } from "../../../handler/inline_runner.ts";
import type { Middleware } from "../../../handler/middleware.ts";
import { CLOCK } from "../worker/clock.ts";
import type { ReplayReport } from "./report.ts";
import type { Trial, TrialCode } from "./trial.ts";

interface InlineHandlers extends Pick<TrialCode, "queues">, Pick<InlineCode, "around"> {
  readonly definitions: readonly AnyJob[];
  readonly middleware: readonly Middleware[];
}

export async function replayInline(
  trial: Trial,
  { definitions, middleware, queues, around }: InlineHandlers,
): Promise<ReplayReport> {
  const byName = new Map(definitions.map((definition) => [definition.name, definition]));
  const runner = new InlineRunner({ reports: trial.reports, clock: CLOCK });
  const start: TrialCode["start"] = (order) => {
    const definition = byName.get(order.name)!;
    const chain = new MiddlewareChain(middleware, checkedRun(definition));
    runner.start(withList(order, { collect: declaredRule(definition) }), {
      run: (ctx, payload) => chain.run(ctx, payload),
      around,
      // What middleware throws after an attempt's end has no effect on its job.
      ended: (outcome) => void chain.end(outcome)?.catch(() => {}),
      limits: { timeoutMs: order.timeoutMs },
      graceMs: 0,
      bigint: definition.bigint,
    });
  };
  try {
    return await trial.run({ names: [...byName.keys()], queues, start });
  } finally {
    runner.close();
  }
}
