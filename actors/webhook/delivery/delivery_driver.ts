/**
 * DeliveryDriver: sends a webhook's events to its receiver, signed, and says which of them were taken.
 *
 * Intuition: events of one job follow one another, each when the one before was taken; those of different jobs go
 * side by side. With a batch of more than one they all go in one request, in their order.
 *
 * Invariants: webhook.WD1. No event is sent before the job's events before it were taken. webhook.WD2. No redirect is
 * followed, and no private address reached unless the configuration allows it. secret.SC1 (runtime/secrets/secrets_driver.ts).
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { firstChars } from "../../../runtime/cut.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { retryAfterMs } from "../../job/retry_after.ts";
import type { ActorHost } from "../../host_driver.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { type Convert, openWebhook } from "../../sealed_secrets.ts";
import { Secrets, type SecretStore } from "../../../runtime/secrets/secrets_driver.ts";
import { standardHeaders } from "../../alert/delivery/signature_driver.ts";
import { isPublicAddress } from "../../../runtime/http/addresses.ts";
import { AddressRefusedError } from "../../../runtime/http/connection.ts";
import { type Answer, performExchange } from "../../../runtime/http/http_request.ts";
import { withSecretUrl } from "../../../runtime/http/secret_url.ts";
import type { EgressSettings } from "../../../runtime/http/proxy.ts";
import { decodeEvent } from "../codec.ts";
import {
  type Delivery,
  type DeliveryFailure,
  type DeliveryResult,
  type ExpiryRound,
  tellsToStop,
  type Unsent,
  type WebhookEffect,
  type WebhookMessage,
} from "../messages.ts";
import type { WebhookSpec } from "../state.ts";
import { keptEventId, webhookActorId } from "../ids.ts";
import {
  batchMessage,
  type NumberedEvent,
  singleMessage,
  testMessage,
  type WebhookMessageBody,
} from "./cloud_event.ts";

/** How long one request may take, ms. */
const REQUEST_MS = 15_000;
/** After this long a turn begins no more requests, ms: what was taken is to be noted. */
const TURN_MS = 5_000;
/** Requests to one receiver at once. */
const REQUESTS_AT_ONCE_MAX = 8;
/** Bytes of an answer that are read, and characters of it that an error quotes. */
const ANSWER_BYTES_MAX = 4 * 1024;
const EXCERPT_CHARS_MAX = 200;
/** The receiver is no more: 410 Gone. */
const GONE = 410;
const REFUSED =
  "a webhook's receiver takes other events, but not those of this job; they are retried until " +
  "it answers them with 2xx, or a replay skips them";
const LOST = "a webhook has dropped events, because too many waited or they were no longer " +
  "stored; resume it if it is paused, and make its receiver answer with 2xx";
const ALL_WAIT = {
  stalled: "all events of a webhook wait, because its receiver refuses more of them than can be " +
    "set aside; make it answer them with 2xx",
  failing:
    "all events of a webhook wait, because its receiver keeps failing or refuses the first " +
    "of them; make it answer them with 2xx",
} as const;
/** The log repeats a warning about a webhook at most this often, ms. */
const WARN_AGAIN_MS = 3_600_000;

/** What deliveries need of their node. */
export interface WebhookDeliveryOptions {
  readonly clock: Clock;
  readonly log: ActorHost["log"];
  readonly secrets: SecretStore;
  /** Decrypts stored secrets. */
  readonly open: Convert;
  /** Lets receivers be on private and loopback addresses. */
  readonly allowPrivate: boolean;
  /** Whether requests go through a proxy; absent: the defaults. */
  readonly egress?: EgressSettings | undefined;
  /** Holds a webhook back from its next wake-up while it is being sent for. */
  readonly admission: { begin(id: ActorId): boolean; end(id: ActorId): void };
  /** False: somebody else owns the webhook by now. */
  readonly maySend: (id: ActorId) => boolean;
  /** Rejects with a `Fault`. */
  readonly read: (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;
  readonly send: (id: ActorId, message: WebhookMessage, settle: () => void) => void;
}

/** What became of one request: null: it was taken. */
type Outcome = DeliveryFailure | null;

/** Events of one job, in their order. */
type Chain = readonly [NumberedEvent, ...NumberedEvent[]];

/** A turn, and what has come of it so far. */
interface Turn {
  readonly spec: WebhookSpec;
  readonly id: ActorId;
  readonly done: number[];
  readonly unsent: Unsent[];
}

/** The sending of one node. */
export class WebhookDeliveryDriver {
  /** When each warning was last logged for each webhook, ms. */
  readonly #warnedAtMs = new Map<string, number>();

  constructor(private readonly options: WebhookDeliveryOptions) {}

  /** Performs what a webhook asked for (actor.B2). */
  perform(effect: Exclude<WebhookEffect, ExpiryRound>): void {
    if (effect.kind === "lost") {
      return this.#warn(LOST, { event: "webhook.lost", webhook: effect.name, lost: effect.lost });
    }
    if (effect.kind !== "deliver") {
      const { kind, name: webhook, problem } = effect;
      const named = kind === "stalled"
        ? { event: "webhook.stalled" }
        : { event: "webhook.failing" };
      return this.#warn(ALL_WAIT[kind], { ...named, webhook, problem });
    }
    const { admission, send } = this.options;
    const id = webhookActorId(effect.spec.name);
    if (!admission.begin(id)) return;
    this.#turn(effect, id).then(
      (sent) => send(id, sent, () => admission.end(id)),
      // The store is out of reach: it stays due, and is woken again.
      () => admission.end(id),
    );
  }

  /** Sends one event that is none; tells what came of it. */
  async test(spec: WebhookSpec): Promise<Outcome> {
    const id = `${spec.name}-test-${crypto.randomUUID()}`;
    const nowMs = this.options.clock.wallMs();
    return await this.#send(testMessage({ id, webhook: spec.name, nowMs }), spec);
  }

  #warn(
    message: string,
    fields: { readonly event: string; readonly webhook: string; readonly [name: string]: unknown },
  ): void {
    const nowMs = this.options.clock.monotonicMs();
    for (const [topic, atMs] of this.#warnedAtMs) {
      if (nowMs - atMs >= WARN_AGAIN_MS) this.#warnedAtMs.delete(topic);
    }
    const topic = `${fields.event} ${fields.webhook}`;
    if (this.#warnedAtMs.has(topic)) return;
    this.#warnedAtMs.set(topic, nowMs);
    this.options.log("warn", message, fields);
  }

  async #turn(effect: Delivery, id: ActorId): Promise<DeliveryResult> {
    const { spec, turn, retried, aside, tries } = effect;
    const sequences = [...retried, ...effect.sequences];
    const found = await this.options.read(sequences.map((one) => keptEventId(id, one)));
    const events: NumberedEvent[] = [];
    const done: number[] = [];
    for (const [at, sequence] of sequences.entries()) {
      const snapshot = found[at];
      // One that can't be read counts as lost, like one that has expired.
      const event = snapshot && ifReadable(() => decodeEvent(snapshot));
      if (event === undefined) done.push(sequence);
      else events.push({ sequence, event });
    }
    const expired = done.length;
    const again = events.filter(({ sequence }) => retried.includes(sequence));
    const others = events.slice(again.length);
    const isBehind = ({ event }: NumberedEvent) => aside.includes(event.job.id);
    const unsent = chainsOf(others.filter(isBehind))
      .map((chain) => unsentOf(chain, { at: 0, isRefused: false }));
    const free = others.filter((one) => !isBehind(one));
    const under = { spec, id, done, unsent };
    // Events can be aside from before the webhook got its `batch`.
    const failure = spec.batch > 1
      ? await this.#whole((again.length > 0 ? again : free).slice(0, spec.batch), under)
      : await this.#sideBySide([...chainsOf(again), ...rotated(chainsOf(free), tries)], under);
    const refused = unsent.findLast(({ isRefused }) => isRefused);
    if (refused !== undefined && aside.length === 0 && done.length > expired) {
      this.#warn(REFUSED, {
        event: "webhook.refused",
        webhook: spec.name,
        jobId: refused.jobId,
        problem: failure?.message,
      });
    }
    return { kind: "sent", turn, done, expired, unsent, failure };
  }

  async #whole(
    events: readonly NumberedEvent[],
    { spec, done }: Turn,
  ): Promise<Outcome> {
    if (events.length === 0) return null;
    const failure = await this.#send(batchMessage(spec.name, events), spec);
    if (failure === null) done.push(...events.map(({ sequence }) => sequence));
    return failure;
  }

  /**
   * Sends each chain in its order (webhook.WD1), some at once, until the turn was long enough. A failure ends its
   * sender unless there were as many successes, so a receiver that is down gets one request of each.
   */
  async #sideBySide(
    chains: readonly Chain[],
    { spec, id, done, unsent }: Turn,
  ): Promise<Outcome> {
    const { clock, maySend } = this.options;
    const untilMs = clock.monotonicMs() + TURN_MS;
    const waiting = chains.values();
    let failure: Outcome = null;
    /** Successes less failures. */
    let lead = 0;
    const goesOn = () => !tellsToStop(failure) && clock.monotonicMs() < untilMs && maySend(id);
    const work = async (): Promise<void> => {
      for (const chain of waiting) {
        for (const [at, event] of chain.entries()) {
          if (!goesOn()) return;
          const outcome = await this.#send(singleMessage(event), spec);
          if (outcome === null) {
            done.push(event.sequence);
            lead++;
          } else {
            if (!tellsToStop(failure)) failure = outcome;
            if (!tellsToStop(outcome)) unsent.push(unsentOf(chain, { at, isRefused: true }));
            if (--lead < 0) return;
            break;
          }
        }
      }
    };
    const workers = Math.min(REQUESTS_AT_ONCE_MAX, chains.length);
    await Promise.all(Array.from({ length: workers }, work));
    return failure;
  }

  async #send(message: WebhookMessageBody, stored: WebhookSpec): Promise<Outcome> {
    const { clock, allowPrivate, egress } = this.options;
    const secrets = new Secrets(this.options.secrets);
    const overdue = new AbortController();
    const limit = clock.after(
      REQUEST_MS,
      () => overdue.abort(new Error(`the receiver took longer than ${REQUEST_MS} ms`)),
    );
    try {
      const spec = openWebhook(stored.name, stored, this.options.open);
      const url = await secrets.address({ kind: "plain", url: spec.url });
      const secret = "text" in spec.secret
        ? secrets.keep(spec.secret.text)
        : await secrets.read(spec.secret);
      const { id, body, contentType } = message;
      const own = standardHeaders({ id, body, secret, nowMs: clock.wallMs() });
      const answer = await withSecretUrl(() =>
        performExchange({
          url,
          method: "POST",
          headers: { "content-type": contentType, "user-agent": "orrery", ...own },
          body,
        }, {
          allows: (address) => allowPrivate || isPublicAddress(address),
          egress,
          bodyBytesMax: ANSWER_BYTES_MAX,
          signal: overdue.signal,
        })
      );
      return outcomeOf(answer, secrets, clock.wallMs());
    } catch (error) {
      return { message: redacted(error, secrets), retryAfterMs: null, gone: false };
    } finally {
      limit.cancel();
    }
  }
}

/** Events by job, each job's in their order; jobs in the order of their first. */
function chainsOf(events: readonly NumberedEvent[]): readonly Chain[] {
  const chains = new Map<string, [NumberedEvent, ...NumberedEvent[]]>();
  for (const event of events) {
    const { id } = event.event.job;
    const chain = chains.get(id);
    if (chain === undefined) chains.set(id, [event]);
    else chain.push(event);
  }
  return [...chains.values()];
}

/** The first chain, and then others at each try: refused jobs in front must not hide that the receiver is well. */
function rotated(chains: readonly Chain[], tries: number): readonly Chain[] {
  const others = chains.slice(1);
  const at = tries * (REQUESTS_AT_ONCE_MAX - 1) % Math.max(1, others.length);
  return [...chains.slice(0, 1), ...others.slice(at), ...others.slice(0, at)];
}

/** The chain from the index `at` on. */
function unsentOf(
  chain: Chain,
  { at, isRefused }: { readonly at: number; readonly isRefused: boolean },
): Unsent {
  const sequences = chain.slice(at).map(({ sequence }) => sequence);
  return { jobId: chain[0].event.job.id, sequences, isRefused };
}

function outcomeOf({ status, headers, body }: Answer, secrets: Secrets, nowMs: number): Outcome {
  if (status >= 200 && status < 300) return null;
  const excerpt = firstChars(secrets.clean(new TextDecoder().decode(body)), EXCERPT_CHARS_MAX);
  const message = `the receiver answered ${status}${excerpt === "" ? "" : `: ${excerpt}`}`;
  return {
    message,
    retryAfterMs: retryAfterMs(headers["retry-after"], nowMs),
    gone: status === GONE,
  };
}

function redacted(error: unknown, secrets: Secrets): string {
  if (error instanceof AddressRefusedError) {
    return "the receiver's address is private: set webhooks.allowPrivate in the nodes' configuration file to allow it";
  }
  return secrets.clean(error instanceof Error ? error.message : String(error));
}
