/**
 * Every button that writes has one effect: in a double click, and when it is clicked again after a lost answer.
 *
 * The test finds the buttons itself, on the pages of the sidebar and of `DETAILS`, and in the dialogs that they open.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { fileURLToPath } from "node:url";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { FULL_SCOPES } from "../../services/access/permissions.ts";
import { openPage } from "../support/browser.ts";
import { Client } from "../support/client.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";
import type { Page } from "./deps.ts";

const WORKFLOW = `export default { name: "workflow", isolation: "inline", async run(ctx) {
  await ctx.step("first", () => 1);
  for (;;) await ctx.sleep("1d");
} };`;

/** The pages that the sidebar doesn't link to. */
const DETAILS = [
  ...["failed", "completed", "later", "asleep"].map((id) => `/jobs/${id}`),
  ...["/schedules/nightly", "/schedules/paused", "/schedules/nightly/edit", "/calendars/holidays"],
  ...["/flows/failing-N", "/flows/waiting-N", "/handlers/echo", "/import"],
  ...["/new/job?name=echo", "/new/job?from=completed", "/new/schedule?name=echo", "/new/flow"],
];

const SHEET = { name: "jobs.csv", mimeType: "text/csv", buffer: Buffer.from("name,n\necho,1") };

/** Posts that set a state, so that a second one changes nothing. */
const SETS_A_STATE = /\/(pause|resume|silence|close|reset|reload|drain|dismiss|restore|complete)$/;

/** Writes that the search must come to, or it has gone blind. */
const EXPECTED = [
  ...[
    "/job",
    "/flow",
    "/schedule",
    "/key",
    "/webhook",
    "/alerts/test",
    "/alerts/ID/silence",
    "/alerts/ID/close",
    "/jobs/retry",
    "/workers/pause",
  ],
  ...["/schedule/nightly/trigger", "/schedule/nightly/backfill", "/flow/failing-N/retry"],
  ...["/job/failed/retry", "/job/completed/retry", "/job/asleep/retry", "/job/asleep/run"],
  ...["/job/later/signal/new", "/job/failed/complete", "/webhook/in/replay", "/webhook/in/test"],
].map((path) => `POST ${path}`);

interface Write {
  readonly request: string;
  readonly status: number;
  readonly text: string;
  readonly isReplayed: boolean;
}

/** Flows can't be purged, so each round has its own: it stands for the N in a path. */
let round = 0;

/** Puts back what a button may have changed. What is there already is refused, or stays as it is. */
async function restore(client: Client, receiver: Receiver): Promise<void> {
  const ask = (request: string, body: unknown = {}) => {
    const [method = "", path = ""] = request.split(" ");
    const headers = { "content-type": "application/json" };
    return client.request(path, { method, headers, body: JSON.stringify(body) });
  };
  const all = async (...requests: readonly (readonly [string, unknown?])[]) => {
    for (const [request, body] of requests) await ask(request, body);
  };
  const [echo, fail] = [{ name: "echo" }, { name: "fail", retry: { attempts: 1 } }];
  const later = { ...echo, delay: "1d" };
  const worker = {
    id: "w",
    name: "w",
    host: "h",
    leaseMs: 300_000,
    handlers: [{ name: "remote" }],
  };
  const schedule = { cron: "0 2 * * *", overlap: "allow", job: echo };
  const { failures } = (await client.get<{ failures: { id: string }[] }>("/failures")).body;
  await all(
    // The failures below must open an incident.
    ...failures.map(({ id }) =>
      [`POST /failures/${encodeURIComponent(id)}/silence`, { for: 0 }] as const
    ),
    ["PUT /alerts/channels/ops", { type: "webhook", url: receiver.url }],
    ["PUT /alerts/channels/spare", { type: "webhook", url: receiver.url }],
    ["PUT /alerts/rules/failures", { on: ["job.failed"], channels: ["ops"] }],
    ["POST /queues/resume"],
    ...["echo", "fail", "workflow"].map((name) => ["POST /handlers/resume", { name }] as const),
    ["POST /tenants/resume", { name: "acme" }],
    ["POST /queue/default/reset"],
    ["PUT /queue/default", { paused: false }],
    ["PUT /queue/mail", { paused: true, concurrency: 2 }],
    ["POST /jobs/cancel", { all: true }],
    ["POST /jobs/purge", { all: true }],
    ["POST /job", { ...fail, id: "failed" }],
    ["POST /job", { ...echo, id: "completed" }],
    ["POST /job", { ...later, id: "later", concurrencyKey: "acme" }],
    ["POST /job", { name: "workflow", id: "asleep" }],
    ["POST /flow", { id: `failing-${++round}`, jobs: [{ job: fail }] }],
    ["POST /flow", { id: `waiting-${round}`, jobs: [{ job: later }] }],
    ["PUT /calendar/holidays", { dates: ["2027-12-25"] }],
    ["DELETE /key/ci"],
    ["DELETE /webhook/in"],
    ["DELETE /tenants"],
    ["POST /work", { worker, poll: { number: round, free: 1, waitMs: 0 } }],
    ["POST /workers/resume", { id: worker.id }],
    ["PUT /schedule/nightly", schedule],
    ["POST /schedule/nightly/resume"],
    ["PUT /schedule/paused", schedule],
    ["POST /schedule/paused/pause"],
    ["POST /webhook", { id: "in", url: receiver.url, states: ["failed"] }],
    ["POST /webhook/in/resume"],
    ["POST /key", { name: "ci", scopes: ["read"] }],
    ...["key", "webhook", "calendar", "schedule", "alerts/rules", "alerts/channels"]
      .map((kind) => [`DELETE /${kind}/new`] as const),
    ["DELETE /schedule/echo"],
  );
  await client.reach("failed", "failed");
  await client.reach("completed", "completed");
  await client.reach("asleep", "scheduled");
  await eventually(
    async () => (await client.get<{ alerts: unknown[] }>("/alerts?status=firing")).body.alerts[0],
    { what: "an incident fires" },
  );
}

/** In the page: the buttons of the topmost dialog, or else of the page. */
const BUTTONS =
  `[...([...document.querySelectorAll("dialog[open]")].at(-1) ?? document.querySelector("main"))
  .querySelectorAll("button.button")].filter((one) => one.checkVisibility() && !one.disabled)
  .filter((one) => !(one.matches("[type=button]") && /^(Cancel|Close)$/.test(one.textContent)))`;
/** In the page: what tells a button from the others, also after its page was drawn again. */
const NAME = `((one) => (one.ariaLabel ?? one.textContent).replace(/\\d+/g, "N"))`;

class Search {
  readonly written = new Set<string>();
  readonly faults: string[] = [];
  /** The same button of another job or schedule is not tried again. */
  readonly #tried = new Set<string>();

  constructor(
    private readonly page: Page,
    private readonly site: { url: string; receiver: Receiver; restore: () => Promise<void> },
  ) {}

  /** Tries each button that is there after the buttons of `way` were clicked on the page `path`. */
  async explore(path: string, way: readonly string[] = []): Promise<void> {
    await this.#go(path, way);
    const names = await this.page.evaluate<string[]>(`${BUTTONS}.map(${NAME})`);
    let isThere = true;
    for (const name of new Set(names)) {
      const trail = JSON.stringify([
        path.replace(/(?<=^\/(jobs|schedules)\/).*/, ""),
        ...way,
        name,
      ]);
      if (this.#tried.has(trail)) continue;
      this.#tried.add(trail);
      if (!isThere) await this.#go(path, way);
      isThere = false;
      // An earlier button may have changed what isn't restored.
      if (!await this.#has(name)) continue;
      const next = await this.#try(path, [...way, name]);
      if (next === "dialog") await this.explore(path, [...way, name]);
    }
  }

  async #try(path: string, way: readonly string[]): Promise<"dialog" | undefined> {
    const { page } = this;
    const fault = (text: string) => void this.faults.push(`${path} > ${way.join(" > ")}: ${text}`);
    const name = way.at(-1)!;
    const dialogs = () => page.locator("dialog[open]").count();
    await page.evaluate(`watch.isLossy = true;
      document.querySelectorAll("dialog").forEach((one) => one.dataset.seen = "")`);
    const place = await this.#click(name);
    const lost = await this.#writes();
    if (lost.length === 0) {
      const unchanged = page.getByText("Nothing was changed");
      const refusal = await page.locator(".field-error, .refusal p, :user-invalid").or(unchanged)
        .count();
      if (refusal > 0) fault("this test can't fill in its form");
      return await page.locator("dialog[open]:not([data-seen])").count() > 0 ? "dialog" : undefined;
    }
    for (const { request, status, text } of lost) {
      const kind = request.replace(`-${round}/`, "-N/").replace(
        /(?<=\/alerts\/).+(?=\/(silence|close)$)/,
        "ID",
      );
      if (status < 300) this.written.add(kind);
      else if (status !== 409) fault(`this test's request is refused: ${text}`);
    }
    await this.#clickAt(place, 2);
    const doubled = await this.#writes();
    if (doubled.length > 0) fault(`a double click also sends ${doubled[0]?.request}`);

    await page.evaluate("watch.isLossy = false");
    // Its dialog may have closed, or have nothing more to offer.
    if (!await this.#has(name)) {
      for (let open = await dialogs(); open > 0; open--) await page.keyboard.press("Escape");
      await this.#walk(way.slice(0, -1));
    }
    if (await this.#has(name)) {
      const place = await this.#click(name, "watch.isStale = false");
      // A command of several requests goes on with those that it hasn't sent yet.
      for (const write of (await this.#writes()).slice(0, lost.length)) {
        if (hasEffect(write)) fault(`after a lost answer, ${write.request} is done again`);
      }
      await this.#clickAt(place, 2);
      const [more] = await this.#writes();
      if (more) fault(`a double click around an answer also sends ${more.request}`);
    }
    await this.site.restore();
  }

  async #go(path: string, way: readonly string[]): Promise<void> {
    const { page, site } = this;
    const hasDraft = await page.locator(".editor").count() > 0;
    await page.goto(`${site.url}/#/nowhere`);
    // A draft, a dialog that can't be left, or a write without an answer would outlast the page.
    if (hasDraft || await page.evaluate("watch.isUsed")) await page.reload();
    await page.getByText("No such page").waitFor();
    const hash = JSON.stringify(path.replace("-N", `-${round}`));
    await page.evaluate(`watch.isLossy = watch.isStale = false; location.hash = ${hash}`);
    await page.locator("main h1").first().waitFor();
    await page.evaluate("watch.idle()");
    // Some buttons are only there for a row that is open or ticked.
    await page.evaluate(`
      document.querySelectorAll('.entry[aria-expanded="false"]').forEach((one) => one.click());
      document.querySelector("tbody .tick input")?.click();
      watch.idle()`);
    for (const field of await page.locator("main input[type=file]").all()) {
      await field.setInputFiles(SHEET);
      await page.locator("main .button.primary:enabled").waitFor();
    }
    await this.#fill();
    await this.#walk(way);
  }

  async #walk(way: readonly string[]): Promise<void> {
    for (const name of way) {
      if (!await this.#has(name)) return;
      await this.#click(name);
      await this.page.evaluate("watch.idle()");
      await this.#fill();
    }
  }

  /** Fills in enough for each form to be valid and changed. */
  async #fill(): Promise<void> {
    const values = {
      ...{ name: "new", id: "new", key: "new", url: this.site.receiver.url, tags: "new" },
      ...{ dates: "2027-12-24", for: "1h", concurrency: "3", fromStep: "first", priority: "5" },
      ...{
        from: "2026-01-01T00:00",
        to: "2026-01-03T00:00",
        stepBefore: Temporal.Now.plainDateTimeISO().toString().slice(0, 19),
      },
      ...{ namespaces: "new", queues: "new" },
    };
    await this.page.evaluate(`
      for (const field of document.querySelectorAll("form :is(input, textarea):not([type=file])")) {
        const name = field.closest("[data-path]")?.dataset.path.split(".").at(-1);
        const value = ${JSON.stringify(values)}[name];
        const isOptional = ["id", "key"].includes(name) && !field.required;
        const isKept = field.value !== "" && !["concurrency", "dates"].includes(name);
        if (value === undefined || isOptional || isKept) continue;
        field.value = value;
        field.dispatchEvent(new Event("input", { bubbles: true }));
      }
      for (const choices of document.querySelectorAll("form fieldset[data-path]:not(:has(:checked))")) {
        choices.querySelector("[type=checkbox]")?.click();
      }`);
  }

  #has(name: string): Promise<boolean> {
    return this.page.evaluate(`${BUTTONS}.map(${NAME}).includes(${JSON.stringify(name)})`);
  }

  /** Returns where it was. `script` runs in the page just before. */
  async #click(name: string, script = ""): Promise<{ x: number; y: number }> {
    const place = await this.page.evaluate<{ x: number; y: number }>(`{
      ${script};
      document.querySelector(".toasts")?.replaceChildren();
      const button = ${BUTTONS}.find((one) => ${NAME}(one) === ${JSON.stringify(name)});
      button.scrollIntoView({ block: "center", inline: "center" });
      const { x, y, width, height } = button.getBoundingClientRect();
      ({ x: x + width / 2, y: y + height / 2 })
    }`);
    await this.#clickAt(place, 1);
    return place;
  }

  async #clickAt({ x, y }: { x: number; y: number }, clickCount: number): Promise<void> {
    const { mouse } = this.page;
    await mouse.move(x, y);
    await mouse.down({ clickCount });
    await mouse.up({ clickCount });
  }

  /** Those since the last call, once the page is at rest. */
  #writes(): Promise<Write[]> {
    return this.page.evaluate(
      "watch.idle().then(() => (watch.isUsed ||= watch.writes.length > 0, watch.writes.splice(0)))",
    );
  }
}

/** Tells whether a repetition has done something anew. */
function hasEffect({ request, status, text, isReplayed }: Write): boolean {
  if (status >= 400 || isReplayed || !request.startsWith("POST ")) return false;
  return !SETS_A_STATE.test(request) && !/"(done|accepted)":0\b|"jobIds":\[\]/.test(text);
}

browserTest("every button that writes has one effect", async (test, browser) => {
  await using receiver = Receiver.start();
  const keys = [{ name: "boss", scopes: FULL_SCOPES, sha256: hashOfKey("boss") }];
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true, allowHttp: true }, security: { keys } },
  });
  await workspace.writeHandler("workflow", WORKFLOW);
  const { url } = await workspace.start();
  const client = new Client(() => url, "boss");
  const { page } = await openPage(browser, USUAL_LOOK);
  await page.addInitScript("sessionStorage.setItem('orrery.key', 'boss')");
  await page.addInitScript({
    path: fileURLToPath(new URL("dashboard/network_watch.js", import.meta.url)),
  });
  const site = { url, receiver, restore: () => restore(client, receiver) };
  await site.restore();
  await page.goto(`${url}/#/failures`);
  const group = await page.locator('main a[href^="#/failures/"]').first().getAttribute("href");
  const linked = await page.evaluate<string[]>(
    `[...document.querySelectorAll('.side nav a[href^="#/"]')].map((link) => link.hash)`,
  );
  const search = new Search(page, site);
  for (const path of new Set([...[...linked, group!].map((hash) => hash.slice(1)), ...DETAILS])) {
    await test.step(path, async () => {
      await search.explore(path);
      assert.deepEqual(search.faults.splice(0), []);
    });
  }
  assert.deepEqual(EXPECTED.filter((request) => !search.written.has(request)), []);
});
