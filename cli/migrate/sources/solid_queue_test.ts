import assert from "node:assert/strict";
import { solidQueueEntries } from "./solid_queue.ts";

const OPTIONS = { idPrefix: "", timezone: "UTC" };

/** Of each task: its id, rule and job, or what is said in their place. */
async function read(text: string, options = {}) {
  return (await solidQueueEntries(text, { ...OPTIONS, ...options })).map((entry) => {
    if (entry.kind !== "schedule") {
      return "why" in entry ? entry.why : "text" in entry && entry.text;
    }
    const { tags: _, ...job } = entry.job;
    return { id: entry.id, rule: `${entry.timing["cron"]} ${entry.timing["timezone"]}`, ...job };
  });
}

Deno.test("solidQueueEntries() reads the tasks of production, with what it inherits", async () => {
  const text = `# <%= only a comment %>
default: &default
  bill:
    class: Billing::RunJob
    args: [42, { status: open }]
    queue: low
    schedule: every day at 9am America/New_York
development:
  <<: *default
  seed: { class: SeedJob, schedule: every second }
production:
  <<: *default
  sweep:
    command: "Session.sweep"
    schedule: every hour at minute 12`;
  assert.deepEqual(await read(text), [
    {
      id: "bill",
      rule: "0 9 * * * America/New_York",
      name: "Billing::RunJob",
      payload: [42, { status: "open" }],
      queue: "low",
    },
    { id: "sweep", rule: "12 * * * * UTC", name: "sweep", payload: { command: "Session.sweep" } },
  ]);
});

Deno.test("solidQueueEntries() reads a file without environments, and no other environment", async () => {
  const task = "{class: A, schedule: '@daily'}";
  const imported = { id: "a", rule: "@daily UTC", name: "A", payload: null };
  assert.deepEqual(await read(`a: ${task}\nproduction:\ntest: {b: ${task}}`), [imported]);
  assert.deepEqual(await read(`b: ${task}\nproduction: {a: ${task}}`), [
    imported,
    "is outside production, so Solid Queue doesn't run it there, and it is not imported",
  ]);
  await assert.rejects(read(`staging: {a: ${task}}`), /no task for production, only for staging/);
  await assert.rejects(read("# production:"), /has no task/);
  await assert.rejects(read("a: {class: A, cron: '@daily'}"), /has no task/);
});

Deno.test("solidQueueEntries() reverses priorities, of which the smallest runs first", async () => {
  const tasks = [", priority: 10", "", ", priority: '-1'", ", priority: high"]
    .map((more, at) => `t${at}: {class: A, schedule: '@daily'${more}}`);
  const shown = (await read(tasks.join("\n")))
    .map((one) => typeof one === "object" && "priority" in one ? one.priority : one);
  assert.deepEqual(shown, [0, 1, 2, "its priority is not a whole number"]);
});

Deno.test("solidQueueEntries() names what it leaves out", async () => {
  for (
    const [task, why] of [
      ["class: A, schedule: <%= ENV.fetch('A') { 'b' } %>", /erb FILE/],
      ["class: A", /has no schedule/],
      ["schedule: every day", /neither a class nor a command/],
      ["class: A, schedule: 5m", /not a recurring rule/],
      ["class: A, schedule: every other day", /not understood/],
      ["command: 'SolidQueue::Job.clear_finished_in_batches', schedule: every hour", /retention/],
    ] as const
  ) {
    const [, entry] = await read(`a: {class: A, schedule: '@daily'}\nb: {${task}}`);
    assert.match(String(entry), why);
  }
  const zoneless = await read("a: {class: A, schedule: every day}", { timezone: undefined });
  assert.match(String(zoneless[0]), /--timezone/);
  await assert.rejects(read("<% if saas %>\na: {class: A}\n<% end %>"), /erb FILE/);
});

Deno.test("solidQueueEntries() reads rules in words as Fugit 1.11 does", async () => {
  const rules = {
    "every day at 12am": "0 0 * * *",
    "every day at 12:30 PM": "30 12 * * *",
    "at 5am every day": "0 5 * * *",
    "every 8 hours at minute 16": "16 */8 * * *",
    "every 24 hours": "0 0 * * *",
    "every 60 minutes": "0 * * * *",
    "every 60 seconds": "0 * * * * *",
  };
  for (const [words, cron] of Object.entries(rules)) {
    const [entry] = await read(`a: {class: A, schedule: "${words}"}`);
    assert.deepEqual(entry, { id: "a", rule: `${cron} UTC`, name: "A", payload: null }, words);
  }
});
