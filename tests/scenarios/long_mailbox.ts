/**
 * LongMailbox: numbered signals for a job of the handler `mailbox`, on real nodes.
 * @module
 */
import assert from "node:assert/strict";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { ask } from "./mixed_traffic.ts";

export class LongMailbox {
  #sent = 0;
  #taken = 0;

  constructor(private readonly id: string) {}

  get unread(): number {
    return this.#sent - this.#taken;
  }

  /** Sends so many new signals, behind a repetition of each fifth earlier one. */
  async add(client: Client, count: number): Promise<void> {
    const earlier = this.#sent;
    this.#sent += count;
    for (let n = 0; n < this.#sent; n++) {
      if (n >= earlier || n % 5 === 0) await this.#signal(client, "add", `${n}`.padEnd(1_000, "é"));
    }
    await this.#untilTaken(client);
  }

  async take(client: Client, count: number): Promise<void> {
    this.#taken += count;
    await this.#signal(client, "go", count);
    await this.#untilTaken(client);
  }

  /** Fails unless the job has got each signal once, and in order. */
  async end(client: Client): Promise<void> {
    await this.take(client, this.unread);
    await this.#signal(client, "go", 0);
    const { result } = await client.reach(this.id, "completed");
    assert.deepEqual(result, Array.from({ length: this.#sent }, (_, n) => n));
  }

  async #signal(client: Client, name: "add" | "go", json: string | number): Promise<void> {
    const key = name === "add" ? parseInt(`${json}`) : `${json}-to-${this.#taken}`;
    const init = { json, headers: { "idempotency-key": `${key}` } };
    const path = `/job/${this.id}/signal/${name}`;
    const { status, body } = await untilAvailable(() => client.send(path, init));
    assert.ok(status < 300, JSON.stringify(body));
  }

  async #untilTaken(client: Client): Promise<void> {
    const { unread } = this;
    await eventually(async () => {
      const { signals } = await ask(client, `GET /job/${this.id}/timeline`);
      return (signals as unknown[]).length === unread || undefined;
    }, { what: `${unread} unread signals` });
  }
}
