/**
 * WebhookService: the use cases of webhooks.
 *
 * Intuition: as with calendars, changes are questions to the actor, and what was committed goes into the cache.
 * @module
 */
import { sequencesOf } from "../../actors/webhook/aside.ts";
import {
  decodeWebhook,
  draftOfWebhook,
  newWebhook,
  WEBHOOK_KIND,
} from "../../actors/webhook/codec.ts";
import type { WebhookMessage, WebhookReply, WebhookTerms } from "../../actors/webhook/messages.ts";
import { BACKLOG_MAX, type WebhookSpec, type WebhookState } from "../../actors/webhook/state.ts";
import { keptEventId, webhookActorId } from "../../actors/webhook/ids.ts";
import { openWebhook, sealWebhook } from "../../actors/sealed_secrets.ts";
import { type Unanswered, unanswered } from "../../runtime/actor/unanswered.ts";
import { keyIdOf } from "../../runtime/secrets/sealed_text.ts";
import { SecretMissingError } from "../../runtime/secrets/secrets_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { WEBHOOKS_MAX } from "../limits.ts";
import type { Sealing } from "../secrets/encryption.ts";
import type { WebhookCache } from "./webhook_cache.ts";

/** What became of a request to one webhook. */
export type WebhookOutcome =
  | { readonly kind: "done"; readonly webhook: WebhookState }
  | Unanswered;

/** What became of a creation. */
export type WebhookCreation =
  /** `secret`: the one that was made for it; null: it came with its own. It is told nowhere else. */
  | { readonly kind: "created"; readonly webhook: WebhookState; readonly secret: string | null }
  | { readonly kind: "exists" }
  | { readonly kind: "too-many"; readonly max: number }
  | Exclude<WebhookOutcome, { kind: "done" } | { kind: "missing" }>;

/** Where a replay goes on: at an event's number, or with the first event that came at or after a moment (ms). */
export type ReplayFrom = { readonly sequence: number } | { readonly atMs: number };

/** What became of a test. */
export type WebhookTest =
  | { readonly kind: "missing" }
  /** `why` null: the receiver took it. */
  | { readonly kind: "tried"; readonly why: string | null };

/** What the service needs of the node. */
export interface WebhookServiceDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "read" | "find">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly cache: WebhookCache;
  readonly sealing: Sealing;
  /** A secret that nobody can guess. */
  readonly makeSecret: () => string;
  /** Sends one event that is none; null: it was taken, else why not. */
  readonly test: (spec: WebhookSpec) => Promise<{ readonly message: string } | null>;
}

/** The public members alone, so that programs that embed a node can substitute their own. */
export type WebhookService = Pick<Webhooks, keyof Webhooks>;

/** The webhooks. Methods reject with `Fault` when the store is out of reach. */
export class Webhooks {
  constructor(private readonly deps: WebhookServiceDeps) {}

  /** Every webhook, by name. */
  async list(): Promise<readonly WebhookState[]> {
    const { cache, system } = this.deps;
    await cache.stored.load(system);
    return cache.list().map((state) => this.#shown(state));
  }

  async get(name: string): Promise<WebhookState | undefined> {
    const state = await this.#read(name);
    return state && this.#shown(state);
  }

  async #read(name: string): Promise<WebhookState | undefined> {
    const snapshot = await this.deps.system.read(webhookActorId(name));
    if (snapshot?.kind !== WEBHOOK_KIND) return undefined;
    const state = decodeWebhook(snapshot);
    return state.deletedAtMs === null ? state : undefined;
  }

  /** Makes one; a secret of null is made for it. */
  async create(name: string, terms: WebhookTerms): Promise<WebhookCreation> {
    const { system, clock, cache, makeSecret } = this.deps;
    if ((await this.list()).length >= WEBHOOKS_MAX) return { kind: "too-many", max: WEBHOOKS_MAX };
    const made = terms.secret === null ? makeSecret() : null;
    const secret = terms.secret ?? { kind: "text" as const, text: made ?? "" };
    const state = newWebhook({ ...terms, name, secret }, clock.wallMs());
    const outcome = await system.create(
      draftOfWebhook({ ...state, spec: this.#sealed(name, state.spec) }),
    );
    if (outcome.kind === "created") {
      cache.publish(outcome.snapshot);
      return { kind: "created", webhook: state, secret: made };
    }
    if (await this.get(name) !== undefined) return { kind: "exists" };
    // One of its name was deleted a while ago.
    const again = await this.put(name, { ...terms, secret });
    if (again.kind === "done") return { kind: "created", webhook: again.webhook, secret: made };
    return again.kind === "missing" ? { kind: "busy" } : again;
  }

  /** Gives it other settings; a secret of null stays. */
  async put(name: string, spec: WebhookTerms): Promise<WebhookOutcome> {
    return await this.#ask(name, { kind: "put", spec: this.#sealed(name, spec) });
  }

  pause(name: string): Promise<WebhookOutcome> {
    return this.#ask(name, { kind: "pause" });
  }

  resume(name: string): Promise<WebhookOutcome> {
    return this.#ask(name, { kind: "resume" });
  }

  /** `skipped`: how many waiting events it passes over. */
  async replay(
    name: string,
    from: ReplayFrom & { readonly dryRun?: boolean | undefined },
  ): Promise<WebhookOutcome & { readonly skipped?: number }> {
    const webhook = await this.get(name);
    if (webhook === undefined) return { kind: "missing" };
    const sequence = "sequence" in from ? from.sequence : await this.#firstFrom(webhook, from.atMs);
    const skipped = waitingBefore(webhook, sequence);
    if (from.dryRun) return { kind: "done", webhook, skipped };
    return { ...await this.#ask(name, { kind: "seek", sequence }), skipped };
  }

  async remove(name: string): Promise<WebhookOutcome> {
    const webhook = await this.get(name);
    if (webhook === undefined) return { kind: "missing" };
    const outcome = await this.#ask(name, { kind: "delete" });
    return outcome.kind === "done" ? { kind: "done", webhook } : outcome;
  }

  /** Sends its receiver one event that is none, and waits for what comes of it. */
  async test(name: string): Promise<WebhookTest> {
    const webhook = await this.#read(name);
    if (webhook === undefined) return { kind: "missing" };
    const failure = await this.deps.test(webhook.spec);
    return { kind: "tried", why: failure?.message ?? null };
  }

  /** The number of the first kept event that came at or after `atMs`; they came in the order of their numbers. */
  async #firstFrom({ spec, next, aside }: WebhookState, atMs: number): Promise<number> {
    const id = webhookActorId(spec.name);
    const firstOf = async (sequences: readonly number[]) => {
      let [low, high] = [0, sequences.length];
      while (low < high) {
        const middle = Math.floor((low + high) / 2);
        const event = await this.deps.system.read(keptEventId(id, sequences[middle]!));
        if (event === undefined || event.createdAtMs < atMs) low = middle + 1;
        else high = middle;
      }
      return sequences[low] ?? next;
    };
    // What is kept no longer came before everything that is, except for the events that are aside.
    const length = Math.min(next - 1, BACKLOG_MAX);
    return Math.min(
      await firstOf(Array.from({ length }, (_, at) => next - length + at)),
      await firstOf(sequencesOf(aside).sort((one, other) => one - other)),
    );
  }

  async #ask(name: string, message: WebhookMessage): Promise<WebhookOutcome> {
    const id = webhookActorId(name);
    const ref = this.deps.system.ref<WebhookMessage, WebhookReply>(WEBHOOK_KIND, id);
    const outcome = await ref.ask(message, { needsRoom: message.kind === "put" });
    if (outcome.kind !== "replied") return unanswered(outcome);
    this.deps.cache.publish(outcome.snapshot);
    return outcome.reply.kind === "missing"
      ? { kind: "missing" }
      : { kind: "done", webhook: this.#shown(decodeWebhook(outcome.snapshot)) };
  }

  #sealed<Spec extends WebhookTerms>(name: string, spec: Spec): Spec {
    const seal = this.deps.sealing.sealer();
    return seal ? sealWebhook(name, spec, seal) : spec;
  }

  /** With its address decrypted; if that fails, with the reason as its last error. */
  #shown(state: WebhookState): WebhookState {
    const { sealing, clock } = this.deps;
    try {
      return { ...state, spec: openWebhook(state.spec.name, state.spec, sealing.open) };
    } catch (error) {
      if (!(error instanceof SecretMissingError)) throw error;
      const { url } = state.spec;
      return {
        ...state,
        spec: { ...state.spec, url: keyIdOf(url) === null ? url : "(encrypted)" },
        lastError: { message: error.message, atMs: clock.wallMs() },
      };
    }
  }
}

function waitingBefore({ cursor, next, ahead, aside }: WebhookState, sequence: number): number {
  const before = (sequences: readonly number[]) => sequences.filter((one) => one < sequence).length;
  return Math.max(0, Math.min(sequence, next) - cursor) - before(ahead) +
    before(sequencesOf(aside));
}
