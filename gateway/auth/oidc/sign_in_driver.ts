/**
 * SignIn: how somebody comes in through the identity provider, and leaves.
 *
 * States, kept by the browser: none → pending (`begin`) → in session or turned away (`finish`) → none (`end`).
 * Invariants: auth.I1. Only the browser that began a sign-in ends it, once: the answer that the provider gives to
 * another, or gave before, lets nobody in. auth.I2. Whoever is turned away is told why, and what to do.
 * @module
 */
import type { GatewayLog } from "../../log.ts";
import type { Cookies, PendingSignIn } from "./cookies.ts";
import { type Person, personOf } from "./person.ts";
import type { OidcClient } from "./oidc_client_driver.ts";
import { ProviderError } from "./provider_error.ts";
import { groupConflicts, knownGroups } from "./rights.ts";
import type { Sessions } from "./sessions_driver.ts";

/** What signing in needs. */
export interface SignInDeps {
  readonly provider: Pick<OidcClient, "begin" | "finish" | "leave">;
  readonly sessions: Sessions;
  readonly cookies: Cookies;
  readonly log: GatewayLog;
  /** Whom people are told to ask who may do nothing here; null: whoever runs it. */
  readonly contact: string | null;
}

/** What the browser is to do next, with the cookies that it is to keep. */
export interface Redirect {
  readonly kind: "onward";
  readonly location: string;
  readonly cookies: readonly string[];
}

/** Why somebody is not let in (auth.I2). */
export type SignInFailure =
  /** The sign-in did not happen: `status` says whose fault it is. */
  | { readonly kind: "failed"; readonly status: 400 | 403 | 503; readonly why: string }
  /** He is known, and may do nothing. */
  | { readonly kind: "no-rights"; readonly person: Person; readonly contact: string | null };

const NOT_BEGUN = "This sign-in has expired, was already used, or was started in another browser.";

/** The way in and out. */
export class SignIn {
  constructor(private readonly deps: SignInDeps) {}

  get sessions(): Sessions {
    return this.deps.sessions;
  }

  /** Sends the browser to the provider. `to`: the dashboard's page to come back to. */
  async begin(
    { to, afresh }: { readonly to: string; readonly afresh: boolean },
  ): Promise<Redirect | SignInFailure> {
    const { provider, cookies } = this.deps;
    try {
      const { flow, url } = await provider.begin({ afresh });
      return {
        kind: "onward",
        location: url.href,
        cookies: [cookies.setSignIn({ ...flow, to })],
      };
    } catch (error) {
      return this.failed(error);
    }
  }

  /** Takes in whom the provider sent back with the query `search`; `person`: who it is, as soon as that is known. */
  async finish(
    headers: Headers,
    search: string,
  ): Promise<{ readonly next: Redirect | SignInFailure; readonly person: Person | null }> {
    const { provider, sessions, cookies, log, contact } = this.deps;
    const pending = cookies.signIn(headers);
    if (!isAnswerTo(pending, search)) { // (auth.I1)
      return { next: { kind: "failed", status: 400, why: NOT_BEGUN }, person: null };
    }
    try {
      const said = await provider.finish(search, pending);
      const person = personOf(said.claims, sessions.rules.groupsClaim);
      const session = await sessions.begin(said, person);
      if (session === null) {
        const { name, groups, missing } = person;
        log("warn", "sign-in denied: none of the user's groups is in security.oidc.groups", {
          event: "session.refused",
          "user.name": name,
          groups: groups.slice(0, 100),
          missing,
        });
        return { next: { kind: "no-rights", person, contact }, person };
      }
      const conflicts = groupConflicts(person.groups, sessions.rules.groups);
      if (conflicts.length > 0) {
        log("warn", "another group of the user overrides the scope observe: change one of them", {
          event: "session.observe-overridden",
          "user.name": person.name,
          groups: knownGroups(person.groups, sessions.rules.groups),
          conflicts,
        });
      }
      const { token, seconds } = session;
      const set = [cookies.setSession(token, seconds), cookies.setSignIn(null)];
      return { next: { kind: "onward", location: `/#${pending.to}`, cookies: set }, person };
    } catch (error) {
      return { next: this.failed(error), person: null };
    }
  }

  /** Ends the browser's session; `location`: where it ends at the provider, too, if that is known. */
  async end(
    headers: Headers,
  ): Promise<{ name: string | null; location: string | null; cookies: readonly string[] }> {
    const { provider, sessions, cookies } = this.deps;
    const ended = await sessions.end(headers);
    const location = ended === null ? null : await provider.leave(ended.tokens).catch((error) => {
      this.failed(error);
      return null;
    });
    return { name: ended?.name ?? null, location, cookies: [cookies.setSession(null, 0)] };
  }

  /** Tells the log of a failure of the provider, and what it means; throws any other. */
  failed(error: unknown): SignInFailure {
    if (!(error instanceof ProviderError)) throw error;
    const { kind, message, description } = error;
    const isOurs = kind === "away";
    this.deps.log(isOurs ? "error" : "info", `a sign-in failed: ${message}`, {
      event: "sign-in.failed",
      why: description ?? reasonsOf(error.cause),
    });
    return { kind: "failed", status: isOurs ? 503 : 403, why: message };
  }
}

/** Whether a provider's answer belongs to the sign-in that this browser began. */
function isAnswerTo(
  pending: PendingSignIn | undefined,
  search: string,
): pending is PendingSignIn {
  const states = new URLSearchParams(search).getAll("state");
  return pending !== undefined && states.length === 1 && states[0] === pending.state;
}

/** The messages of an error and of what caused it: what else they carry may be secret. */
function reasonsOf(error: unknown): string {
  const reasons: string[] = [];
  for (let one = error; one instanceof Error; one = one.cause) reasons.push(one.message);
  return reasons.join(": ");
}
