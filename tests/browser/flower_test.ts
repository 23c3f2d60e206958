/** Real Flower shows the same with Orrery as Celery's only broker as with Redis. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { PYTHON, pythonWith } from "../sdk/conformance/languages.ts";
import { openPage, picture } from "../support/browser.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
import type { Page } from "./deps.ts";

const FOLDER = `${PYTHON}/tests/with_celery`;
const TASK_FIELDS = ["name", "state", "args", "result", "exception", "retries"];

const until = (holds: () => Promise<unknown>) =>
  eventually(async () => await holds() || undefined, { what: String(holds) });

/** Resolves when 999 tasks have ended, the worker w2 has replaced w1, and task-999 runs. */
async function startScene(brokerUrl: string, env: Record<string, string>) {
  const python = await pythonWith("python3", [`${FOLDER}/newest.txt`, `${FOLDER}/flower.txt`]);
  const scene = new Deno.Command(python, {
    args: ["flower_scene.py", brokerUrl],
    cwd: FOLDER,
    env: { ...env, PYTHONPATH: `${PYTHON}/src` },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const url = new TextDecoder().decode((await scene.stdout.getReader().read()).value).trim();
  assert.ok(url, "the scene has failed");
  return {
    url,
    async [Symbol.asyncDispose]() {
      await scene.stdin.close();
      await scene.status;
    },
  };
}

/** Uses Flower's pages as an operator does. */
async function operate(page: Page, url: string, broker: string): Promise<void> {
  const sees = (text: string) => page.getByText(text).filter({ visible: true }).first().waitFor();
  const shows = async (path: string, selector: string, pattern: RegExp) => {
    await page.goto(url + path);
    return pattern.test((await page.locator(selector).allInnerTexts()).join());
  };

  await until(() => shows("/worker/w2@test", "#tab-pool", /Processes\s+\d+, \d+\s/));
  await page.locator("#worker-pool-grow").click();
  await until(() => shows("/worker/w2@test", "#tab-pool", /Processes\s+\d+, \d+, \d+\s/));
  await page.getByRole("tab", { name: "Tasks" }).click();
  await picture(page, `flower-${broker}-worker`);

  await page.goto(`${url}/task/task-999`);
  await page.getByRole("button", { name: "Terminate" }).click();
  await until(() => shows("/task/task-999", ".badge", /REVOKED/));

  await page.goto(`${url}/task/task-001`);
  await sees('raise ValueError("declined")');
  await picture(page, `flower-${broker}-task`);

  await page.goto(`${url}/tasks`);
  await sees("of 1,000");
  await picture(page, `flower-${broker}-tasks`);

  await page.goto(`${url}/workers`);
  for (const [name, status] of [["w0", "Online"], ["w1", "Offline"], ["w2", "Online"]]) {
    await page.getByRole("row").filter({ hasText: `${name}@test` }).getByText(status!).waitFor();
  }
  await picture(page, `flower-${broker}-workers`);
}

async function tasksOf(url: string): Promise<Record<string, Record<string, unknown>>> {
  const tasks: Record<string, Record<string, unknown>> = await (await fetch(`${url}/api/tasks`))
    .json();
  return Object.fromEntries(
    Object.entries(tasks).map((
      [id, task],
    ) => [id, Object.fromEntries(TASK_FIELDS.map((field) => [field, task[field]]))]),
  );
}

/** From Flower's metrics. */
async function eventCounts(url: string): Promise<Record<string, number>> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const counts: Record<string, number> = {};
  for (const [, type, count] of text.matchAll(/^flower_events_total.*type="task-(\w+).* (.+)$/gm)) {
    counts[type!] = (counts[type!] ?? 0) + Number(count);
  }
  // It depends on how many tasks the replaced worker had reserved.
  delete counts.received;
  return counts;
}

/** Of the 1,000 tasks, 38 are retried once, 38 fail, 15 have expired, and one is terminated. */
const EVENT_COUNTS = {
  sent: 1_038,
  started: 1_023,
  succeeded: 946,
  failed: 38,
  retried: 38,
  revoked: 16,
};

if (isInstalled("python3") && isInstalled("redis-server")) {
  browserTest(
    "Flower shows the same tasks as on Redis, and controls workers",
    async (_, browser) => {
      await using redis = await RedisProcess.start();
      await using workspace = await Workspace.create();
      const node = await workspace.start();
      const env = { ORRERY_URL: node.url, REDIS_URL: redis.url };
      const shown = [];
      for (const [broker, brokerUrl] of [["redis", redis.url], ["orrery", node.url]] as const) {
        await using flower = await startScene(brokerUrl, env);
        const { page } = await openPage(browser, USUAL_LOOK);
        await operate(page, flower.url, broker);
        const status = (await page.goto(`${flower.url}/broker`))?.status();
        assert.equal(status, broker === "redis" ? 200 : 404);
        await picture(page, `flower-${broker}-broker`);
        await until(async () => (await eventCounts(flower.url)).sent! >= EVENT_COUNTS.sent);
        assert.deepEqual(await eventCounts(flower.url), EVENT_COUNTS);
        shown.push(await tasksOf(flower.url));
        await page.close();
      }
      assert.equal(Object.keys(shown[0]!).length, 1_000);
      assert.deepEqual(shown[1], shown[0]);
    },
  );
}
