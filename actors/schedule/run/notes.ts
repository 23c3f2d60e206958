/**
 * Notes: the results of one transition of a schedule so far, to be committed together.
 * @module
 */
import type { AtomicWrites, ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import type { AlertEvent, ReportEvents } from "../../alert/event.ts";
import { type Decision, encodeEntry, LEDGER_STREAM } from "../ledger.ts";

/** Writes to commit with the state: new actors, alert events, lines of the ledger, and another spec. */
export class Notes {
  readonly inserts: Omit<Draft, "shard">[] = [];
  readonly events: AlertEvent[] = [];
  /** The spec's text; undefined: it stays. */
  body: string | undefined;
  readonly #lines: string[] = [];

  constructor(private readonly context: ReducerContext, private readonly report: ReportEvents) {}

  /** Records a decision about a nominal time. */
  decided(
    { atMs, dueAtMs }: { readonly atMs: number; readonly dueAtMs: number },
    decision: Decision,
    jobId: string | null = null,
  ): void {
    const { node, nowMs } = this.context;
    const entry = { nominalAtMs: atMs, dueAtMs, decision, jobId, node, atMs: nowMs };
    this.#lines.push(encodeEntry(entry));
  }

  /** True when a decision was recorded. */
  get hasLines(): boolean {
    return this.#lines.length > 0;
  }

  /** All writes. */
  get carries(): AtomicWrites {
    const reports = this.events.length === 0 ? [] : this.report(this.events, this.context);
    const inserts = [...reports, ...this.inserts];
    return {
      ...(this.body !== undefined && { body: this.body }),
      ...(inserts.length > 0 && { inserts }),
      ...(this.hasLines && { lines: { stream: LEDGER_STREAM, texts: this.#lines } }),
    };
  }
}
