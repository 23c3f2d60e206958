/**
 * Webhooks: who hears of jobs, how far each receiver is, and their settings.
 * @module
 */
import { call, get, part, post } from "../api.js";
import {
  checkField,
  choicesField,
  fieldRow,
  folded,
  listField,
  momentField,
  numberField,
  textField,
} from "../forms/fields.js";
import { askFirst, formDialog, ifSecretLost } from "../forms/form.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  badge,
  button,
  card,
  copyable,
  el,
  empty,
  facts,
  loading,
  refresh,
  show,
  showFailure,
  toast,
} from "../parts/dom.js";
import { count, moment } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
/** @type {api.JobStateName[]} */
const STATES = ["completed", "failed", "cancelled", "retrying", "running", "pending", "scheduled"];
/** @type {(keyof api.Webhook & keyof api.WebhookSettings)[]} */
const SETTINGS = ["url", "description", "states", "queues", "names", "tags", "progress", "batch"];
const SECRET_LOST =
  "If the webhook exists, its generated secret can't be shown again: set one of " +
  "your own under Edit…, or delete it and create it again.";

/** @param {import("../app.js").Page} page */
export function webhooksPage(page) {
  const list = el("div", { class: "stack" }, loading());
  const load = async () => {
    try {
      const { webhooks } = await get("/webhooks", {}, page.signal);
      refresh(
        list,
        webhooks.length === 0
          ? empty(
            "No webhooks yet",
            "A webhook sends your service a signed request when a job changes.",
          )
          : webhooks.map((one) => webhookCard(one, load)),
      );
    } catch (error) {
      showFailure(list, error, load);
    }
  };
  const add = button("New webhook…", () => create().then(load), {
    kind: "primary",
    needs: "admin cluster",
  });
  show(page.view, page.head("Webhooks", add), list);
  page.every(EVERY_MS, load);
}

/**
 * @param {api.Webhook} webhook
 * @param {() => unknown} load
 */
function webhookCard(webhook, load) {
  const { id, url, description, status, why, lastError } = webhook;
  return card(
    id,
    { aside: el("div", { class: "row" }, commands(webhook, load)) },
    el(
      "div",
      { class: "stack" },
      el(
        "p",
        { class: "wrap" },
        el("code", {}, url),
        description && [" · ", el("bdi", {}, description)],
      ),
      status !== "active" && lastError &&
        el("p", { class: "note bad" }, lastError.message, ", ", moment(lastError.at)),
      facts([
        ["Status", [
          badge(status, status === "failing" ? "bad" : status),
          why && el("small", {}, why),
        ]],
        ["States", webhook.states.join(", ") || "all"],
        ["Queues", webhook.queues.join(", ")],
        ["Handlers", webhook.names.join(", ")],
        ["Tags", webhook.tags.join(", ")],
        ["Events", count(webhook.sequence)],
        ["Waiting", count(webhook.waiting)],
        ["Dropped", webhook.lost > 0 ? count(webhook.lost) : null],
        ["Last delivery", moment(webhook.deliveredAt)],
        ["Next try", webhook.nextTryAt && moment(webhook.nextTryAt)],
        ["Secret", webhook.secret],
      ]),
    ),
  );
}

/**
 * @param {api.Webhook} webhook
 * @param {() => unknown} load
 */
function commands(webhook, load) {
  const { id, status } = webhook;
  const path = /** @type {const} */ (`/webhook/${part(id)}`);
  /** @param {string} label @param {() => unknown} work @param {string} [kind] */
  const command = (label, work, kind = "") =>
    button(label, work, { kind, "aria-label": `${label.replace("…", "")} ${id}` });
  /** @type {(said: string) => (answer: api.Webhook | null) => unknown} */
  const done = (said) => (answer) => {
    if (!answer) return;
    toast(said);
    for (const warning of answer.warnings ?? []) toast(warning, "bad");
    return load();
  };
  const test = async () => {
    const { delivered, error } = await post(`${path}/test`);
    if (!delivered) throw new Error(`Not delivered: ${error}`);
  };
  /** @param {api.Webhook} webhook */
  const settingsOf = (webhook) => Object.fromEntries(SETTINGS.map((name) => [name, webhook[name]]));
  const edit = () =>
    formDialog(`Edit ${id}`, {
      fields: settingFields("Leave empty to keep the current one."),
      value: settingsOf(webhook),
      current: () => get(path).then(settingsOf),
      confirm: "Save",
      submit: (body) => call("PUT", path, { body }),
    }).then(done("Saved"));
  const replay = () =>
    formDialog(`Replay ${id}`, {
      text: "Delivery continues with the first retained event since that time. Earlier " +
        "undelivered events are skipped.",
      fields: momentField("From", "from", { required: true }),
      confirm: "Replay",
      async submit(body) {
        const { warnings = [] } = await post(`${path}/replay`, { ...body, dryRun: true });
        for (const text of warnings) {
          const question = {
            text: `${text[0].toUpperCase()}${text.slice(1)}.`,
            confirm: "Skip and replay",
          };
          await askFirst("Skip waiting events?", question);
        }
        return await post(`${path}/replay`, body);
      },
    }).then(done("Replaying"));
  const remove = async () => {
    const text = "Its undelivered events are dropped. This can't be undone.";
    const agreed = await ask(`Delete ${id}?`, {
      text,
      confirm: "Delete the webhook",
      kind: "danger",
    });
    if (agreed !== null) await act(() => call("DELETE", path), "Deleted", load);
  };
  return [
    // Resuming ends the backoff.
    status === "failing" &&
    command("Try now", () => act(() => post(`${path}/resume`), "Trying now", load), "primary"),
    command("Test", () => act(test, "The test event was delivered", load)),
    command("Edit…", edit),
    status === "paused"
      ? command("Resume", () => act(() => post(`${path}/resume`), "Delivery resumed", load))
      : command(
        "Pause",
        () => act(() => post(`${path}/pause`), "Paused: events are kept until you resume", load),
      ),
    command("Replay…", replay),
    command("Delete…", remove, "danger"),
  ];
}

/** @param {string} secretHint */
function settingFields(secretHint) {
  const patterns = { placeholder: "All", hint: "Such as mail, billing*" };
  return [
    textField("URL", "url", { required: true, placeholder: "https://" }),
    choicesField("When a job becomes", "states", {
      choices: STATES,
      hint: "If none is selected: all states.",
    }),
    fieldRow(
      listField("Queues", "queues", patterns),
      listField("Handlers", "names", patterns),
      listField("Tags", "tags", patterns),
    ),
    folded(
      "More options",
      textField("Description", "description", { dir: "auto" }),
      fieldRow(
        textField("Signing secret", "secret", {
          type: "password",
          autocomplete: "new-password",
          hint: secretHint,
        }),
        numberField("Events per request", "batch", {
          min: 1,
          hint: "Above 1, events are sent as an array.",
        }),
      ),
      checkField("Progress", "progress", { hint: "Also send progress events." }),
    ),
  ];
}

async function create() {
  const made = await formDialog("New webhook", {
    fields: [
      textField("Name", "id", { required: true }),
      settingFields("Generated if left empty."),
    ],
    value: { states: ["completed", "failed"] },
    confirm: "Create the webhook",
    submit: (body) =>
      body.secret
        ? post("/webhook", body)
        : post("/webhook", body).catch(ifSecretLost(SECRET_LOST)),
  });
  for (const warning of made?.warnings ?? []) toast(warning, "bad");
  if (!made?.signingSecret) return;
  await ask(`The signing secret of ${made.id}`, {
    text: "Your receiver uses it to verify requests. Copy it now: it can't be shown again.",
    fields: [el("p", { class: "secret" }, copyable(made.signingSecret, "the secret"))],
    confirm: "I have copied it",
    cancel: null,
  });
}
