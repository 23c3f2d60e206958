/**
 * EmittingWorker: speaks the worker protocol to a real node, so that a test decides what each write of a stream has.
 * @module
 */
import assert from "node:assert/strict";
import type { Client } from "./client.ts";
import { eventually } from "./eventually.ts";
import type { Answer, Json } from "./protocol_node.ts";

/** It holds one attempt at a time. */
export class EmittingWorker {
  readonly #worker: Json;
  #polls = 0;
  #token = "";
  #entries = 0;

  constructor(private readonly client: Client, handler: string) {
    this.#worker = { id: crypto.randomUUID(), leaseMs: 3_600_000, handlers: [{ name: handler }] };
  }

  /** Waits for the next attempt. */
  async take(): Promise<Answer["attempts"][number]> {
    const attempt = await eventually(async () => {
      const poll = { number: ++this.#polls, free: 1, waitMs: 1_000 };
      return (await this.#work({ poll }))?.attempts[0];
    }, { what: "an attempt" });
    [this.#token, this.#entries] = [attempt.token, 0];
    return attempt;
  }

  /** Sends each value in a report of its own. */
  async emit(name: string, values: readonly unknown[]): Promise<void> {
    for (const value of values) {
      const entries = [{ name, turn: 1, value: JSON.stringify(value) }];
      await this.report({ kind: "emit", first: ++this.#entries, entries });
    }
  }

  /** Emits the values, and stores the step with `result`. */
  async step(name: string, values: readonly unknown[], result: unknown = null): Promise<void> {
    await this.emit(name, values);
    const text = JSON.stringify(result);
    await this.report({ kind: "step", name, turn: 1, result: text, emitted: this.#entries });
  }

  fail(): Promise<void> {
    const error = { name: "Error", message: "as planned" };
    return this.report({ kind: "failed", error, retryable: false });
  }

  async report(report: Json): Promise<void> {
    const { verdict, message } = await eventually(async () => {
      const answer = await this.#work({ reports: [{ token: this.#token, ...report }] });
      return answer?.verdicts.find(({ verdict }) => verdict !== "retry");
    }, { what: `a verdict on ${report.kind}` });
    assert.equal(verdict, "ok", message);
  }

  async #work(request: Json): Promise<Answer | undefined> {
    const json = { worker: this.#worker, ...request };
    const { status, body } = await this.client.send<Answer>("/work", { json });
    assert.ok([200, 503, 504].includes(status), JSON.stringify(body));
    return status === 200 ? body : undefined;
  }
}
