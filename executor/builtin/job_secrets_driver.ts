/**
 * JobSecrets: the secrets that jobs name in their payloads, with checks of the jobs and the targets.
 *
 * Intuition: readers of a job only see a secret's name. A user who could send it to any server would learn its value,
 * so a secret has a list of hosts, and another of programs. The owner of a job follows from its queue, as everywhere.
 *
 * Invariants: secret.JS1. A secret is read only for jobs of its namespaces, and only for an allowed target.
 * secret.JS2. A refusal because of the payload or the configuration is not retried. secret.SC1 (secrets_driver.ts).
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import {
  SecretMissingError,
  Secrets,
  type SecretStore,
} from "../../runtime/secrets/secrets_driver.ts";
import type { NamedSecret, SecretRef } from "../../runtime/secrets/source.ts";

/** The target of a secret: the origin of a URL, or a program. */
export type SecretTarget =
  | { readonly kind: "host"; readonly origin: string }
  | { readonly kind: "command"; readonly program: string };

/** A refused secret. */
class SecretRefusedError extends Error {
  override readonly name = "SecretRefusedError";

  constructor(message: string, readonly retryable = false) {
    super(message);
  }
}

/** Shorter secrets would match unrelated texts. */
const CHARS_MIN = 8;

/** The secrets that a node's configuration names. */
export class JobSecrets {
  constructor(
    private readonly named: Readonly<Record<string, NamedSecret>>,
    private readonly store: SecretStore,
  ) {}

  /** The secrets for an attempt; `queue`: its job's, without which it gets none. */
  of(queue: string | undefined): AttemptSecrets {
    return new AttemptSecrets(this.named, { secrets: new Secrets(this.store), queue });
  }
}

/** The secrets of one attempt. */
export class AttemptSecrets {
  readonly #secrets: Secrets;
  readonly #queue: string | undefined;

  constructor(
    private readonly named: Readonly<Record<string, NamedSecret>>,
    { secrets, queue }: { readonly secrets: Secrets; readonly queue: string | undefined },
  ) {
    this.#secrets = secrets;
    this.#queue = queue;
  }

  /** Removes the secrets that were read. */
  get redactor(): Secrets["redactor"] {
    return this.#secrets.redactor;
  }

  /** The value of `ref` for `target`. Rejects with {@link SecretRefusedError} (secret.JS1, secret.JS2). */
  async read({ secret: name, prefix, user }: SecretRef, target: SecretTarget): Promise<string> {
    const { source } = this.#allowed(name, target);
    const secret = await this.#secrets.read(source).catch((error) => {
      if (!(error instanceof SecretMissingError)) throw error;
      throw new SecretRefusedError(`the secret ${name}: ${error.message}`, error.retryable);
    });
    if (secret.length < CHARS_MIN) {
      throw new SecretRefusedError(
        `the secret ${name} has fewer than ${CHARS_MIN} characters, which is too short to ` +
          "redact from output: use a longer one",
      );
    }
    if (user === null) return prefix + secret;
    const pair = new TextEncoder().encode(`${user}:${secret}`);
    this.redactor.add(pair.toBase64({ omitPadding: true }));
    return `Basic ${pair.toBase64()}`;
  }

  /** `error` without the secrets that were read. */
  cleaned(error: unknown): unknown {
    // The message of a DOMException can't be changed, and is the platform's own.
    if (this.redactor.longest === 0 || !(error instanceof Error) || error instanceof DOMException) {
      return error;
    }
    error.message = this.redactor.clean(error.message);
    if (error.stack !== undefined) error.stack = this.redactor.clean(error.stack);
    return error;
  }

  #allowed(name: string, target: SecretTarget): NamedSecret {
    const secret = Object.hasOwn(this.named, name) ? this.named[name] : undefined;
    if (secret === undefined) {
      throw new SecretRefusedError(
        `there is no secret ${name}: correct the name, or add it to \`secrets\` in the configuration of every node`,
      );
    }
    const queue = this.#queue;
    if (queue === undefined || !covers(secret.namespaces, queue)) {
      throw new SecretRefusedError(
        `the secret ${name} is not available to jobs in the queue ${queue}: check ` +
          `secrets.${name}.namespaces in the nodes' configuration`,
      );
    }
    const isHost = target.kind === "host";
    const place = isHost ? target.origin : target.program;
    const places = isHost ? "hosts" : "commands";
    if (secret[places].includes(place)) return secret;
    throw new SecretRefusedError(
      `the secret ${name} may not be sent to ${place}: check secrets.${name}.${places} in ` +
        "the nodes' configuration",
    );
  }
}
