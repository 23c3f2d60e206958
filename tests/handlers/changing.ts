/** Its call has another payload in every replay, so its jobs are held. */
import type { HandlerContext } from "../../mod.ts";

export default {
  name: "changing",
  isolation: "inline",
  run: (ctx: HandlerContext) => ctx.call("echo", ctx.fence),
};
