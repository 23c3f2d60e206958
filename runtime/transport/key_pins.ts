/**
 * KeyPins: binds each node's name to the key that uses it.
 *
 * Intuition: a connection authenticates a key, but the name in a message is only a claim. The first key that uses a
 * name keeps it while its messages go on, and a minute longer: another key that claims the same name meanwhile is
 * refused. A program whose key was replaced waits that minute.
 *
 * Invariant: transport.K1. At any time a name belongs to one key.
 * @module
 */
import { TRANSPORT_KEY_HELD_MS, TRANSPORT_KEYS_HELD_MAX } from "../limits.ts";

interface Pin {
  readonly key: string;
  heardMs: number;
}

export class KeyPins {
  readonly #holders = new Map<string, Pin>();

  /** True when `key` may use `name` at `nowMs` (monotonic), which is then pinned to it (transport.K1). */
  admit(name: string, key: string, nowMs: number): boolean {
    const holder = this.#holders.get(name);
    if (holder?.key === key) {
      holder.heardMs = nowMs;
      return true;
    }
    if (holder !== undefined && nowMs - holder.heardMs < TRANSPORT_KEY_HELD_MS) return false;
    if (this.#holders.size >= TRANSPORT_KEYS_HELD_MAX) {
      for (const oldest of this.#holders.keys()) {
        this.#holders.delete(oldest);
        break;
      }
    }
    this.#holders.set(name, { key, heardMs: nowMs });
    return true;
  }
}
