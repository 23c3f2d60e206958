/**
 * Loader: the handlers that a node uses, and their reloads.
 *
 * Intuition: a reload reads the folder, builds a catalog, and starts new code beside the old; only when it runs does it
 * replace the old, at once and for whole handlers. A failure on the way is reported as a problem of its file, and the
 * present handler stays.
 *
 * Invariants: executor.U1. The handlers in use change at once, between two turns. executor.U2. Changes are made one
 * after another.
 * Not here: reading files (catalog/handler_folder.ts), checking handlers (catalog/catalog.ts), running them (pool/).
 * @module
 */
import type { HandlerProblem } from "../dispatch/executor.ts";
import { reportOf } from "../handler/attempt/error_report.ts";
import {
  buildCatalog,
  type Catalog,
  type CatalogRules,
  EMPTY_CATALOG,
  isSameCatalog,
  type ModuleHandler,
} from "./catalog/catalog.ts";
import { canRunInline } from "./catalog/handler_code.ts";
import { describeInProjects } from "./project/project_files.ts";
import { listHandlerFiles, packagesStamp, stampOf } from "./catalog/discovery.ts";
import { type FolderState, HandlerFolder } from "./catalog/handler_folder.ts";
import { loadProblem, readProblem } from "./catalog/load_problem.ts";
import { grantsOf } from "./catalog/permissions.ts";
import { placeHandlers, type Placement } from "./catalog/profiles.ts";
import { InlineHooks } from "./inline_hooks.ts";
import { importInline, type InlineModules } from "./modules/inline_modules.ts";
import type { ExecutorEnv, ExecutorOptions } from "./options.ts";
import type { Pools } from "./pool/pools.ts";
import type { Profile } from "./pool/protocol.ts";

export interface LoaderParts {
  readonly options: ExecutorOptions;
  readonly env: ExecutorEnv;
  readonly pool: Pools;
  /** Names of the built-in handlers, which no file can use. */
  readonly builtin: readonly string[];
}

/** One per node. */
export class Loader {
  readonly #parts: LoaderParts;
  readonly #rules: CatalogRules;
  readonly #folder: HandlerFolder;
  readonly #inlineHooks: InlineHooks;
  #catalog: Catalog = EMPTY_CATALOG;
  #placement: Placement = new Map();
  #inline: InlineModules = new Map();
  #folderProblem: string | null = null;
  #changing: Promise<unknown> = Promise.resolve();
  #profiles = 0;
  #arriving = false;
  readonly #ending = new AbortController();

  constructor(parts: LoaderParts) {
    this.#parts = parts;
    this.#inlineHooks = new InlineHooks(parts.env);
    const { handlersDir, permissionsCap, inlineAllowed, heapMiB } = parts.options;
    const workingDir = Deno.cwd();
    this.#rules = {
      builtinNames: new Set([...parts.builtin, ...parts.options.own?.keys() ?? []]),
      cap: permissionsCap === null ? null : grantsOf(permissionsCap, workingDir),
      inlineAllowed: new Set(inlineAllowed),
      defaults: parts.options.handlerDefaults,
      workingDir,
      checkSchedule: (handler) => parts.env.checkHandler?.(handler, () => this.#arrived()) ?? [],
    };
    const { clock, log } = parts.env;
    const warn = (warning: string) =>
      log("warn", "the handlers folder has too many files", {
        event: "handlers.warning",
        file: handlersDir,
        warning,
      });
    this.#folder = new HandlerFolder({
      clock,
      list: () =>
        listHandlerFiles(handlersDir, warn).catch((error) => {
          const isUnused = parts.options.handlersDirOptional &&
            this.#folder.state.found.length === 0;
          if (isUnused && error instanceof Deno.errors.NotFound) return [];
          throw error;
        }),
      stampOf,
      packages: () => packagesStamp(handlersDir),
      read: (files, listener) =>
        describeInProjects(files, listener, {
          clock,
          heapMiB,
          cap: this.#rules.cap,
          signal: this.#ending.signal,
        }),
      explain: readProblem,
    }, () => this.#arrived());
  }

  /** The handlers in use, by name. */
  get modules(): Catalog["modules"] {
    return this.#catalog.modules;
  }

  /** The problems of files, and of the folder. */
  get problems(): readonly HandlerProblem[] {
    if (this.#folderProblem === null) return this.#catalog.problems;
    const file = this.#parts.options.handlersDir;
    const folder = { file, problem: this.#folderProblem, handler: null, names: [] };
    return [folder, ...this.#catalog.problems];
  }

  /** Files that are still being read. */
  get loading(): readonly string[] {
    return this.#folder.state.loading;
  }

  /** The profiles of handlers that run in sandboxes. */
  get placement(): Placement {
    return this.#placement;
  }

  /** The code of those that run in this process. */
  get inline(): InlineModules {
    return this.#inline;
  }

  /** Scans the folder; resolves when its handlers are in use, except for slow files. */
  reload(): Promise<void> {
    return this.#next(async () => {
      const { problem, packagesChanged, ...state } = await this.#folder.scan();
      this.#folderProblem = problem;
      await this.#adopt(state, { fresh: packagesChanged });
    });
  }

  /** Stops reading and starting code; resolves after the `onStop` of inline handlers. */
  close(): Promise<void> {
    this.#ending.abort();
    return this.#inlineHooks.close();
  }

  /** Puts files into use that were read late, or are no longer refused; several at the same time are one change. */
  #arrived(): void {
    if (this.#arriving) return;
    this.#arriving = true;
    void this.#next(() => {
      this.#arriving = false;
      const { found } = this.#folder.state;
      const same = isSameCatalog(buildCatalog(found, this.#rules, this.#catalog), this.#catalog);
      return same ? Promise.resolve() : this.#adopt({ found }, { fresh: false });
    });
  }

  /** One change after another (executor.U2), until the end. */
  #next(change: () => Promise<void>): Promise<void> {
    const changed = this.#changing.then(() => this.#ending.signal.aborted ? undefined : change());
    this.#changing = changed.catch(() => {});
    return changed;
  }

  /** Puts the found handlers into use if their code starts; otherwise they are refused, and the catalog is built again. */
  async #adopt(
    { found }: Pick<FolderState, "found">,
    { fresh }: { readonly fresh: boolean },
  ): Promise<void> {
    if (this.#ending.signal.aborted) return;
    const catalog = buildCatalog(found, this.#rules, this.#catalog);
    const started = await this.#start([...catalog.modules.values()], fresh);
    if (started.refused.size > 0) {
      this.#folder.refuse(started.refused);
      return await this.#adopt(this.#folder.state, { fresh });
    }
    if (this.#ending.signal.aborted) return;
    this.#catalog = catalog; // (executor.U1)
    this.#inline = started.inline;
    this.#inlineHooks.retain(started.inline);
    this.#placement = started.placement;
    this.#parts.pool.retain(profilesOf(started.placement));
    this.#log();
    this.#parts.env.loaded?.();
  }

  /**
   * Starts the code of `handlers` beside the running one; `refused` gets the files whose code does not start, with the
   * reasons.
   */
  async #start(handlers: readonly ModuleHandler[], fresh: boolean): Promise<{
    readonly inline: InlineModules;
    readonly placement: Placement;
    readonly refused: ReadonlyMap<string, string>;
  }> {
    const { pool, options: { sandboxes } } = this.#parts;
    const refused = new Map<string, string>();
    if (sandboxes === 0) return { inline: new Map(), placement: new Map(), refused };
    const refuse = ({ info: { file }, url }: ModuleHandler, error: unknown) =>
      refused.set(file, loadProblem(reportOf(error), { file, url }));
    const isInline = ({ info, code }: ModuleHandler) =>
      info.isolation === "inline" && canRunInline(code);
    const inline = await importInline(
      handlers.filter(isInline),
      this.#inline,
      refuse,
    );
    const placement = placeHandlers(handlers.filter((one) => !isInline(one)), {
      before: this.#placement,
      fresh,
      nextId: () => String(++this.#profiles),
    });
    if (refused.size > 0 || this.#ending.signal.aborted) return { inline, placement, refused };
    const [started] = await Promise.all([
      this.#inlineHooks.start(inline),
      pool.prepare(profilesOf(placement), { fresh }),
    ]);
    return { inline: started, placement, refused };
  }

  /** Logs what an operator has to know about a change. */
  #log(): void {
    const { log } = this.#parts.env;
    const { modules } = this.#catalog;
    const { problems } = this;
    for (const { info: { name, file, warnings = [] }, reduced } of modules.values()) {
      for (const warning of warnings) {
        log("warn", "a handler file has a setting that may be a mistake", {
          event: "handlers.warning",
          file,
          warning,
        });
      }
      if (reduced.length === 0) continue;
      log("warn", "the permissions cap removes permissions that a handler declares", {
        event: "handlers.capped",
        name,
        file,
        kinds: reduced,
      });
    }
    for (const { file, problem, handler } of problems) {
      log("error", "a handler file cannot be used", {
        event: "handlers.unusable",
        file,
        problem,
        ...(handler !== null && { still: handler }),
      });
    }
    log("info", "handlers loaded", {
      event: "handlers.loaded",
      handlers: [...this.#parts.builtin, ...modules.keys()].join(" "),
      files: [...modules.keys()].join(" "),
      problems: problems.length,
    });
  }
}

/** Each once. */
function profilesOf(placement: Placement): Profile[] {
  return [...new Set(Array.from(placement.values(), ({ profile }) => profile))];
}
