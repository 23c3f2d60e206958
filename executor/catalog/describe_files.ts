/**
 * DescribeFiles: describes handler files in temporary processes.
 *
 * Intuition: a handler's top level may do anything that it declares, so it is run where it can do no harm: in a sandbox
 * of its own, in a process without attempts. Most files are described there together. One that is late, or was being
 * read when the process died, is read again in a process of its own: there it has time, delays no other file, and if
 * that process dies, too, the file is the cause.
 *
 * Not here: checking the results (catalog.ts).
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { HostLimits } from "../host/events.ts";
import { HostProcess } from "../pool/host_process.ts";
import type { Project } from "../project/project.ts";
import type { DescribeResult, HostEvent } from "../pool/protocol.ts";
import type { HandlerFile } from "./discovery.ts";
import type { HandlerCode } from "./handler_code.ts";
import type { PermissionSet } from "./permissions.ts";

/** The result of reading one file; `lost`: it ended its process. */
export type ReadResult = DescribeResult | { readonly kind: "lost"; readonly why: string };

/** Called when the reading of a file begins, ms, wall clock of its process, and with the result. */
export interface ReadListener {
  begun(file: HandlerFile, atMs: number): void;
  /** Its imports take long to download: the reload need not wait for it. */
  late(file: HandlerFile): void;
  read(file: HandlerFile, result: ReadResult): void;
}

export interface DescribingOptions {
  readonly clock: Clock;
  readonly heapMiB: number;
  /** Ends all processes: files that were not read by then are lost. */
  readonly signal: AbortSignal;
  /** The maximum permissions of any file. */
  readonly cap: PermissionSet | null;
  /** The project whose packages they import. */
  readonly project: Project;
  /** Their modules, as far as they were compiled beforehand. */
  readonly code: HandlerCode;
}

/** Files read in a process of their own at the same time, ~70 MB each. */
const ISOLATED_MAX = 6;
/** In a process of its own, a file whose imports are not loaded after this long is late, ms. */
const LATE_MS = 2_500;

/** Describes `files`; resolves when each was read. */
export function describeFiles(
  files: readonly HandlerFile[],
  listener: ReadListener,
  options: DescribingOptions,
): Promise<void> {
  return new DescribeRun(listener, options).all(files);
}

class DescribeRun {
  readonly #listener: ReadListener;
  readonly #options: DescribingOptions;
  readonly #late: HandlerFile[] = [];
  readonly #isolated: Promise<void>[] = [];
  #isolatedNow = 0;

  constructor(listener: ReadListener, options: DescribingOptions) {
    this.#listener = listener;
    this.#options = options;
  }

  /** All together, as long as some are not late; then the rest one by one. */
  async all(files: readonly HandlerFile[]): Promise<void> {
    let left = files;
    while (left.length > 0) {
      const { unread, suspects } = await this.#inHost(left, { alone: false });
      // A process that does not even start says nothing about any of them.
      const apart = suspects.length > 0 ? suspects : unread;
      for (const file of apart) this.#readIsolated(file);
      left = unread.filter((file) => !apart.includes(file));
    }
    while (this.#isolated.length > 0) await Promise.all(this.#isolated.splice(0));
  }

  #readIsolated(file: HandlerFile): void {
    this.#late.push(file);
    if (this.#isolatedNow >= ISOLATED_MAX) return;
    this.#isolatedNow++;
    this.#isolated.push(this.#runIsolated());
  }

  async #runIsolated(): Promise<void> {
    for (let file = this.#late.shift(); file !== undefined; file = this.#late.shift()) {
      const { unread, why } = await this.#inHost([file], { alone: true });
      if (unread.length > 0) this.#listener.read(file, { kind: "lost", why });
    }
    this.#isolatedNow--;
  }

  /** The work of one process; resolves when it has ended, with the files that it did not read and those being read then. */
  #inHost(files: readonly HandlerFile[], { alone }: { readonly alone: boolean }): Promise<{
    readonly unread: readonly HandlerFile[];
    readonly suspects: readonly HandlerFile[];
    readonly why: string;
  }> {
    const { clock, heapMiB, cap, project, code, signal } = this.#options;
    if (signal.aborted) {
      return Promise.resolve({ unread: files, suspects: files, why: "the node is stopping" });
    }
    const unread = new Map(files.map((file) => [file.url, file]));
    const begun = new Set<HandlerFile>();
    const timer = clock.after(LATE_MS, () => {
      for (const file of unread.values()) if (alone && !begun.has(file)) this.#listener.late(file);
    });
    for (const file of files) this.#listener.begun(file, clock.wallMs());
    const hear = (event: HostEvent): void => {
      if (event.kind === "describe-ended") return process.kill();
      const file = "url" in event ? unread.get(event.url) : undefined;
      if (file === undefined) return;
      if (event.kind === "describing") {
        begun.add(file);
        this.#listener.begun(file, event.atMs);
      } else if (event.kind === "described") {
        begun.delete(file);
        unread.delete(file.url);
        if (event.result.kind === "late" && !alone) this.#readIsolated(file);
        else this.#listener.read(file, event.result);
      }
    };
    let process: HostProcess;
    const kill = () => process.kill();
    signal.addEventListener("abort", kill);
    return new Promise((resolve) => {
      process = new HostProcess(limitsOf(heapMiB), {
        clock,
        project,
        listener: {
          up: () => process.send({ kind: "describe", urls: [...unread.keys()], alone, cap, code }),
          reported: (batch) => batch.forEach(hear),
          down: ({ description: why }) => {
            timer.cancel();
            signal.removeEventListener("abort", kill);
            resolve({ unread: [...unread.values()], suspects: [...begun], why });
          },
        },
      });
    });
  }
}

/** For a host that runs no attempts. */
function limitsOf(heapMiB: number): HostLimits {
  return {
    size: { active: 0, spare: 0 },
    sandboxesMax: 0,
    warmProfilesMax: 0,
    recycleAfter: 1,
    heapMiB,
    solo: false,
    retiringMax: 0,
  };
}
