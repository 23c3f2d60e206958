/**
 * Smtp: sends one mail over a connection of its own, whose address was checked.
 *
 * Intuition: as with HTTP, the name is resolved once, here, and the address that is approved is the one that
 * is connected to; the certificate must still be the name's. A server that has the whole text may take minutes to say
 * so: whoever hangs up before sends the mail twice.
 * Source: RFC 5321 §4.5.3.2 (time-outs), §4.2.1 (4yz may pass, 5yz won't).
 * @module
 */
import { builtinModule } from "../../../runtime/builtin_module_driver.ts";
import { withCertificateAdvice } from "../../../runtime/certificate_advice.ts";
import { isAddress } from "../../../runtime/http/addresses.ts";
import { AddressRefusedError } from "../../../runtime/http/connection.ts";
import { keepAlive } from "../../../runtime/http/keep_alive_driver.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import type { MailMessage } from "../channels/email.ts";
import { CA_SETTING, DeliveryError } from "./delivery_error.ts";

/** How long a server may take to be there and greet, ms. */
const GREETING_MS_MAX = 60_000;
/** How long it may be silent afterwards, ms: within an attempt. */
export const SILENCE_MS_MAX = 600_000;

export const NO_STARTTLS = "the mail server offers no STARTTLS, so it gets no mail and no " +
  "password: use its port for TLS, or set the channel's requireTls to false if the network is trusted";

/** What a mail is sent with. */
export interface SmtpRules {
  /** `smtp://user@host:port` or `smtps://…`; a password in it is not looked at. */
  readonly url: URL;
  /** To whom it goes now: others of the mail's recipients have it. */
  readonly to: readonly string[];
  readonly password: string | null;
  readonly requireTls: boolean;
  /** Certificates, PEM, of authorities that are believed; null: those that everybody believes. */
  readonly ca: string | null;
  readonly allows: (address: string) => boolean;
  readonly signal: AbortSignal;
}

/** A recipient whom the server would not have. */
export interface RefusedRecipient {
  readonly address: string;
  /** What the server said, e.g. `450 mailbox busy`. */
  readonly why: string;
  /** It may have him later. */
  readonly passing: boolean;
}

/** What became of a mail: addresses, without the names of those who have them. */
export interface SentMail {
  readonly accepted: readonly string[];
  readonly refused: readonly RefusedRecipient[];
}

/**
 * Sends `mail` to those of its recipients who are named in `rules`. Rejects with a {@link DeliveryError} when nobody
 * got it, nor may get it later.
 */
export async function sendMail(
  { from: sender, to, subject, text, messageId, headers }: MailMessage,
  rules: SmtpRules,
): Promise<SentMail> {
  const { signal } = rules;
  const transport = await open(rules);
  const stop = () => transport.close();
  signal.addEventListener("abort", stop, { once: true });
  try {
    const from = standardMailbox(sender);
    const envelope = { from, to: rules.to.map(standardMailbox) };
    const mail = {
      from,
      to: to.map(standardMailbox),
      subject,
      text,
      messageId,
      headers: { ...headers },
      envelope,
    };
    const { accepted, rejectedErrors } = await transport.sendMail(mail);
    return { accepted: accepted.map(String), refused: (rejectedErrors ?? []).map(refusedBy) };
  } catch (error) {
    signal.throwIfAborted();
    const refused = (error as SmtpError).rejectedErrors?.map(refusedBy) ?? [];
    if (refused.some(({ passing }) => passing)) return { accepted: [], refused };
    throw failureOf(error as SmtpError);
  } finally {
    signal.removeEventListener("abort", stop);
    transport.close();
  }
}

/**
 * Tells whether the server agrees to STARTTLS, without logging in. Rejects if it doesn't answer within `patienceMs`, or
 * TLS fails.
 */
export async function offersStartTls(
  rules: Pick<SmtpRules, "url" | "ca" | "allows">,
  patienceMs: number,
): Promise<boolean> {
  const url = new URL(rules.url);
  url.username = "";
  const transport = await open({ ...rules, url, password: null, requireTls: true }, patienceMs);
  try {
    await transport.verify();
    return true;
  } catch (error) {
    if (lacksStartTls(error as SmtpError)) return false;
    throw failureOf(error as SmtpError);
  } finally {
    transport.close();
  }
}

/** Stored channels may have `"ops@example.com"` or `<ops@example.com> Ops`, which the mailer refuses. */
function standardMailbox(text: string): string {
  return text.trim().replace(/^"([^"]+@[^"]+)"$/, "$1").replace(/^(<[^<>]+>)\s*(.+)$/, "$2 $1");
}

/** What the mailer tells of a failure. */
interface SmtpError extends Error {
  readonly code?: string | undefined;
  /** `API` if the mailer itself has refused. */
  readonly command?: string | undefined;
  /** The server answered with 5yz. */
  readonly permanent?: boolean | undefined;
  readonly response?: string | undefined;
  readonly recipient?: string | undefined;
  readonly rejectedErrors?: readonly SmtpError[] | undefined;
}

async function open(
  { url, password, requireTls, ca, allows }: Omit<SmtpRules, "to" | "signal">,
  patienceMs?: number,
) {
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const address = await approved(host, allows);
  const { createTransport } = await import("./deps.ts");
  const secure = url.protocol === "smtps:";
  const user = decodeURIComponent(url.username);
  // The mailer connects it. Its own keepalives would be 75 s apart.
  const socket = new (builtinModule("node:net").Socket)();
  socket.once("connect", () => keepAlive(socket));
  return createTransport({
    socket,
    host: address,
    port: url.port === "" ? (secure ? 465 : 587) : Number(url.port),
    secure,
    requireTLS: requireTls,
    tls: {
      servername: isAddress(host) ? "" : host,
      ...(ca !== null && { ca }),
      checkServerIdentity: serverCheck(),
    },
    ...(user !== "" && { auth: { user, pass: password ?? "" } }),
    connectionTimeout: patienceMs ?? GREETING_MS_MAX,
    greetingTimeout: patienceMs ?? GREETING_MS_MAX,
    socketTimeout: patienceMs ?? SILENCE_MS_MAX,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
}

function refusedBy(error: SmtpError): RefusedRecipient {
  const { recipient = "somebody", response, message } = error;
  return { address: recipient, why: response ?? message, passing: !isFinal(error) };
}

function failureOf(error: SmtpError): DeliveryError {
  const { message, code } = error;
  if (lacksStartTls(error)) {
    return new DeliveryError(`${NO_STARTTLS} (it said: ${error.response})`, {
      retryable: !isFinal(error),
    });
  }
  const what = code === "EAUTH" ? "the mail server refused the login: " : "";
  return new DeliveryError(what + withCertificateAdvice(message, CA_SETTING), {
    retryable: !isFinal(error),
  });
}

/** The server has refused the command, or knows only HELO. */
function lacksStartTls({ command, response, message }: SmtpError): boolean {
  return Boolean(response) && (command === "STARTTLS" || message.includes("required STARTTLS"));
}

/** 5yz: the same would be refused again, and a login that fails too often locks the account. So would an invalid address. */
function isFinal({ permanent, code, command }: SmtpError): boolean {
  return permanent === true || code === "EENVELOPE" && command === "API";
}

/** The address of `host`, every one of which must be allowed. */
async function approved(host: string, allows: (address: string) => boolean): Promise<string> {
  const found = isAddress(host)
    ? [host]
    : (await builtinModule("node:dns/promises").lookup(host, { all: true })).map(({ address }) =>
      address
    );
  const bad = found.find((address) => !allows(address));
  const [first] = found;
  if (bad !== undefined) throw new AddressRefusedError(`${host} is not a public address`);
  if (first === undefined) throw new Error(`${host} does not resolve to an address`);
  return first;
}
