/** Requests an address from a sandbox, and then fails with an error that quotes it. */
import { defineJob } from "orrery";

export default defineJob({
  name: "fetching",
  permissions: { net: ["127.0.0.1"] },
  async run(_ctx, { url }: { url: string }) {
    await (await fetch(url)).text();
    throw new Error(`no rates at (${url})`);
  },
});
