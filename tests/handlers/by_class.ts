/** Handlers whose retry rules have classes, all of the same name, as after a bundler. */
import { defineJob, type HandlerContext } from "orrery";

const minified = (Base: new () => Error = Error) => class e extends Base {};
const Busy = minified();
const ERRORS = {
  busy: minified(Busy),
  declined: minified(Busy),
  other: minified(),
  named: RangeError,
};
const retry = { attempts: 2, base: 1, on: [Busy, "RangeError"], notOn: [ERRORS.declined] };

interface Plan {
  readonly error: keyof typeof ERRORS;
  /** `replay`: the handler throws the copy of a step's error. */
  readonly where: "handler" | "step" | "replay";
}

async function run(ctx: HandlerContext, { error, where }: Plan): Promise<number> {
  let tries = 0;
  const fail = () => (tries++, Promise.reject(new ERRORS[error]()));
  if (where === "handler" || ctx.attempt > 1) await fail();
  const step = ctx.step("fail", fail, where === "step" ? { retry } : {});
  if (where === "replay") await ctx.call("noop");
  await (where === "replay" ? step : step.catch(() => {}));
  return tries;
}

export const byClass = defineJob({ name: "by-class", retry, run });
export const inline = defineJob({ name: "by-class-inline", isolation: "inline", retry, run });
