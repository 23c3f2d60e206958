/** Every form that edits something: it sends nothing if it is unchanged, and undoes nobody's change. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { send } from "../../support/dashboard_node.ts";
import type { User } from "./user.ts";

/** A form, the thing that it edits, and what is done to that from two sides. */
interface Edit {
  readonly file: string;
  /** The request that changes the thing, and the one that creates it, if that is another. */
  readonly put: string;
  readonly create?: string;
  /** Where the API shows it, if not at that path. */
  readonly shownAt?: string;
  readonly page: string;
  /** The button that opens it, and the one that saves it. */
  readonly buttons: readonly [open: string | null, save: string];
  readonly first: object;
  /** Changes another field than `typed`. */
  readonly other: object;
  readonly typed: readonly [label: string, text: string];
  /** What the API then shows, as parts of its JSON: the first is the other's. */
  readonly both: readonly [string, string];
  /** Changes the same field as `typed`, and how the form tells its value. */
  readonly rival?: readonly [body: object, told: string];
}

const HOURLY = { limit: 7, per: "hour" };
const LIMITS = {
  first: { concurrency: 9, rate: null },
  other: { rate: HOURLY },
  typed: ["Concurrency", "5"],
  both: ['"limit":7', '"concurrency":5'],
  rival: [{ concurrency: 3 }, "3"],
} as const;
const SCHEDULE = { cron: "15 9 1 1 *", job: { name: "report", payload: { a: 1 } } };
const RULE = { on: ["job.failed"], channels: ["mail"], match: { queue: ["none"] } };
const MAIL = { type: "email", from: "a@example.com", to: ["b@example.com"] };

function edits(url: string): Record<string, Edit> {
  const hook = { url, names: ["none"] };
  return {
    "a queue's limits": {
      file: "forms/queue_limits.js",
      put: "PUT /queue/mail",
      page: "/queues",
      buttons: ["Limits of mail", "Set"],
      first: { concurrency: 9, weight: null, perKey: { concurrency: 4 } },
      other: { concurrency: 2, perKey: { concurrency: 1 } },
      typed: ["Weight", "4"],
      both: ['"concurrency":2,"rate":null,"weight":4,"perKey":{"concurrency":1,', '"weight":4'],
      rival: [{ weight: 3 }, "3"],
    },
    "a tenant's limits in a queue": {
      ...LIMITS,
      file: "forms/queue_limits.js",
      put: "PUT /queue/sms",
      page: "/queues",
      buttons: ["Limits of acme in sms", "Set"],
      first: { keys: { acme: LIMITS.first } },
      other: { keys: { acme: LIMITS.other } },
      rival: [{ keys: { acme: LIMITS.rival[0] } }, "3"],
    },
    "a tenant's limits": {
      ...LIMITS,
      file: "forms/tenant_limits.js",
      put: "PUT /tenant/acme",
      page: "/tenants",
      buttons: ["Limits of acme", "Set"],
    },
    "the default limits": {
      ...LIMITS,
      file: "forms/tenant_limits.js",
      put: "PUT /tenants",
      page: "/tenants",
      buttons: ["Limits of the default", "Set"],
      typed: ["Concurrency", "6"],
      both: ['"concurrency":6,"rate":{"limit":7', '"concurrency":6'],
    },
    "a calendar": {
      file: "pages/calendars.js",
      put: "PUT /calendar/shut",
      page: "/calendars/shut",
      buttons: ["Edit…", "Save"],
      first: { dates: ["2099-01-01", "2099-01-02", "2099-01-03"] },
      other: { dates: ["2099-01-02", "2099-01-03", "2099-01-04"] },
      typed: ["Dates", "2099-01-01, 2099-01-02, 2099-01-05"],
      both: ['["2099-01-02","2099-01-04",', '"2099-01-04","2099-01-05"]'],
    },
    "a schedule": {
      file: "editors/schedule_editor.js",
      put: "PUT /schedule/yearly",
      page: "/schedules/yearly/edit",
      buttons: [null, "Save"],
      first: SCHEDULE,
      other: { ...SCHEDULE, job: { ...SCHEDULE.job, tags: ["theirs"] } },
      typed: ["Payload", '{"a": 2}'],
      both: ['"tags":["theirs"]', '"payload":{"a":2}'],
      rival: [{ ...SCHEDULE, job: { name: "report", payload: { a: 1, b: 1 } } }, '"b": 1'],
    },
    "a job": {
      file: "parts/job_commands.js",
      create: "POST /job",
      put: "PATCH /job/later",
      page: "/jobs/later",
      buttons: ["Change…", "Change"],
      first: { retry: { attempts: 2, base: "1s" } },
      other: { retry: { base: "7s" } },
      typed: ["Attempts", "5"],
      both: ['"base":7000', '"attempts":5'],
      rival: [{ retry: { attempts: 3 } }, "3"],
    },
    "a webhook": {
      file: "pages/webhooks.js",
      create: "POST /webhook",
      put: "PUT /webhook/crm",
      page: "/webhooks",
      buttons: ["Edit crm", "Save"],
      first: hook,
      other: { ...hook, description: "theirs" },
      typed: ["Queues", "mine"],
      both: ['"description":"theirs"', '"queues":["mine"]'],
      rival: [{ ...hook, queues: ["one", "two"] }, "one, two"],
    },
    "a channel": {
      file: "forms/alert_forms.js",
      put: "PUT /alerts/channels/mail",
      shownAt: "/alerts/channels",
      page: "/alerts",
      buttons: ["Edit the channel mail", "Save"],
      first: { ...MAIL, url: url.replace("http:", "smtp:") },
      other: { ...MAIL, to: ["theirs@example.com"] },
      typed: ["From", "mine@example.com"],
      both: ['"to":["theirs@example.com"]', '"from":"mine@example.com"'],
      rival: [{ ...MAIL, from: "rival@example.com" }, "rival@example.com"],
    },
    "a rule": {
      file: "forms/alert_forms.js",
      put: "PUT /alerts/rules/failed",
      shownAt: "/alerts/rules",
      page: "/alerts",
      buttons: ["Edit the rule failed", "Save"],
      first: RULE,
      other: { ...RULE, match: { queue: ["theirs"] } },
      typed: ["Handlers", "mine"],
      both: ['"queue":["theirs"]', '"name":["mine"]'],
      rival: [{ ...RULE, match: { name: ["rival"] } }, "rival"],
    },
    "a key": {
      file: "pages/keys.js",
      create: "POST /key",
      put: "PUT /key/ci",
      shownAt: "/keys",
      page: "/keys",
      buttons: ["Change ci", "Change"],
      first: { scopes: ["write"], namespaces: null, handlers: null },
      other: { namespaces: ["theirs"] },
      typed: ["Allowed handlers (empty: any)", "mine"],
      both: ['"namespaces":["theirs"]', '"handlers":["mine"]'],
      rival: [{ handlers: ["rival"] }, "rival"],
    },
  };
}

/** What a request that creates has beside `first`. */
const CREATED: Readonly<Record<string, object>> = {
  "POST /job": { id: "later", name: "echo", delay: "7d" },
  "POST /webhook": { id: "crm" },
  "POST /key": { name: "ci" },
};

/** The forms that only create something or give a command, by their files. */
const OTHER_FORMS: Readonly<Record<string, readonly string[]>> = {
  "editors/flow_editor.js": ["New flow"],
  "editors/job_editor.js": ["New job"],
  "editors/schedule_editor.js": ["New schedule"],
  "forms/alert_forms.js": ["Silence"],
  "forms/backfill.js": ["Backfill"],
  "forms/complete.js": ["Complete"],
  "forms/rerun_many.js": ["Rerun"],
  "forms/run_again.js": ["Run again"],
  "pages/alerts.js": ["Close"],
  "pages/keys.js": ["New key"],
  "pages/queues.js": ["Pause"],
  "pages/schedules.js": ["Pause"],
  "pages/webhooks.js": ["New webhook", "Replay"],
  "parts/job_waits.js": ["Send a signal"],
  "parts/pauses.js": ["Pause all", "Pause a handler or a tenant"],
};

/** Fails if the dashboard's source has a form that is in neither list. */
export function knowsEveryForm(): void {
  const folder = new URL("../../../dashboard/", import.meta.url);
  const found = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".js")).flatMap((file) => {
      const text = Deno.readTextFileSync(new URL(file, folder));
      return Array.from(text.matchAll(/(?<!function )\b(formDialog|editorPage)\(/g), () => file);
    });
  const known = [
    ...Object.values(edits("")).map(({ file }) => file),
    ...Object.entries(OTHER_FORMS).flatMap(([file, forms]) => forms.map(() => file)),
  ];
  assert.deepEqual(found.sort(), known.sort(), "list each form in edits() or in OTHER_FORMS");
}

async function keepsChanges(user: User, edit: Edit): Promise<void> {
  const { page, client } = user;
  const { put, create = put, first, buttons: [opens, saves], typed: [label, text] } = edit;
  const stored = async () =>
    JSON.stringify(await user.stored(edit.shownAt ?? put.replace(/^\w+ /, "")));
  const open = async () => {
    await user.visit(edit.page);
    if (opens !== null) await user.press(opens);
    await user.field(label).waitFor();
  };
  const save = async () => {
    await user.press(saves);
    await user.field(label).waitFor({ state: "detached" });
  };
  await send(client, create, { ...first, ...CREATED[create] });

  await open();
  await send(client, put, edit.other);
  const writes: string[] = [];
  const note = (request: { method(): string; url(): string }) =>
    /PUT|PATCH/.test(request.method()) && writes.push(request.url());
  page.on("request", note);
  await save().finally(() => page.off("request", note));
  assert.deepEqual(writes, [], "saved unchanged");

  await send(client, put, first);
  await open();
  await send(client, put, edit.other);
  await user.fill({ [label]: text });
  await save();
  for (const part of edit.both) assert.ok((await stored()).includes(part), await stored());
  await user.sees("Changes that were made meanwhile are kept");

  if (edit.rival === undefined) return;
  await send(client, put, first);
  await open();
  await send(client, put, edit.rival[0]);
  await user.fill({ [label]: text });
  await user.press(saves);
  const refusal = await page.locator(".field-error").textContent() ?? "";
  assert.match(refusal, /while you were editing/);
  assert.ok(refusal.includes(edit.rival[1]), refusal);
  assert.ok(!(await stored()).includes(edit.both[1]), await stored());
  await save();
  assert.ok((await stored()).includes(edit.both[1]), await stored());
}

/** A task for each form. `url` is the address of a receiver. */
export function editTasks(url: string): Record<string, (user: User) => Promise<void>> {
  return Object.fromEntries(
    Object.entries(edits(url)).map(([name, edit]) => [
      `the form of ${name} sends only its changes, and undoes none`,
      (user: User) => keepsChanges(user, edit),
    ]),
  );
}
