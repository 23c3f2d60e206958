/**
 * Cookies: what a browser keeps of a session and of a sign-in under way.
 *
 * Intuition: a page can neither read them (`HttpOnly`) nor have them sent from another site (`SameSite`). The session's
 * is a random text that means nothing by itself: the store knows it by its hash, and what is sealed there is opened
 * with a key that is made of it.
 *
 * Invariants: auth.C1. By HTTPS cookies are `Secure`, and `__Host-`: no neighbour of the host can set them. auth.C2. Of
 * a request that another site had sent no cookie is read.
 * Source: RFC 6265bis §4.1.3, §5.4.
 * @module
 */
import { Buffer } from "node:buffer";
import { builtinModule } from "../../../runtime/builtin_module_driver.ts";
import { cookieText, parseCookie } from "../../../deps.ts";
import { crossSiteProblem } from "../../http/request_headers.ts";
import { SIGN_IN_S } from "../../limits.ts";
import type { LoginState } from "./oidc_client_driver.ts";

/** A sign-in under way, and the dashboard's page that it began on. */
export interface PendingSignIn extends LoginState {
  readonly to: string;
}

/** A page of the dashboard, as it stands in an address behind `#`. */
export const DASHBOARD_PAGE = /^\/[\x21-\x7e]{0,999}$/;
const TOKEN_BYTES = 32;
const TOKEN = /^[A-Za-z0-9_-]{43}$/;

/** The cookies of one public address. */
export class Cookies {
  readonly #isSecure: boolean;
  readonly #session: string;
  readonly #signIn: string;

  /** Whose pages are our own, whatever a proxy makes of `Host`. */
  readonly #names: readonly string[];

  constructor(publicUrl: string) {
    this.#names = [new URL(publicUrl).host];
    this.#isSecure = publicUrl.startsWith("https:");
    const prefix = this.#isSecure ? "__Host-" : ""; // (auth.C1)
    this.#session = `${prefix}orrery-session`;
    this.#signIn = `${prefix}orrery-sign-in`;
  }

  /** The session's token; undefined: there is none (auth.C2). */
  session(headers: Headers): string | undefined {
    if (crossSiteProblem(headers, this.#names) !== null) return undefined;
    const token = this.#read(headers, this.#session);
    return token !== undefined && TOKEN.test(token) ? token : undefined;
  }

  /** The sign-in that this browser began; undefined: none. It comes back from another site: auth.C2 can't hold. */
  signIn(headers: Headers): PendingSignIn | undefined {
    const text = this.#read(headers, this.#signIn);
    try {
      const [state, nonce, verifier, to] = JSON.parse(text ?? "null");
      const isSound = [state, nonce, verifier].every((one) => typeof one === "string") &&
        typeof to === "string" && DASHBOARD_PAGE.test(to);
      return isSound ? { state, nonce, verifier, to } : undefined;
    } catch {
      return undefined;
    }
  }

  /** `Set-Cookie` for a session; null ends it. It is sent with the dashboard's own requests alone. */
  setSession(token: string | null, seconds: number): string {
    return this.#write(this.#session, token, { seconds, sameSite: "Strict" });
  }

  /** `Set-Cookie` for a sign-in; null ends it. Lax: the provider sends the browser back. */
  setSignIn(pending: PendingSignIn | null): string {
    const { state, nonce, verifier, to } = pending ?? {};
    const text = pending === null ? null : JSON.stringify([state, nonce, verifier, to]);
    return this.#write(this.#signIn, text, { seconds: SIGN_IN_S, sameSite: "Lax" });
  }

  #read(headers: Headers, name: string): string | undefined {
    const header = headers.get("cookie");
    return header === null ? undefined : parseCookie(header, name)[name];
  }

  #write(
    name: string,
    value: string | null,
    { seconds, sameSite }: { readonly seconds: number; readonly sameSite: "Strict" | "Lax" },
  ): string {
    return cookieText(name, value ?? "", {
      path: "/",
      httpOnly: true,
      secure: this.#isSecure,
      sameSite,
      maxAge: value === null ? 0 : Math.ceil(seconds),
    });
  }
}

/** A new session's token. */
export function newSessionToken(randomBytes: (count: number) => Uint8Array): string {
  return Buffer.from(randomBytes(TOKEN_BYTES)).toString("base64url");
}

/** The key for what only the token's holder may read. */
export function sealingKey(token: string): Uint8Array {
  const { hkdfSync } = builtinModule("node:crypto");
  return new Uint8Array(hkdfSync("sha256", token, "", "orrery session tokens", 32));
}
