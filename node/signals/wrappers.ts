/**
 * Wrappers: the processes that `npx` and `deno task` leave above the node.
 *
 * Intuition: users who start a node in the background by such a command only know the command's process. `npx` ends by
 * a signal without passing it on, and SIGKILL is never passed on: the node would run on unnoticed, and keep its store
 * and its port. So the node must detect the end of a wrapper.
 *
 * Invariants: node.W1. No other process counts: the shell, terminal, `nohup` or service that started the wrappers may
 * end.
 * node.W2. An end is reported together with whether a SIGHUP came meanwhile, which is the sign of a closed terminal.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";

/** A process above the node that was started in its place. */
export interface Wrapper {
  readonly pid: number;
  readonly name: "deno task" | "npx" | "orrery";
}

/** The processes of the machine. */
export interface Processes {
  /** One process per line: its id, its parent's, its command; empty where `ps` is missing. */
  list(): Promise<string>;
  exists(pid: number): boolean;
}

interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/** How often the wrappers are checked, ms. */
const LOOK_EVERY_MS = 250;
/** `deno task`, or npm's program that starts Deno. */
const TASK = /^(\S*node )?\S*deno( -\S+)* task /;
/** The program that npm starts, where it can't become the node itself (bin/orrery.cjs). */
const LAUNCHER = /^\S*node \S*orrery(\.cjs)? /;
/** npm runs the programs of packages in a shell, which some shells leave to the program. */
const SHELL = /^\S*sh -c /;
/** How `npx deno…` names itself; without a name after `exec` it runs a shell's line, which may leave processes behind. */
const NPX = /^npm exec (deno|orrery)/;
/** The same, directly above a node that the launcher became. */
const NPX_OF_LAUNCHER = /^npm exec orrery/;

/** The wrappers of process `pid`, innermost first. */
export function wrappersOf(listing: string, pid: number): Wrapper[] {
  const processes = new Map<number, ProcessEntry>();
  for (const [, id, parent, command = ""] of listing.matchAll(/^ *(\d+) +(\d+) +(.*)$/gm)) {
    processes.set(Number(id), { pid: Number(id), parent: Number(parent), command });
  }
  const above = (one: ProcessEntry | undefined) => one && processes.get(one.parent);
  const found: Wrapper[] = [];
  let next = above(processes.get(pid));
  if (next !== undefined && LAUNCHER.test(next.command)) {
    found.push({ pid: next.pid, name: "orrery" });
    next = above(next);
  }
  for (; next !== undefined && TASK.test(next.command); next = above(next)) {
    found.push({ pid: next.pid, name: "deno task" });
  }
  const shell = next !== undefined && SHELL.test(next.command) ? next : undefined;
  const npx = shell === undefined ? next : above(shell);
  const isNpx = found.length === 0 ? NPX_OF_LAUNCHER : NPX;
  if (npx === undefined || !isNpx.test(npx.command)) return found; // (node.W1)
  return [...found, ...[shell ?? [], npx].flat().map(({ pid }) => ({ pid, name: "npx" as const }))];
}

/** Detects the end of wrappers. */
export class WrapperWatch {
  #hungUp = false;

  constructor(
    private readonly options: {
      readonly clock: Clock;
      readonly processes: Processes;
      /** The process whose wrappers are watched. */
      readonly pid: number;
      /** Called with the outermost of those that ended together (node.W2). */
      readonly ended: (wrapper: Wrapper, how: { readonly hungUp: boolean }) => void;
    },
  ) {}

  /** The watched process got a SIGHUP. */
  hangUp(): void {
    this.#hungUp = true;
  }

  /** Watches until no wrapper is left. */
  async watch(): Promise<void> {
    const { processes, pid, ended } = this.options;
    let wrappers = wrappersOf(await processes.list(), pid);
    while (wrappers.length > 0) {
      await delay(LOOK_EVERY_MS, { clock: this.options.clock });
      if (!this.#hungUp && wrappers.every((one) => processes.exists(one.pid))) continue;
      // By then the process has received the signal that ended them, if any, and their children have a new parent.
      await delay(LOOK_EVERY_MS, { clock: this.options.clock });
      const hungUp = this.#hungUp;
      this.#hungUp = false;
      const left = wrappersOf(await processes.list(), pid);
      const gone = wrappers.findLast((one) => !left.some((other) => other.pid === one.pid));
      if (gone !== undefined) ended(gone, { hungUp });
      wrappers = left;
    }
  }
}
