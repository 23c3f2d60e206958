/**
 * Boot: called by a sandbox's generated entry module. Locks the realm, loads the handlers, then serves the host.
 *
 * Intuition: the text of the handlers' files comes with the first message, as it was when they were known to work; no
 * read permission is needed, and each fails separately. Host and sandbox exchange messages on a private port
 * (host_port.ts).
 * @module
 */
import { preventResends } from "../../runtime/http/resends_driver.ts";
import { watchFetches } from "../silent_fetches.ts";
import { returnMemoryWhenIdle } from "../idle_memory.ts";
import { checkedRun } from "../../handler/attempt/payload_schema.ts";
import { Map } from "../../handler/attempt/primordials.ts";
import type { HandlerCode } from "../catalog/handler_code.ts";
import { BEAT_EVERY_MS, ClaimTable } from "../pool/claims.ts";
import { LastLines } from "../pool/last_lines.ts";
import { definitionOf, fileExports } from "../catalog/file_exports.ts";
import type { HookedFile, Starter } from "../file_hooks.ts";
import type { LateCallEvent, Profile } from "../pool/protocol.ts";
import { type FileImport, importFile, useCompiled } from "../modules/compiled_modules.ts";
import { softenEnvironment } from "./environment.ts";
import { hostPort } from "./host_port.ts";
import type { ModuleOptions } from "../modules/module_hooks.ts";
import { serveModules } from "../modules/recorded_modules.ts";
import { ReportBuffer } from "./report_buffer.ts";
import { type LoadedHandler, Runner } from "./runner.ts";
import { redirectOutput } from "./output.ts";
import { lockDown } from "./lock_down.ts";
import { codeSpans } from "../../handler/attempt/otel_spans.ts";
import { type HookEvent, SandboxHooks } from "./sandbox_hooks.ts";

const MIB = 1024 * 1024;

/** The host's first message. */
export interface BootMessage {
  readonly port: MessagePort;
  readonly memory: SharedArrayBuffer;
  readonly lastLines: SharedArrayBuffer;
  readonly handlers: Profile["modules"];
  readonly code: HandlerCode;
  /** See {@link ModuleOptions}. */
  readonly modules: ModuleOptions;
  /** Names of the environment variables that handlers may read. */
  readonly variables: readonly string[];
}

/** What a sandbox tells its host apart from attempts. `stopped` answers the host's second message, `stop`. */
export type LifeEvent =
  | { readonly kind: "up" }
  | { readonly kind: "stopped" }
  | HookEvent
  | LateCallEvent;

/** Serves the handlers of `files`. */
export function boot(files: readonly FileImport[]): void {
  const scope = globalThis as unknown as DedicatedScope;
  const post = scope.postMessage.bind(scope);
  const hooks = new SandboxHooks(post);
  scope.addEventListener("message", ({ data }) => {
    if (data === "stop") void hooks.stop().then(() => post({ kind: "stopped" }));
    else void start(data, { files, hooks, post }).then(() => post({ kind: "up" }));
  });
}

/** The used part of a sandbox's global scope. */
interface DedicatedScope {
  postMessage(message: LifeEvent): void;
  addEventListener(
    type: "message",
    listener: (event: MessageEvent<BootMessage | "stop">) => void,
  ): void;
}

async function start(
  message: BootMessage,
  { files, hooks, post }: {
    readonly files: readonly FileImport[];
    readonly hooks: SandboxHooks;
    readonly post: (event: LifeEvent) => void;
  },
) {
  const { port, memory, lastLines, code, modules, variables } = message;
  const { setImmediate } = globalThis;
  const handlers = new Map<string, LoadedHandler>();
  const table = new ClaimTable(memory);
  const outbox = new ReportBuffer((flush) => setImmediate(flush), new LastLines(lastLines));
  const runner = new Runner({
    table,
    handlers,
    reports: outbox,
    spans: codeSpans(),
    onLateCall: (call) => post({ kind: "late-call", ...call }),
  });
  const isBusy = () => runner.load > 0;
  const historyPassed = returnMemoryWhenIdle({ worked: () => runner.begun, isBusy });
  const serve = hostPort(port, { runner, outbox, historyPassed, wake: heartbeat(table, isBusy) });
  redirectOutput({
    line: (parts) =>
      hooks.running && !isBusy() ? hooks.printLine(parts) : runner.consoleLine(parts),
    text: (text) => hooks.running && !isBusy() ? hooks.print(text) : runner.printed(text),
  });
  lockDown();
  preventResends(() => runner.isAtMostOnce);
  watchFetches(() => runner.fetches);
  softenEnvironment(variables);
  addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    runner.uncaught(event.reason, "unhandled rejection");
  });
  addEventListener("error", (event) => {
    event.preventDefault();
    runner.uncaught(event.error ?? event.message, "uncaught error");
  });
  serveModules(code.texts, modules);
  await useCompiled(code);
  // Together, because each waits only for its own top level.
  await Promise.all(files.map(async (file) => {
    const handlerOf = await loadFile(file, (hooked) => hooks.start(hooked));
    for (const { name, url } of message.handlers) {
      if (url === file[0]) handlers.set(name, handlerOf(name));
    }
  }));
  serve();
}

/**
 * Shows the host that the event loop turns, and the memory in use. The returned function starts the beats, which go on
 * while `isBusy`: an idle sandbox does not wake up for them.
 */
function heartbeat(table: ClaimTable, isBusy: () => boolean): () => void {
  const { setTimeout } = globalThis;
  const { memoryUsage } = Deno;
  const { round } = Math;
  const { now } = Date;
  let beating = false;
  const beat = () => {
    beating = isBusy();
    if (!beating) return;
    setTimeout(beat, BEAT_EVERY_MS);
    table.beat();
    const { heapUsed, external } = memoryUsage();
    table.sampleHeap(round((heapUsed + external) / MIB));
  };
  return () => {
    if (beating) return;
    beating = true;
    // Independent of the attempt's start, so that the memory of short attempts is sampled, too.
    setTimeout(beat, BEAT_EVERY_MS - now() % BEAT_EVERY_MS);
  };
}

/** Imports a file and runs its `onStart`; the result gives its handlers by name. */
async function loadFile(
  file: FileImport,
  start: (file: HookedFile) => Promise<Starter>,
): Promise<(name: string) => LoadedHandler> {
  try {
    const exported = fileExports(await importFile(file));
    const afterStart = await start({ ...exported, url: file[0] });
    return (name) => {
      try {
        const definition = definitionOf<Loaded>(exported, name);
        const run = afterStart(checkedRun(definition));
        const { bigint, unwind, retry } = definition;
        return { kind: "loaded", url: file[0], bigint, unwind, retry, run };
      } catch (error) {
        return { kind: "failed", error };
      }
    };
  } catch (error) {
    return () => ({ kind: "failed", error });
  }
}

type Loaded = LoadedHandler & { kind: "loaded" };
