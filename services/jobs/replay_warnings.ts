/**
 * ReplayWarnings: the latest warnings of each handler's replays, for its page and the node's log.
 *
 * Intuition: the lasting record is the job's log. A node only remembers the warnings of the attempts that it has
 * supervised, and a list asks all nodes. Code that isn't fixed warns again, so a restart hides nothing for long.
 * @module
 */
import { REPLAY_WARNING } from "../../actors/job/attempt/error.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { WarningSource } from "../../dispatch/attempts_driver.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { firstChars } from "../../runtime/cut.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** How long a warning is listed after it was last seen, ms. */
const LISTED_MS = 86_400_000;
/** Warnings of one handler in one queue: steps that are named by item give each job other texts. */
const HANDLER_WARNINGS_MAX = 10;
/** Warnings in a node's memory and in a list, and the characters of each: together they bound a message. */
const WARNINGS_MAX = 500;
const TEXT_CHARS_MAX = 1_000;
/** Warnings of one handler in the node's log. */
const LOGGED_MAX = 100;
/** A node that hangs must not hold up the list of handlers. */
const LIST_WAIT = { deadlineMs: 1_000 } as const;

/** The last time that a handler's job in one queue logged a text. */
export interface ReplayWarning {
  readonly handler: string;
  readonly queue: string;
  /** Without `REPLAY_WARNING`. */
  readonly text: string;
  readonly jobId: string;
  readonly seenAtMs: number;
}

export interface ReplayWarningsOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly nodes: Nodes;
  readonly log: Log;
}

type Namespaces = readonly string[] | null;

/** One per node. */
export class ReplayWarnings {
  readonly #nodes: Nodes;
  readonly #lists: Channel<{ readonly namespaces: Namespaces }, readonly ReplayWarning[]>;
  /** The latest first. */
  readonly #seen: ReplayWarning[] = [];
  /** The texts in the node's log, by handler. */
  readonly #logged = new Map<string, Set<string>>();

  constructor(private readonly options: ReplayWarningsOptions) {
    this.#nodes = options.nodes;
    this.#lists = this.#nodes.channel("handlers/replay-warnings", ({ namespaces }) => {
      const sinceMs = options.clock.wallMs() - LISTED_MS;
      return this.#seen.filter((one) => one.seenAtMs > sinceMs && covers(namespaces, one.queue));
    });
  }

  /** `line` begins with `REPLAY_WARNING`. */
  note(line: string, { isRemote, ...source }: WarningSource): void {
    const text = firstChars(line.slice(REPLAY_WARNING.length), TEXT_CHARS_MAX).toWellFormed();
    const warning = { ...source, text, seenAtMs: this.options.clock.wallMs() };
    putFirst(this.#seen, warning);
    if (!isRemote) this.#logOnce(warning);
  }

  /** Those of all nodes that answer, the latest first. Never rejects. */
  async list(namespaces: Namespaces): Promise<readonly ReplayWarning[]> {
    const answers = await Promise.all(
      this.#nodes.all().map((boot) =>
        this.#lists.ask(boot, { namespaces }, LIST_WAIT).catch(fallBackTo([]))
      ),
    );
    const oldestFirst = answers.flat().reverse().sort((a, b) => a.seenAtMs - b.seenAtMs);
    const merged: ReplayWarning[] = [];
    for (const warning of oldestFirst) putFirst(merged, warning);
    return merged;
  }

  #logOnce({ handler, text, jobId }: ReplayWarning): void {
    const logged = this.#logged.get(handler) ?? new Set<string>();
    if (logged.has(text) || logged.size >= LOGGED_MAX) return;
    this.#logged.set(handler, logged.add(text));
    const fields = { event: "handlers.replay-warning", handler, job: jobId };
    this.options.log("warn", REPLAY_WARNING + text, fields);
  }
}

/** Adds `latest` in place of the same warning, or of the oldest one beyond a bound. */
function putFirst(warnings: ReplayWarning[], latest: ReplayWarning): void {
  const own = warnings.filter((one) =>
    one.handler === latest.handler && one.queue === latest.queue
  );
  const replaced = own.find(({ text }) => text === latest.text) ?? own[HANDLER_WARNINGS_MAX - 1] ??
    warnings[WARNINGS_MAX - 1];
  if (replaced !== undefined) warnings.splice(warnings.indexOf(replaced), 1);
  warnings.unshift(latest);
}
