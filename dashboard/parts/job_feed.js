/**
 * JobFeed: the connection of a job's page. It reads the job's stream while that may grow, and otherwise its events.
 *
 * Intuition: browsers open only six connections to a host, so a page takes one. A stream ends with its job. If the job
 * changes after that, as by a retry, the stream is read on from its last event. Both have values, so a key from which
 * those are hidden gets no connection.
 * @module
 */
import { part } from "../api.js";
import { followOne } from "../live.js";
import { areValuesHidden } from "../settings.js";

/** @import * as api from "../api_types.ts" */
/** @import { ServerEvent } from "../api.js" */

/**
 * An event of a stream. A `chunk` has a step and a value; a `discard` has a step, or null for all steps; a `bye` has
 * a detail.
 * @typedef {ServerEvent<{step: string | null, value?: unknown, detail?: string}>} StreamEvent
 */

export class JobFeed {
  #readsStream = false;
  #connection = new AbortController();
  #version = 0;
  /** The job's version when its stream was last opened. @type {number | null} */
  #streamVersion = null;
  /** @type {string | null} */
  #lastId = null;

  /**
   * @param {import("../app.js").Page} page
   * @param {{onChange: () => void, onChunks: (events: StreamEvent[]) => void}} listeners
   */
  constructor({ params: [id], signal }, listeners) {
    this.path = `/job/${part(id)}`;
    this.signal = signal;
    this.listeners = listeners;
    if (!areValuesHidden()) this.#followEvents();
  }

  /** Whether it tells every change of the job. Otherwise the page must look for itself. */
  get tellsChanges() {
    return !this.#readsStream && !areValuesHidden();
  }

  /**
   * Goes over to the stream if that may have something new.
   * @param {api.Job} job
   */
  adjust({ version, stream }) {
    if (areValuesHidden()) return;
    this.#version = version;
    // What was read of a stream that has gone must be discarded.
    const hasStream = stream !== undefined || this.#lastId !== null;
    if (hasStream && !this.#readsStream && version !== this.#streamVersion) this.#followStream();
  }

  #followEvents() {
    followOne(`${this.path}/events`, {
      signal: this.#replaceConnection(),
      onEvents: (events) => {
        const isKnown = events.every(({ data }) => data.version <= this.#version);
        if (!isKnown) this.listeners.onChange();
      },
    });
  }

  async #followStream() {
    this.#readsStream = true;
    this.#streamVersion = this.#version;
    await followOne(`${this.path}/stream`, {
      signal: this.#replaceConnection(),
      after: this.#lastId,
      onEvents: (/** @type {StreamEvent[]} */ events) => this.#take(events),
    });
    this.#readsStream = false;
    if (this.signal.aborted) return;
    this.#followEvents();
    this.listeners.onChange();
  }

  /** @param {StreamEvent[]} events */
  #take(events) {
    this.listeners.onChunks(events);
    for (const { kind, id } of events) {
      this.#lastId = id ?? this.#lastId;
      if (kind === "job") this.listeners.onChange();
      if (kind === "end") this.#connection.abort();
    }
  }

  #replaceConnection() {
    this.#connection.abort();
    this.#connection = new AbortController();
    return AbortSignal.any([this.signal, this.#connection.signal]);
  }
}
