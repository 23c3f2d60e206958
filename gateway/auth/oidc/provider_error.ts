/**
 * ProviderError: why an identity provider did not say what it was asked, for people.
 *
 * Intuition: there are two kinds of failure. Either the person is refused, and his session ends; or the provider cannot
 * be asked, or takes this program for nobody it knows: that is no fault of his.
 *
 * Invariant: auth.O1. The client's secret and tokens are in no message.
 * @module
 */
import { certificateAdvice } from "../../../runtime/certificate_advice.ts";
import { firstChars } from "../../../runtime/cut.ts";
import type { openid } from "./deps.ts";
import type { Tokens } from "./tokens.ts";

type Library = typeof openid;

/** Error codes that are about the person: only a new sign-in can help. The others are about this client. */
const ABOUT_THE_PERSON: readonly string[] = [
  "invalid_grant",
  "invalid_token",
  "access_denied",
  "interaction_required",
  "login_required",
  "consent_required",
  "account_selection_required",
];
const OUTAGES: readonly string[] = ["server_error", "temporarily_unavailable"];
const DESCRIPTION_CHARS_MAX = 1_000;

/** Who was asked, and by which library, whose errors are told apart. */
interface Asked {
  readonly host: string;
  readonly library: Library;
  /** What the request carried, which a provider may repeat in its answer. */
  readonly secrets: readonly (string | null)[];
}

/** Why it did not. `refused`: the person may not; `away`: it can't be asked, or not by this program. */
export class ProviderError extends Error {
  override readonly name = "ProviderError";

  /** The provider's tokens, if it gave new ones before it failed: the old ones may be spent. */
  tokens: Tokens | undefined;

  /** The provider's `error` and `error_description`, for the log. */
  description: string | undefined;

  constructor(readonly kind: "refused" | "away", message: string, cause?: unknown) {
    super(message, { cause });
  }
}

/** What a failure means to people (auth.O1). */
export async function providerErrorOf(
  error: unknown,
  { host, library, secrets }: Asked,
): Promise<ProviderError> {
  if (error instanceof ProviderError) return error;
  if (error instanceof library.AuthorizationResponseError) {
    const why = [error.error, error.error_description].filter(Boolean).join(": ");
    return new ProviderError("refused", `${host} did not sign you in: ${why}.`, error);
  }
  const refusal = await refusalIn(error, library);
  if (refusal !== undefined) {
    const text = secrets.reduce<string>(
      (text, secret) => secret ? text.replaceAll(secret, "[redacted]") : text,
      [refusal.code, refusal.description].filter(Boolean).join(": "),
    );
    const description = firstChars(text, DESCRIPTION_CHARS_MAX);
    return Object.assign(refusalError(refusal.code, host, error), { description });
  }
  const { code, cause, message } = error as { code?: string; cause?: unknown; message?: string };
  const body = (cause as { readonly body?: { readonly issuer?: unknown } } | undefined)?.body;
  if (code === "OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED" && typeof body?.issuer === "string") {
    const about =
      `${host} reports its issuer as ${body.issuer}: security.oidc.issuer must match it exactly.`;
    return new ProviderError("away", about, error);
  }
  const advice = certificateAdvice(error, "DENO_CERT");
  if (advice !== undefined) {
    return new ProviderError("away", `The certificate of ${host} is refused; ${advice}.`, error);
  }
  const isSilent = code === undefined || code === "OAUTH_TIMEOUT";
  const about = isSilent
    ? `${host} cannot be reached.`
    : `${host} sent an invalid OpenID Connect response: ${message}.`;
  return new ProviderError("away", about, error);
}

/** The error for an endpoint's error code. */
export function refusalError(code: string, host: string, cause: unknown): ProviderError {
  if (ABOUT_THE_PERSON.includes(code)) {
    return new ProviderError("refused", `${host} no longer accepts this sign-in.`, cause);
  }
  const about = OUTAGES.includes(code)
    ? `${host} is not available now: ${code}.`
    : `${host} rejected Orrery's client credentials: ${code}.`;
  return new ProviderError("away", about, cause);
}

/** Why an endpoint refused: from its answer's body, or from the challenge that came with a 401. */
async function refusalIn(
  error: unknown,
  library: Library,
): Promise<{ readonly code: string; readonly description: unknown } | undefined> {
  if (error instanceof library.ResponseBodyError) {
    return { code: error.error, description: error.error_description };
  }
  if (!(error instanceof library.WWWAuthenticateChallengeError)) return undefined;
  const said = error.cause.find(({ parameters }) => parameters.error)?.parameters ??
    await error.response.json().catch(() => null);
  const isAboutToken = error.cause.some(({ scheme }) => scheme === "bearer");
  const usual = isAboutToken ? "invalid_token" : "invalid_client";
  const code = typeof said?.error === "string" ? said.error : usual;
  return { code, description: said?.error_description };
}
