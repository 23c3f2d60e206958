/**
 * A dozen widely used packages work in handlers. `deno run -A bench/packages/main.ts` tests all.
 * @module
 */
import assert from "node:assert/strict";
import { answerCloud } from "../../bench/packages/cloud.ts";
import { installHandlers } from "../../bench/packages/project.ts";
import { withExecutor } from "../support/executor_harness.ts";
import { LONG } from "../support/test_length.ts";

/** The result of each handler. Several of these packages change built-ins for their whole sandbox. */
const RESULTS: Readonly<Record<string, unknown>> = {
  "core-js": { true: [3, 2], false: [1] },
  bluebird: [2, 4, 6],
  exceljs: 12.5,
  axios: { number: 7 },
  pdfkit: "%PDF-",
  dayjs: "2026-03-29T01:30:00+01:00",
  dotenv: "Ann's",
  jsonwebtoken: { sub: "ann" },
  lodash: { true: [4, 6], false: [2] },
  pino: ['{"level":30,"number":7,"msg":"sent"}\n'],
  uuid: ["b3f3238d-b6c9-5aa2-9eab-b1f9d2e1a410", true],
  zod: [{ number: 7 }, false],
};

/** Deno's error when the registry can't be reached. */
const AWAY = /error sending request/;

/** The project with the packages; null, with a message, when they can't be installed. */
async function install(): Promise<string | null> {
  try {
    return await installHandlers(Object.keys(RESULTS), LONG ? "npm" : "deno");
  } catch (error) {
    if (!(error instanceof Error && AWAY.test(error.message))) throw error;
    console.log(`skipped: the package registry is away: ${error.message}`);
    return null;
  }
}

// Before the test, so that it is reported as ignored when the packages are missing.
const project = await install();
if (project !== null) {
  addEventListener("unload", () => Deno.removeSync(project, { recursive: true }));
}

Deno.test("widely used packages work in handlers", { ignore: project === null }, async () => {
  assert.ok(project);
  const local = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(local, answerCloud);
  const addresses = { http: `http://127.0.0.1:${server.addr.port}` };
  // Not among the project's packages: it comes from Deno's cache.
  const specified = 'import { nanoid } from "npm:nanoid@5.1.6"; import { z } from "zod";';
  const definition = '{ name: "specified", run: () => [nanoid(5).length, typeof z.object] }';
  await Deno.writeTextFile(`${project}/specified.ts`, `${specified} export default ${definition};`);
  await withExecutor({ handlersDir: project, sandboxes: 1, heapMiB: 512 }, async (harness) => {
    assert.deepEqual(harness.executor.status().problems, []);
    const results = { ...RESULTS, specified: [5, "function"] };
    for (const [name, expected] of Object.entries(results)) {
      const outcome = await harness.run(name, addresses);
      assert.equal(outcome.kind, "ok", `${name}: ${JSON.stringify(outcome)}`);
      if (outcome.kind === "ok") assert.deepEqual(JSON.parse(outcome.result), expected, name);
    }
  });
});
