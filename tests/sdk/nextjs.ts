/**
 * Nextjs: builds the recipe of docs/nextjs.md for production, and runs it.
 * @module
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { freePort } from "../../bench/harness/redis.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { ts } from "../../tools/rules/deps.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import type { NewMachine } from "./new_machine.ts";

export const NEXT_PACKAGES = ["next@16.5.3", "react@19.3.1", "react-dom@19.3.1"];
const NEXT = "node_modules/next/dist/bin/next";

/** The card `slow` is charged a second after SIGTERM. */
const BANK = `import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
export class BankDown extends Error {}
export class CardDeclined extends Error {}
let reservations = 0;
export const bank = {
  reserve() {
    if (++reservations === 1) throw new BankDown("down");
  },
  async charge(card) {
    if (card === "declined") throw new CardDeclined(CardDeclined.name);
    if (card === "slow") {
      const stopping = once(process, "SIGTERM");
      writeFileSync("charging", "");
      await stopping;
      await setTimeout(1000);
    }
    return card + " after " + reservations;
  },
};`;

/** As JavaScript, which saves installing and running the compiler. */
function writeRecipe(dir: string, url: string): void {
  const page = new ManualExamples("nextjs.md", url);
  Deno.mkdirSync(`${dir}/app/orders`, { recursive: true });
  Deno.writeTextFileSync(`${dir}/bank.js`, BANK);
  // The build would look for upgrades on the internet.
  Deno.writeTextFileSync(
    `${dir}/next.config.mjs`,
    "export default { experimental: { agentUpgrade: false } };",
  );
  for (const file of ["jobs", "app/orders/route", "instrumentation", "worker"]) {
    const code = ts.transpile(page.block(`// ${file}.ts`), { target: ts.ScriptTarget.ESNext });
    Deno.writeTextFileSync(`${dir}/${file}.js`, code);
  }
  page.assertAllUsed();
}

/** `dir` has `orrery-sdk` and {@link NEXT_PACKAGES}; `url` is a node's address. */
export async function checkNextjs(
  machine: NewMachine,
  { dir, url }: { readonly dir: string; readonly url: string },
): Promise<void> {
  writeRecipe(dir, url);
  await machine.run(dir, "node", NEXT, "build");
  const port = freePort();
  await using server = new Deno.Command("node", {
    args: [NEXT, "start", "--hostname", "127.0.0.1", "--port", `${port}`],
    cwd: dir,
    env: { ...machine.env, ORRERY_URL: url, NEXT_MANUAL_SIG_HANDLE: "true" },
    stdin: "null",
    stdout: "null",
  }).spawn();
  const client = createClient({ url });

  const post = () =>
    fetch(`http://127.0.0.1:${port}/orders`, { method: "POST", body: '{"card": "good"}' });
  const response = await eventually(() => post().catch(() => undefined), { what: "Next.js" });
  const order = client.job((await response.json()).id);
  await order.signal("packed", { parcel: "p-1" });
  assert.deepEqual(await order.result(), { parcel: "p-1", receipt: "good after 2" });

  const declined = await (await client.submit("charge", { card: "declined" })).ended();
  assert.deepEqual([declined.state, declined.attempt], ["failed", 1]);
  assert.match(declined.error!.message, /^.{0,3}$/, "the build shortens the class's name");

  const slow = await client.submit("charge", { card: "slow" }, { delivery: "at-most-once" });
  await eventually(() => existsSync(`${dir}/charging`) || undefined, { what: "the charge" });
  server.kill("SIGTERM");
  assert.equal((await server.status).code, 0);
  assert.equal(await slow.result(), "slow after 2");
}
