/** Two nodes behind the real proxies, configured with the files of `deploy/`. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { isInstalled } from "../../tools/programs.ts";
import { findBrowser, openPage, startBrowser } from "../support/browser.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { PROXIES, type RunningProxy, startProxy } from "./proxy.ts";

const PATH = "/tools/orrery";
const encode = (text: string) => new TextEncoder().encode(text);

type Place = Pick<RunningProxy, "url" | "fetch">;

/** Jobs are accepted and found; links in answers work; a page's own writes are accepted. */
async function answers({ url, fetch }: Place, id: string): Promise<void> {
  const { origin } = new URL(url);
  const response = await fetch(`${url}/job`, {
    method: "POST",
    headers: { "content-type": "application/json", origin },
    body: JSON.stringify({ name: "echo", id, payload: 1 }),
  });
  const { id: made } = await response.json();
  assert.deepEqual([response.status, made], [202, id]);
  const there = await fetch(new URL(response.headers.get("location") ?? "", url));
  assert.equal((await there.json()).id, id);
  const client = createClient({ url, fetch });
  assert.equal((await client.job(id).get()).id, id, "a slash in an id goes by every proxy");
}

/** The largest payload, and a worker's report of the largest result, pass even if every character is escaped. */
async function carriesLargeValues({ url, fetch }: Place): Promise<void> {
  const client = createClient({ url, fetch });
  const text = '"'.repeat(1024 * 1024 - 1);
  assert.ok(await (await client.submit("echo", text)).result() === text);
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({
      worker: { id: "large", handlers: [{ name: "other" }] },
      reports: [{ kind: "completed", token: "gone.1/job", result: JSON.stringify(text) }],
    }),
  };
  // While a shard moves or the store is slow, the protocol asks for the report again.
  const verdict = await eventually(async () => {
    const [{ verdict }] = (await (await fetch(`${url}/work`, request)).json()).verdicts;
    return verdict === "retry" ? undefined : verdict;
  }, { what: "a verdict other than retry", everyMs: 250 });
  assert.equal(verdict, "stale");
}

/** Events arrive one by one, through both APIs. */
async function streams({ url, fetch }: Place): Promise<void> {
  const query = "subscription { jobEvents { jobId } }";
  const accept = "text/event-stream";
  const opened = await Promise.all([
    fetch(`${url}/events`, { headers: { accept } }),
    fetch(`${url}/graphql`, {
      method: "POST",
      headers: { accept, "content-type": "application/json" },
      body: JSON.stringify({ query }),
    }),
  ]);
  const heard = opened.map(async ({ body }) => {
    let text = "";
    for await (const part of body!.pipeThrough(new TextDecoderStream())) {
      text += part;
      if (text.includes("seen-")) return;
    }
    assert.fail(`it ended without an event: ${text}`);
  });
  let isOver = false;
  const all = Promise.all(heard).then(() => isOver = true);
  const client = createClient({ url, fetch });
  // A node learns of subscribers at other nodes a moment later.
  for (let n = 0; !isOver; n++) {
    await client.submit("echo", n, { id: `seen-${n}-${crypto.randomUUID()}` });
    await Promise.race([all, new Promise((resume) => setTimeout(resume, 100))]);
  }
  await all;
}

/** Jobs are accepted while others are still being sent, however many there are. */
async function uploads({ url, fetch }: Place): Promise<void> {
  const upload = new TransformStream<Uint8Array, Uint8Array>();
  const writer = upload.writable.getWriter();
  const queue = `bulk-${crypto.randomUUID()}`;
  const line = (n: number, payload = "") =>
    encode(`${JSON.stringify({ name: "echo", id: `${queue}-${n}`, queue, payload })}\n`);
  const answer = fetch(`${url}/jobs`, {
    method: "POST",
    headers: { "content-type": "application/x-ndjson" },
    body: upload.readable,
  });
  let sent = 0;
  await eventually(async () => {
    // While a shard moves, a node may refuse a job, and says so only at the end.
    await writer.write(line(sent++));
    return (await (await fetch(`${url}/jobs?queue=${queue}`)).json()).jobs?.[0];
  }, { what: "the first job of an upload that goes on", everyMs: 500 });
  for (let n = 1; n <= 40; n++) await writer.write(line(sent++, "x".repeat(50_000)));
  await writer.close();
  const response = await answer;
  const { accepted, rejected, errors } = await response.json();
  assert.deepEqual([response.status, accepted + rejected], [202, sent]);
  assert.ok(accepted > 40, `only ${accepted} jobs were accepted`);
  const isWrong = ({ index, status }: { index: number; status: number }) =>
    status < 503 || index >= sent - 40;
  assert.deepEqual(errors.filter(isWrong), []);
}

/** The pages of jobs show present data, live, and none of their requests fails. */
async function shown(
  jobs: readonly { readonly url: string; readonly id: string }[],
): Promise<void> {
  const program = await findBrowser();
  if (program === undefined) return;
  const browser = await startBrowser(program);
  try {
    const { page, complaints } = await openPage(browser, { theme: "light", width: 1400 });
    for (const { url, id } of jobs) {
      await page.goto(`${url}/#/jobs/${encodeURIComponent(id)}`);
      await page.getByRole("heading", { name: "Timeline" }).waitFor();
      await page.waitForSelector(".live-on");
    }
    assert.deepEqual(complaints, []);
  } finally {
    await browser.close();
  }
}

for (const program of PROXIES) {
  Deno.test(
    `two nodes behind ${program}: API, dashboard, streams and uploads, at / and below a path`,
    { ignore: !isInstalled("redis-server") },
    async (test) => {
      const port = freePort();
      const hosts = [`https://127.0.0.1:${port}${PATH}`];
      await using rig = await ClusterRig.start(["a", "b"], { config: { node: { hosts } } });
      await rig.untilAgreed();
      const nodes = rig.nodes.map(({ process }) => process.url);
      await using proxy = await startProxy(program, nodes, port);
      const jobs = ["", PATH].map((path, n) => ({
        url: `https://127.0.0.1:${port}${path}`,
        id: `order-${n}/charge`,
      }));
      for (const { url, id } of jobs) {
        const place = { url, fetch: proxy.fetch };
        const at = `at ${new URL(url).pathname}`;
        await test.step(`answers ${at}`, () => answers(place, id));
        await test.step(`streams ${at}`, () => streams(place));
        await test.step(`uploads ${at}`, () => uploads(place));
      }
      await test.step("large values", () =>
        carriesLargeValues({ ...jobs[0]!, fetch: proxy.fetch }));
      await test.step("dashboard at both", () => shown(jobs));
    },
  );
}
