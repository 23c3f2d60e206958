/**
 * SandboxHooks: the hooks of a sandbox's handler files. Their failures go to the host, and what they print goes to the
 * process's output and so to the node's log, because it belongs to no job.
 * @module
 */
import { reportOf } from "../../handler/attempt/error_report.ts";
import {
  FileHooks,
  type FileHooksParts,
  type HookedFile,
  hungStartError,
  realTimers,
  type Starter,
} from "../file_hooks.ts";
import type { HookFailure } from "../pool/protocol.ts";

export type HookEvent = HookFailure | { readonly kind: "has-stop-hook"; readonly url: string } | {
  readonly kind: "hook-hung";
};
type Post = (event: HookEvent) => void;

/** Must be created before the output is redirected. */
export class SandboxHooks {
  readonly #post: Post;
  readonly #hooks: FileHooks;
  readonly #write = Deno.stdout.writeSync.bind(Deno.stdout);
  #running = 0;
  #stopping = false;

  constructor(post: Post) {
    this.#post = post;
    const failed: FileHooksParts["failed"] = (url, hook, error) =>
      post({ kind: "hook-failed", url, hook, error: reportOf(error) });
    const hung = (url: string) => {
      failed(url, "onStart", hungStartError("a new sandbox will call it again"));
      post({ kind: "hook-hung" });
    };
    this.#hooks = new FileHooks({ clock: realTimers(), failed, hung });
  }

  get running(): boolean {
    return this.#running > 0;
  }

  /** See {@link FileHooks.start}. A file that is loaded while the sandbox stops is not started. */
  start(file: HookedFile): Promise<Starter> {
    if (this.#stopping) return new Promise(() => {});
    if (file.onStop) this.#post({ kind: "has-stop-hook", url: file.url });
    return this.#counted(this.#hooks.start(file));
  }

  stop(): Promise<void> {
    this.#stopping = true;
    return this.#counted(this.#hooks.stop());
  }

  printLine(parts: readonly unknown[]): void {
    const texts = parts.map((part) => typeof part === "string" ? part : Deno.inspect(part));
    this.print(`${texts.join(" ")}\n`);
  }

  print(text: string | Uint8Array): void {
    let bytes = typeof text === "string"
      ? new TextEncoder().encode(text)
      : new Uint8Array(text.buffer, text.byteOffset, text.byteLength);
    while (bytes.length > 0) bytes = bytes.subarray(this.#write(bytes));
  }

  #counted<Result>(work: Promise<Result>): Promise<Result> {
    this.#running++;
    return work.finally(() => this.#running--);
  }
}
