/** Appends a line to the file `ledger`: the job's id, a space, and its payload. */
import type { HandlerContext } from "orrery";

export default {
  name: "list",
  permissions: { write: ["ledger"] },
  run({ jobId }: HandlerContext, items: unknown) {
    Deno.writeTextFileSync("ledger", `${jobId} ${JSON.stringify(items)}\n`, { append: true });
  },
};
