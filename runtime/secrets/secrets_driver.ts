/**
 * Secrets: reads the secrets of channels and jobs each time they are needed, so that a renewed one needs no restart.
 *
 * Invariant: secret.SC1. A secret is in no error, log line or job: it is removed from every receiver's answer.
 * @module
 */
import { builtinModule } from "../builtin_module_driver.ts";
import { TextError, trimmed } from "../files/text.ts";
import { isNotFound, readTextFile } from "../files/text_file_driver.ts";
import { Redactor } from "./redactor.ts";
import type { AddressSource, ChannelSecret } from "./source.ts";

/** Reads files and environment variables. */
export interface SecretStore {
  readonly env: (name: string) => string | undefined;
  readonly readFile: (path: string) => Promise<string>;
}

/** Files and variables of this process. */
export const SECRET_STORE: SecretStore = {
  env: (name) => {
    const value = builtinModule("node:process").env[name];
    // A name such as `toString` finds a method.
    return typeof value === "string" ? value : undefined;
  },
  readFile: readTextFile,
};

/** A missing secret. */
export class SecretMissingError extends Error {
  override readonly name = "SecretMissingError";

  /** `retryable`: it may appear by itself, like a file that is being replaced. */
  constructor(message: string, readonly retryable = true) {
    super(message);
  }
}

/** The secrets of one delivery, or of one attempt. */
export class Secrets {
  /** Removes every secret that was read (secret.SC1). */
  readonly redactor = new Redactor();

  constructor(private readonly store: SecretStore) {}

  /** The secret, without white space around it. Rejects with {@link SecretMissingError}. */
  async read(source: ChannelSecret): Promise<string> {
    if (source.kind === "given") return this.keep(source.text);
    const text = trimmed(
      source.kind === "env" ? this.#variable(source.name) : await this.#file(source.path),
    );
    if (text === "") {
      throw new SecretMissingError(`${placeOf(source)} is empty`, source.kind === "file");
    }
    this.redactor.add(text);
    return text;
  }

  /** Several, separated by white space; at least one. */
  async readAll(source: ChannelSecret): Promise<readonly string[]> {
    const texts = (await this.read(source)).split(/\s+/);
    for (const text of texts) this.redactor.add(text);
    return texts;
  }

  /** A file that is not secret. */
  text(path: string): Promise<string> {
    return this.#file(path);
  }

  /** A secret that is known without reading; it is removed from answers, too. */
  keep(text: string): string {
    this.redactor.add(text);
    return text;
  }

  /** The secret, if there is one. */
  readIf(source: ChannelSecret | null): Promise<string | null> {
    return source === null ? Promise.resolve(null) : this.read(source);
  }

  /** An address, which is treated as a secret, too. */
  async address(source: AddressSource): Promise<URL> {
    return this.#address(await this.#addressText(source), source);
  }

  /** Several, separated by white space; at least one. */
  async addresses(source: AddressSource): Promise<readonly URL[]> {
    const texts = (await this.#addressText(source)).split(/\s+/);
    return texts.map((text) => this.#address(text, source));
  }

  async #addressText(source: AddressSource): Promise<string> {
    if (source.kind === "locked") throw new SecretMissingError(source.problem);
    return source.kind === "plain" ? this.keep(source.url) : await this.read(source);
  }

  #address(text: string, source: AddressSource): URL {
    if (!URL.canParse(text)) {
      throw new SecretMissingError(`${placeOf(source)} does not contain an address`);
    }
    const url = new URL(text);
    const parts = [text, url.href, decodeURIComponent(url.password), url.password, pathOf(url)];
    for (const part of parts.filter((one) => one.length > 1)) this.redactor.add(part);
    return url;
  }

  /** `text` without any secret that was read (secret.SC1). */
  clean(text: string): string {
    return this.redactor.clean(text);
  }

  #variable(name: string): string {
    const text = this.store.env(name);
    if (text === undefined) throw new SecretMissingError(`the variable ${name} is not set`, false);
    return text;
  }

  async #file(path: string): Promise<string> {
    try {
      return await this.store.readFile(path);
    } catch (error) {
      if (error instanceof TextError) {
        throw new SecretMissingError(`the file ${path} ${error.message}`, false);
      }
      const isThere = !isNotFound(error);
      const why = isThere ? "" : ": it does not exist";
      throw new SecretMissingError(`the file ${path} cannot be read${why}`, !isThere);
    }
  }
}

function placeOf(source: AddressSource): string {
  switch (source.kind) {
    case "env":
      return `the variable ${source.name}`;
    case "file":
      return `the file ${source.path}`;
    case "plain":
    case "locked":
      return "the address";
  }
}

/** A short path is no secret, and removing it would change harmless slashes in a text. */
function pathOf(url: URL): string {
  return url.pathname.length > 8 ? url.pathname + url.search : "";
}
