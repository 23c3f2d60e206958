/**
 * SignIn: the ways in and out: an API key, kept in this tab, or the identity provider, by this browser's session.
 * @module
 */
import { post, signedIn, signOut } from "./api.js";
import { ask } from "./parts/dialogs.js";
import { button, el, toast } from "./parts/dom.js";

const KEY = {
  label: "API key",
  name: "key",
  type: "password",
  autocomplete: "off",
  required: true,
};

/**
 * Asks for an API key, or sends the browser to the identity provider, where the node names one; null: neither.
 * @param {{refused: boolean, garbled: boolean, signIn?: string}} options
 * @returns {Promise<string | null>}
 */
export async function askWho({ refused, garbled, signIn }) {
  const hint = garbled ? " Paste it without quotation marks or spaces." : "";
  const why = refused
    ? `The API key was not accepted.${hint}`
    : "This node requires authentication.";
  const account = signIn === undefined ? null : el(
    "p",
    {},
    button("Sign in with your account", () => visit(signIn), { kind: "primary" }),
  );
  const values = await ask("Sign in", {
    text: `${why} An API key is kept in this tab only.`,
    fields: account === null ? [KEY] : [account, KEY],
    confirm: account === null ? "Sign in" : "Use the key",
    kind: account === null ? "primary" : "",
  });
  return values === null ? null : values.key.trim();
}

/** Forgets the key, or ends the session, also at the identity provider. */
export async function signOff() {
  if (signedIn()) {
    signOut();
    return location.reload();
  }
  try {
    const { next } = await post("/sign-out");
    if (next === null) location.reload();
    else location.assign(next);
  } catch (error) {
    toast(error.message, "bad");
  }
}

/**
 * To the provider, and back to this page, without a key that was refused: it would come before the session.
 * @param {string} path
 */
function visit(path) {
  signOut();
  location.assign(`.${path}?${new URLSearchParams({ to: location.hash.slice(1) || "/" })}`);
}
