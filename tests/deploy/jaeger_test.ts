/** What docs/traces.md promises, as a real Jaeger beside three nodes shows it. */
import assert from "node:assert/strict";
import { MOVED_JOB_RIG, movedJob } from "../scenarios/moved_job.ts";
import { findBrowser, openPage, picture, startBrowser } from "../support/browser.ts";
import type { JobView } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { Jaeger, type JaegerTrace, rowsOf, tagOf } from "./jaeger.ts";
import { needs } from "./shipped.ts";

/** Jobs have whole milliseconds, and each process rounds its own clock. */
const ROUNDING_US = 2_000;

const linesOf = (trace: JaegerTrace) => rowsOf(trace).map(({ line }) => line);

/** Each attempt's span lies within the times that the job records, and the handler's spans within one another. */
function assertTimes(trace: JaegerTrace, { attempts }: JobView): void {
  const [request, submit, failed, , ran, step, own, call] = rowsOf(trace).map((span) => (
    { name: span.operationName, from: span.startTime, to: span.startTime + span.duration }
  ));
  const [first, second] = attempts.map(({ startedAt, finishedAt }) => (
    { name: "attempt", from: Date.parse(startedAt) * 1_000, to: Date.parse(finishedAt) * 1_000 }
  ));
  const pairs = [[request, submit], [first, failed], [second, ran], [ran, step], [step, own], [
    own,
    call,
  ]];
  for (const [outer, inner] of pairs) {
    assert.ok(outer && inner && inner.to > inner.from);
    const beyond = Math.max(outer.from - inner.from, inner.to - outer.to);
    assert.ok(beyond <= ROUNDING_US, JSON.stringify({ outer, inner }));
  }
}

Deno.test("three nodes in Jaeger", needs("jaeger", "redis-server"), async (test) => {
  await using jaeger = await Jaeger.start();
  await using rig = await ClusterRig.start(NODE_NAMES, {
    ...MOVED_JOB_RIG,
    envOf: () => jaeger.env(),
  });
  const { client } = rig.nodes[0] as RigNode;
  const traces: Record<string, JaegerTrace> = {};

  await test.step("a job that failed once and moved", async () => {
    const { job, trace: id } = await movedJob(rig);
    const trace = traces.job = await jaeger.trace(id, 8);
    const nodeOf = (process: string) => tagOf(trace.processes[process], "service.instance.id");
    assert.deepEqual(rowsOf(trace).map(({ line, processID }) => `${nodeOf(processID)} ${line}`), [
      "a POST /job",
      "a   submit default",
      "c     process default ✗",
      "c     dispatch default",
      "b       process default",
      "b         step charge",
      "b           authorize",
      "b             GET ✗",
    ]);
    assert.equal(tagOf(rowsOf(trace)[2], "otel.status_description"), "too early");
    assertTimes(trace, job);
  });
  // c has one slot: without it, no attempt is passed on by chance.
  await rig.nodes[2]?.process.end();
  await rig.untilAgreed(rig.nodes.slice(0, 2));

  await test.step("a flow, found by its job that failed for good", async () => {
    const fails = { name: "fail", payload: { times: 9 }, retry: { attempts: 1 } };
    const jobs = [
      { key: "charge", job: { name: "noop", queue: "billing" } },
      { key: "ship", job: fails, dependsOn: ["charge"] },
    ];
    assert.equal((await client.send("/flow", { json: { jobs } })).status, 202);
    const search = { operation: "settle default", tag: "orrery.job.state:failed" };
    assert.deepEqual(linesOf(traces.flow = await jaeger.trace(search, 5)), [
      "POST /flow",
      "  submit flow",
      "    process billing",
      "    process default ✗",
      "    settle default ✗",
    ]);
  });
  await test.step("a schedule's fire, linked to the request that made the schedule", async () => {
    await client.send("/schedule", { json: { every: "1s", job: { name: "noop", queue: "cron" } } });
    const fire = traces.schedule = await jaeger.trace({ operation: "fire cron" }, 2);
    assert.deepEqual(linesOf(fire), ["fire cron", "  process cron"]);
    const link = rowsOf(fire)[0]?.references[0];
    assert.equal(link?.refType, "FOLLOWS_FROM");
    assert.deepEqual(linesOf(await jaeger.trace(link.traceID, 1)), ["POST /schedule"]);
  });

  // A Jaeger from `go build` has no page.
  const hasPage = (await (await fetch(jaeger.url)).text()).includes("jaeger-ui-root");
  const program = hasPage ? await findBrowser() : undefined;
  await test.step({
    name: "its page shows all three",
    ignore: program === undefined,
    async fn() {
      await using browser = await startBrowser(program as string);
      const { page } = await openPage(browser, { theme: "light", width: 1_400 });
      await page.setViewportSize({ width: 1_400, height: 490 });
      // Some versions of the page load a font from elsewhere.
      await page.route(({ origin }) => origin !== jaeger.url, (route) => route.abort());
      for (const [name, trace] of Object.entries(traces)) {
        await page.goto(`${jaeger.url}/trace/${trace.traceID}`);
        const names = page.locator(".endpoint-name");
        await names.nth(trace.spans.length - 1).waitFor();
        assert.deepEqual(
          await names.allTextContents(),
          rowsOf(trace).map((row) => row.operationName),
        );
        await picture(page, `jaeger-${name}`);
      }
    },
  });
});
