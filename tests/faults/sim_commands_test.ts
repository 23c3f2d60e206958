/** A short form of `deno task commands`, and the proof that its random cases leave out no feature. */
import assert from "node:assert/strict";
import { declared, type OpenApi, sent } from "../../gateway/testing/api_fields.ts";
import { setup } from "../../gateway/testing/setup.ts";
import type { HandlerContext } from "../../handler/define.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { Search } from "./commands/search.ts";

const SEEDS = 400;
const COMMAND = /^(POST|PUT|PATCH|DELETE) \/(job|flow|queue|\w+\/(pause|resume))/;

/** What no case draws, with all of its fields, and why. */
const NOT_DRAWN: Readonly<Record<string, readonly string[]>> = {
  "the simulator draws schedules, but not through the API": ["job schedule", "bulk scheduleId"],
  "it changes nothing": ["POST /jobs/wait", "POST /jobs/preview", "POST /job/{id}/deadlock-check"],
  "it only selects jobs, by the remote worker that has run them": ["bulk worker"],
  "they order a client's batches, and `deno task bullmq` sends them through the client": [
    "POST /jobs/batch serial",
    "POST /jobs/batch token",
    "POST /jobs/batch name",
    "POST /jobs/batch after",
  ],
};

/** An option counts once, whichever of the requests that share it has sent it. */
function featureOf(field: string): string {
  return field
    .replace(/^(POST \/job|POST \/flow callback|PATCH \/job\/\{id\}(?= retry )) /, "job ")
    .replace(
      /^POST \/(jobs\/(retry|run|cancel|purge|dismiss|restore)|job\/\{id\}\/retry) /,
      "bulk ",
    );
}

function callsOf(ctx: object | null): string[] {
  if (ctx === null || ctx === Object.prototype) return [];
  // Its getters have effects, so they must not be read.
  const own = Object.entries(Object.getOwnPropertyDescriptors(ctx)).flatMap(([name, { value }]) =>
    typeof value === "function" ? name : []
  );
  return [...own, ...callsOf(Object.getPrototypeOf(ctx))];
}

Deno.test("commands keep their word under faults, and the cases draw every feature", async () => {
  const api = (await setup().ask("GET /openapi.json?exact=true")).json as unknown as OpenApi;
  const features = new Set(declared(api).filter((one) => COMMAND.test(one)).map(featureOf));
  const drawn = new Set(["ctx.constructor"]);
  const search = new Search({
    makeWorld,
    onRequest(line, body) {
      const [method, path] = line.split(" ") as [string, string];
      for (const one of sent({ method, path, body: JSON.stringify(body) }, api)) {
        drawn.add(featureOf(one));
      }
    },
    watch(ctx) {
      const calls = callsOf(ctx);
      for (const name of calls) features.add(`ctx.${name}`);
      return new Proxy({} as HandlerContext, {
        get(_, name: string) {
          drawn.add(`ctx.${name}`);
          return calls.includes(name) ? Reflect.get(ctx, name).bind(ctx) : Reflect.get(ctx, name);
        },
      });
    },
  });
  for (let seed = 1; seed <= SEEDS; seed++) await search.run(String(seed));
  const excused = Object.values(NOT_DRAWN).flat();
  assert.ok(features.has("ctx.step") && features.has("job retry attempts"));
  assert.deepEqual({
    violations: search.report(),
    "draw these in commands/draw.ts": [...features]
      .filter((one) =>
        !drawn.has(one) && !excused.some((start) => `${one} `.startsWith(`${start} `))
      ),
    "these need no excuse": excused.filter((one) => drawn.has(one) || !features.has(one)),
  }, { violations: [], "draw these in commands/draw.ts": [], "these need no excuse": [] });
});

Deno.test("commands keep their word for a sample of all reasons to wait", async () => {
  const search = new Search({ makeWorld });
  await search.combine({ share: 0.01 });
  assert.ok(search.cases > 500);
  assert.deepEqual(search.report(), []);
});
