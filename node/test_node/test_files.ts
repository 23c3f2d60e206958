/**
 * TestFiles: the handlers that a test node is given, and the hooks of those that come as whole files.
 *
 * Intuition: `onStart` takes real time, so it runs before the node's time first moves. The failure of a hook fails the
 * test's call, because a test has no log to look at.
 * @module
 */
import type { AnyJob } from "../../handler/define.ts";
import { type FileExports, fileExports } from "../../executor/catalog/file_exports.ts";
import { FileHooks, realTimers } from "../../executor/file_hooks.ts";

export class TestFiles {
  readonly definitions: readonly AnyJob[];
  readonly #files: readonly FileExports[];
  readonly #errors: unknown[] = [];
  readonly #hooks = new FileHooks({
    clock: realTimers(),
    failed: (_url, _hook, error) => this.#errors.push(error),
    hung: undefined,
  });
  #started: Promise<void> | undefined;

  /** `given`: handlers, lists of them, and the exports of files. */
  constructor(given: readonly unknown[]) {
    this.#files = given.map((one) => {
      const file = fileExports(one);
      const isFile = Object(one).run === undefined && file.handlers.length > 0;
      return isFile ? file : fileExports({ default: Array.isArray(one) ? one : [one] });
    });
    const all = this.#files.flatMap(({ handlers }) => handlers.map(({ definition }) => definition));
    this.definitions = all as AnyJob[];
  }

  /** Calls `then` once every `onStart` has succeeded. */
  afterStart<Result>(then: () => Promise<Result>): Promise<Result> {
    if (this.#files.every(({ onStart }) => onStart === undefined)) return then();
    return this.#start().then(then);
  }

  async stop(): Promise<void> {
    if (this.#started === undefined) await this.#start();
    await this.#hooks.stop();
    this.#throwError();
  }

  #start(): Promise<void> {
    const start = (file: FileExports) => this.#hooks.start({ ...file, url: "" });
    return this.#started ??= Promise.all(this.#files.map(start)).then(() => this.#throwError());
  }

  #throwError(): void {
    const errors = this.#errors.splice(0);
    if (errors.length > 0) throw errors[0];
  }
}
