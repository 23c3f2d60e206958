/** Logs its payload as a replay warning. */
import type { HandlerContext } from "../../mod.ts";

export default {
  name: "guessing",
  isolation: "inline",
  run: (ctx: HandlerContext, text: string) => ctx.log(`ReplayWarning: ${text}`),
};
