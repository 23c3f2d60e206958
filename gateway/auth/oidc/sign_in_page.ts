/**
 * SignInPage: what somebody sees who was not let in: why, and what to do.
 *
 * It loads nothing and runs no script; what the provider said is shown as text.
 * @module
 */
import { escapeHtml } from "../../docs/html.ts";
import { page } from "../../http/reply.ts";
import type { Person } from "./person.ts";
import { SIGN_IN_PATH } from "./paths.ts";
import type { SignInFailure } from "./sign_in_driver.ts";

const GROUPS_SHOWN = 50;
const STYLE = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { background: Canvas; max-width: 36rem; margin: 4rem auto; padding: 0 1rem; }
li { overflow-wrap: anywhere; }
a { margin-right: 1.5rem; }
`;

/** The page. `top`: from where it is to where the dashboard is, which may be below a path. */
export function signInFailurePage(reason: SignInFailure, top: "./" | "../"): Response {
  const signIn = top + SIGN_IN_PATH.slice(1);
  if (reason.kind === "no-rights") {
    return shell("You don't have access to Orrery yet", rightsText(reason), {
      status: 403,
      links: [[`${signIn}?afresh=true`, "Sign in as another user"], [top, "Use an API key"]],
    });
  }
  const { status, why } = reason;
  // Who went back to an old page may be signed in.
  const other = status === 400 ? "Open the dashboard" : "Use an API key";
  return shell("Sign-in failed", `<p>${escapeHtml(why)}</p>`, {
    status,
    links: [[signIn, "Sign in again"], [top, other]],
  });
}

function rightsText({ person, contact }: Extract<SignInFailure, { kind: "no-rights" }>): string {
  const whom = escapeHtml(contact ?? "your Orrery administrator");
  return `<p>You signed in as <strong>${escapeHtml(person.name)}</strong>, but none of your groups
has access.</p>${groupsText(person)}
<p>Ask ${whom} to add one of your groups to <code>security.oidc.groups</code>, or to add you to a
group that is listed there. Then sign in again.</p>`;
}

function groupsText({ groups, missing }: Person): string {
  if (missing !== null) return `<p>${escapeHtml(missing)}</p>`;
  const shown = groups.slice(0, GROUPS_SHOWN).map((one) => `<li>${escapeHtml(one)}</li>`).join("");
  const more = groups.length - GROUPS_SHOWN;
  return "<p>Your groups, according to the identity " +
    `provider:</p><ul>${shown}${more > 0 ? `<li>and ${more} more</li>` : ""}</ul>`;
}

function shell(
  title: string,
  body: string,
  { status, links }: {
    readonly status: number;
    readonly links: readonly (readonly [href: string, text: string])[];
  },
): Response {
  const ways = links.map(([href, text]) => `<a href="${href}">${text}</a>`).join("");
  const html = `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>${title} · Orrery</title>
<meta name="viewport" content="width=device-width, initial-scale=1"><style>${STYLE}</style></head>
<body><main><h1>${title}</h1>${body}<p>${ways}</p></main></body></html>
`;
  return page(html, STYLE, status);
}
