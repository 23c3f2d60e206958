/**
 * The page of one chat. The chat's id is in the address, so a reload shows it again.
 * @module
 */

/** @typedef {{key: string, recipient: string, body: string, outcome: string | null}} Draft */
/** @typedef {{question: string, state: string, error: string | null, drafts: Draft[]}} Chat */

/** The drafts are in the application's database, and the page asks for them. The text comes as a stream. */
const POLL_EVERY_MS = 500;
const REOPEN_MS = 2_000;
/** @type {Record<string, string>} */
const STATES = {
  pending: "Working…",
  running: "Working…",
  scheduled: "Waiting for your approval.",
  cooldown: "The provider is busy. The agent will go on by itself.",
  retrying: "A call has failed, and will be tried again.",
  completed: "Done.",
  failed: "The agent has failed:",
  cancelled: "The chat was cancelled.",
};

const knownId = new URLSearchParams(location.search).get("chat");
const id = encodeURIComponent(knownId ?? `chat-${crypto.randomUUID()}`);
const question = /** @type {HTMLTextAreaElement} */ (find("#question"));
let exists = true;

/** @param {string} selector @param {ParentNode} within */
function find(selector, within = document) {
  return /** @type {HTMLElement} */ (within.querySelector(selector));
}

/** @param {HTMLElement} element @param {string} text */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Returns false, and shows why, if the request fails. @param {string} path @param {unknown} body */
async function put(path, body) {
  const response = await fetch(path, { method: "PUT", body: JSON.stringify(body) }).catch(() =>
    null
  );
  setText(find("#problem"), await response?.text() ?? "The server didn't answer. Try again.");
  return response?.ok === true;
}

/** @param {Draft} draft */
function addCard({ key, recipient, body }) {
  const { content } = /** @type {HTMLTemplateElement} */ (find("template"));
  const card = document.importNode(find("fieldset", content), true);
  card.id = key;
  setText(find("legend", card), `Mail to ${recipient}`);
  setText(find("p", card), body);
  for (const button of card.querySelectorAll("button")) {
    button.onclick = () =>
      put(`/chats/${id}/drafts/${key}`, { approved: button.value === "approve" });
  }
  return find("#drafts").appendChild(card);
}

/** @param {Chat} chat @param {boolean} hasEnded */
function show(chat, hasEnded) {
  question.value = chat.question;
  for (const draft of chat.drafts) {
    const card = document.getElementById(draft.key) ?? addCard(draft);
    card.toggleAttribute("disabled", hasEnded || draft.outcome !== null);
    setText(find("output", card), draft.outcome ?? "");
  }
  setText(find("#state"), `${STATES[chat.state]} ${chat.error ?? ""}`);
}

/** Shows the model's latest reply as it is written. An EventSource reconnects by itself, and misses nothing. */
function followText() {
  const answer = find("#answer");
  /**
   * The text of each step.
   * @type {Map<string, string>}
   */
  const replies = new Map();
  const showLatest = () => setText(answer, [...replies.values()].at(-1) ?? "");
  const source = new EventSource(`/chats/${id}/stream`);
  answer.ariaBusy = "true";
  source.addEventListener("chunk", ({ data }) => {
    const { step, value } = JSON.parse(data);
    replies.set(step, (replies.get(step) ?? "") + value);
    showLatest();
  });
  // The call of the model has failed, or its worker has died.
  source.addEventListener("discard", ({ data }) => {
    const { step } = JSON.parse(data);
    if (step === null) replies.clear();
    else replies.delete(step);
    showLatest();
  });
  source.addEventListener("end", () => {
    source.close();
    answer.ariaBusy = "false";
  });
  // It gives up if a proxy answers for a server that is down. A new one reads from the start.
  source.onerror = () => {
    if (source.readyState === EventSource.CLOSED && exists) setTimeout(followText, REOPEN_MS);
  };
}

async function follow() {
  question.readOnly = true;
  find("form button").toggleAttribute("disabled", true);
  find("form a").hidden = false;
  followText();
  for (;;) {
    try {
      const response = await fetch(`/chats/${id}`);
      exists = response.status !== 404;
      if (!exists) return setText(find("#state"), "This chat doesn't exist.");
      if (!response.ok) throw new Error(await response.text());
      /** @type {Chat} */
      const chat = await response.json();
      const hasEnded = ["completed", "failed", "cancelled"].includes(chat.state);
      show(chat, hasEnded);
      if (hasEnded) return;
    } catch (error) {
      setText(find("#state"), `Reconnecting… (${error.message})`);
    }
    await new Promise((resume) => setTimeout(resume, POLL_EVERY_MS));
  }
}

find("form").onsubmit = async (event) => {
  event.preventDefault();
  if (!await put(`/chats/${id}`, { question: question.value }) || question.readOnly) return;
  history.replaceState(null, "", `?chat=${id}`);
  await follow();
};
if (knownId !== null) await follow();

export {};
