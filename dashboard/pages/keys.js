/**
 * Keys: who may do what through the API, made, changed and revoked.
 *
 * A new key is shown once, in its dialog: it is nowhere kept but in what the user does with it.
 * @module
 */
import { call, get, part, post, signIn } from "../api.js";
import { clockOffsetMs } from "../clock_offset.js";
import { stillThere } from "../forms/edits.js";
import { listField, textField } from "../forms/fields.js";
import { askFirst, bind, formDialog, ifSecretLost } from "../forms/form.js";
import { ask, forDialog } from "../parts/dialogs.js";
import {
  act,
  badge,
  button,
  copyable,
  el,
  empty,
  findAll,
  loading,
  mustFind,
  refresh,
  show,
  showFailure,
  table,
  toast,
} from "../parts/dom.js";
import { count, moment, span } from "../parts/format.js";
import { canCreateKeys, keyLosses } from "../parts/key_losses.js";
import { settings } from "../settings.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {Pick<api.Key, "scopes" | "namespaces" | "handlers" | "expires">} Grant */

const EVERY_MS = 5_000;
/** @type {[name: api.Key["scopes"][number], what: string][]} */
const SCOPES = [
  ["read", "jobs, schedules, flows, queues"],
  ["observe", "the same without payloads, results, errors' messages and logs"],
  ["write", "submit, cancel, retry; schedules, flows"],
  ["admin", "queue limits, nodes, webhooks, keys"],
  ["metrics", "only GET /metrics"],
  ["alerts", "only alerts"],
  ["work", "run jobs as a worker"],
];
const SECRET_LOST = "If the key exists, revoke it: its secret can't be shown again.";
const FIRST_SECRET_LOST = "If the node then asks for a key, stop it, and add one with " +
  "orrery prepare-store --add-key NAME.";
const FULL_SCOPES = SCOPES.map(([name]) => name).filter((name) => name !== "observe");
const COLUMNS = [
  { label: "Key", kind: "lead" },
  { label: "Source", kind: "bare" },
  { label: "Scopes", kind: "wrap" },
  { label: "Namespaces", kind: "wrap" },
  { label: "Limits", kind: "wrap" },
  { label: "Expires" },
  { label: "Last used" },
  { label: "Change", kind: "full bare" },
];

/** @param {import("../app.js").Page} page */
export function keysPage(page) {
  const list = el("div", {}, loading());
  const since = el("p", { class: "muted" });
  const load = async () => {
    try {
      const { keys, usesSince } = await get("/keys", {}, page.signal);
      refresh(
        since,
        keys.length === 0 ? "" : [
          "Usage tracked since ",
          moment(usesSince),
          ". Uses on a node that has stopped are forgotten.",
        ],
      );
      const nobody = await isOpen()
        ? empty(
          "Authentication is off",
          "Anyone who can reach this node has full access. Once you create the first key, " +
            "every request needs one.",
        )
        : empty("No keys yet", "People use single sign-on; programs need API keys.");
      const rows = keys.map((key) => row(key, load));
      refresh(list, keys.length === 0 ? nobody : table("API keys", COLUMNS, rows));
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
    }
  };
  const add = button("New key…", () => create(load), {
    kind: "primary",
    needs: "admin cluster",
  });
  show(page.view, page.head("API keys", add), el("div", { class: "stack" }, list, since));
  page.every(EVERY_MS, load);
}

/**
 * @param {api.Key} key
 * @param {() => unknown} load
 */
function row(key, load) {
  const { name, source, scopes, namespaces, expires, lastUsedAt } = key;
  /** @param {readonly string[]} texts */
  const tags = (texts) => texts.map((text) => el("span", { class: "tag" }, text));
  const changes = [
    button("Change…", () => change(key, load), { "aria-label": `Change ${name}` }),
    button("Revoke…", () => revoke(key, load), {
      kind: "danger",
      "aria-label": `Revoke ${name}`,
    }),
  ];
  return {
    key: name,
    cells: [
      name,
      badge(source === "file" ? "file" : "API", source === "file" ? "" : "active"),
      tags(scopes),
      namespaces === null ? el("span", { class: "muted" }, "all") : tags(namespaces),
      limits(key),
      expires === null ? el("span", { class: "muted" }, "never") : moment(expires),
      moment(lastUsedAt),
      source === "file"
        ? el("span", { class: "muted" }, "in the nodes' configuration")
        : el("div", { class: "row" }, changes),
    ],
  };
}

/** @param {api.Key} key */
function limits({ rate, handlers, queue, waitingMax }) {
  const told = [
    rate === null ? null : `${count(rate.requests)} requests per ${span(rate.per)}`,
    handlers === null ? null : `runs ${handlers.join(", ")}`,
    queue === null ? null : `queue ${queue}`,
    waitingMax === null ? null : `${count(waitingMax)} jobs waiting`,
  ].filter((one) => one !== null);
  return told.length === 0 ? el("span", { class: "muted" }, "none") : told.join("; ");
}

/** The form's part that says what a key may do. */
function grantFields() {
  /** @param {string} text */
  const parse = (text) => text.split(/[\s,]+/).filter((name) => name !== "");
  return [
    scopesField(),
    listField("Namespaces (empty: all queues)", "namespaces", { parse }),
    listField("Allowed handlers (empty: any)", "handlers", { parse }),
    textField("Expires (empty: never)", "expires", { placeholder: "90d, or 2027-12-31T00:00:00Z" }),
  ];
}

function scopesField() {
  /** @param {typeof SCOPES[number]} scope */
  const box = ([name, what]) =>
    el(
      "label",
      { class: "choice" },
      el("input", { type: "checkbox", name }),
      el("span", {}, el("b", {}, name), ` ${what}`),
    );
  const parts = [el("legend", {}, "Scopes"), SCOPES.map(box)];
  const node = el("fieldset", { class: "field", onchange: untickOthers }, parts);
  const boxes = findAll("input", node);
  return bind(node, "scopes", {
    read() {
      const scopes = boxes.filter(({ checked }) => checked).map(({ name }) => name);
      if (scopes.length === 0) throw new Error("choose at least one");
      return scopes;
    },
    write: (scopes) => boxes.forEach((one) => one.checked = scopes.includes(one.name)),
    format: (scopes) => scopes.join(", "),
  });
}

/**
 * A key that observes can have no other scope but `metrics`, so ticking one kind unticks the other.
 * @param {import("../parts/dom.js").FieldEvent} event
 */
function untickOthers({ target: { name, checked, form } }) {
  if (!checked || name === "metrics" || form === null) return;
  for (const box of findAll("input", mustFind("fieldset", form))) {
    const isOtherKind = (box.name === "observe") !== (name === "observe");
    if (isOtherKind && box.name !== "metrics") box.checked = false;
  }
}

/** Whether nobody is asked who he is: neither for a key, nor to sign in. */
async function isOpen() {
  return (await settings())?.key.name === "anyone";
}

/**
 * @param {api.Key} key
 * @returns {Grant}
 */
function grantOf({ scopes, namespaces, handlers, expires }) {
  return { scopes, namespaces, handlers, expires };
}

function serverMs() {
  return Date.now() - clockOffsetMs();
}

/** @param {string} name */
function keyPath(name) {
  // URLs drop "." and "..".
  return /** @type {const} */ (`/key/${part(name.replace(/^\.\.?$/, "~$&"))}`);
}

/**
 * What it means if the key `name` gets `changes`; null: if it is revoked.
 * @param {string} name
 * @param {Partial<Grant> | null} changes
 */
async function foresee(name, changes) {
  const [{ keys: before }, caller] = await Promise.all([get("/keys"), settings()]);
  const nowMs = serverMs();
  const after = before.flatMap((key) =>
    key.name !== name ? key : changes ? { ...key, ...changes } : []
  );
  return {
    losses: keyLosses({ before, after, nowMs }),
    isOwn: caller?.key.name === name,
    /** The names of those that can create keys afterwards. */
    admins: after.filter((key) => canCreateKeys(key, nowMs)).map((key) => key.name),
  };
}

/** @param {() => unknown} load */
async function create(load) {
  const isFirst = await isOpen();
  /** @type {Grant["scopes"]} */
  const scopes = isFirst ? FULL_SCOPES : ["read", "write"];
  const made = await formDialog(isFirst ? "The first key" : "New key", {
    text: isFirst
      ? "After this, every request needs a key. You will use this key to create all others, and it can only give them scopes that it has."
      : "",
    fields: [
      textField("Name", "name", { required: true, maxlength: 100, placeholder: "ci" }),
      grantFields(),
    ],
    value: { scopes },
    confirm: "Create the key",
    async submit(body) {
      const nowMs = serverMs();
      // The node refuses a first key that can create none.
      const losses = isFirst && canCreateKeys(body, nowMs)
        ? keyLosses({ before: [{ scopes }], after: [body], nowMs })
        : [];
      if (losses.length > 0) {
        await askFirst("Limit the first key?", {
          text: losses.join(" "),
          confirm: "Create it anyway",
        });
      }
      return await post("/key", body).catch(
        ifSecretLost(isFirst ? FIRST_SECRET_LOST : SECRET_LOST),
      );
    },
  });
  if (made === null) return;
  const { name, key } = made;
  if (isFirst) signIn(key);
  await ask(`The key ${name}`, {
    text: "Copy it now: it is not stored and can't be shown again." +
      (isFirst ? " This tab uses it from now on." : ""),
    fields: [el("p", { class: "secret" }, copyable(key, "the key"))],
    confirm: "I have copied it",
    cancel: null,
  });
  if (isFirst) return location.reload();
  await load();
}

/**
 * @param {api.Key} key
 * @param {() => unknown} load
 */
async function change(key, load) {
  const { name } = key;
  const changed = await formDialog(`Change ${name}`, {
    text: "The change applies on every node within a second.",
    fields: grantFields(),
    value: grantOf(key),
    current: async () => grantOf(stillThere(name, (await get("/keys")).keys)),
    confirm: "Change",
    async submit(_, body) {
      const { losses, isOwn, admins } = await foresee(name, body);
      if (isOwn && !admins.includes(name)) {
        losses.unshift("You are signed in with it, and could no longer change keys with it.");
      }
      const isRefused = isOwn && admins.length === 0;
      if (losses.length > 0 && !isRefused) {
        await askFirst(`Limit ${name}?`, { text: losses.join(" "), confirm: "Change it anyway" });
      }
      return await call("PUT", keyPath(name), { body });
    },
  });
  if (changed === null) return;
  toast(`Saved ${name}`);
  await load();
}

/**
 * @param {api.Key} key
 * @param {() => unknown} load
 */
async function revoke({ name }, load) {
  const foreseen = await forDialog(foresee(name, null));
  if (foreseen === undefined) return;
  const warnings = [
    "Within a second every node rejects the key and closes its streams. This can't be undone.",
    foreseen.isOwn ? "You are signed in with it." : "",
    ...foreseen.losses,
  ];
  const agreed = await ask(`Revoke ${name}?`, {
    text: warnings.filter((text) => text !== "").join(" "),
    confirm: "Revoke the key",
    kind: "danger",
  });
  if (agreed === null) return;
  await act(() => call("DELETE", keyPath(name)), `${name} is revoked`, load);
}
