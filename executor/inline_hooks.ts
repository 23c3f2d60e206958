/**
 * InlineHooks: runs the hooks of inline handlers' files: `onStart` before their code is used, and `onStop` when it was
 * replaced and its last attempt has ended, or when the node stops.
 * @module
 */
import { reportOf } from "../handler/attempt/error_report.ts";
import { FileHooks, type FileHooksParts, hungStartError } from "./file_hooks.ts";
import { logHookFailure } from "./handler_log.ts";
import type { InlineModule, InlineModules } from "./modules/inline_modules.ts";
import type { ExecutorEnv } from "./options.ts";

/** The use of one handler's code. */
interface Use {
  running: number;
  replaced: boolean;
}

export class InlineHooks {
  readonly #hooks: FileHooks;
  readonly #uses = new Map<InlineModule, Use>();
  readonly #stopping = new Set<Promise<void>>();

  constructor({ clock, log }: Pick<ExecutorEnv, "clock" | "log">) {
    const failed: FileHooksParts["failed"] = (url, hook, error) =>
      logHookFailure(log, { kind: "hook-failed", url, hook, error: reportOf(error) });
    const hung = (url: string) =>
      failed(
        url,
        "onStart",
        hungStartError("the file's inline jobs fail until it ends, or you restart the node"),
      );
    this.#hooks = new FileHooks({ clock, failed, hung });
  }

  /** Starts those of `modules` that are new, and returns all of them, ready to run. */
  async start(modules: InlineModules): Promise<InlineModules> {
    const started = Array.from(modules, async ([name, module]) => {
      const { onStart, onStop } = module.file;
      const isReady = this.#uses.has(module) || !onStart && !onStop;
      return [name, isReady ? module : await this.#startOne(module)] as const;
    });
    return new Map(await Promise.all(started));
  }

  /** From now on, attempts only use `modules`; the others stop after their last attempt. */
  retain(modules: InlineModules): void {
    const kept = new Set(modules.values());
    for (const [module, use] of this.#uses) {
      use.replaced = !kept.has(module);
      this.#stopIfUnused(module, use);
    }
  }

  /** Stops all. Never rejects. */
  async close(): Promise<void> {
    await Promise.all([...this.#stopping, this.#hooks.stop()]);
  }

  async #startOne(module: InlineModule): Promise<InlineModule> {
    const run = (await this.#hooks.start(module.file))(module.run);
    const use = { running: 0, replaced: false };
    const started: InlineModule = {
      ...module,
      run: async (...parts) => {
        use.running++;
        try {
          return await run(...parts);
        } finally {
          use.running--;
          this.#stopIfUnused(started, use);
        }
      },
    };
    this.#uses.set(started, use);
    return started;
  }

  #stopIfUnused(module: InlineModule, { replaced, running }: Use): void {
    if (!replaced || running > 0 || !this.#uses.delete(module)) return;
    const stop = this.#hooks.stop([module.file]).finally(() => this.#stopping.delete(stop));
    this.#stopping.add(stop);
  }
}
