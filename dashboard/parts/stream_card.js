/**
 * StreamCard: what a job's steps have emitted, as text that grows, and that a discard takes back.
 * @module
 */
import { badge, card, copyButton, el, empty, show } from "./dom.js";
import { StepText } from "./step_text.js";
import { Tail } from "./tail.js";

/** @import * as api from "../api_types.ts" */
/** @import { StreamEvent } from "./job_feed.js" */

export class StreamCard {
  /** In the order of their first chunks. @type {Map<string, StepText>} */
  #steps = new Map();
  #live = badge("live", "running");
  #broken = el("p", { class: "muted card-foot" });
  #none = empty(
    "No text",
    "What was emitted has been taken back, because its step failed or is run again.",
  );

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.tail = new Tail({ role: "region", label: "Stream" }, signal);
    const text = () => Array.from(this.#steps.values(), ({ text }) => text).join("\n\n");
    const aside = el("div", { class: "row" }, this.#live, copyButton(text, "the text"));
    this.node = card("Stream", { aside }, this.tail.node, this.#none, this.#broken);
    this.#none.hidden = true;
  }

  /** @param {api.Job} job */
  update({ state, finishedAt }) {
    this.#live.hidden = state !== "running";
    if (finishedAt === null) this.tail.expectMore();
  }

  /** @param {StreamEvent[]} events */
  take(events) {
    /** Each step's text is changed once, and what is discarded at once is never drawn. @type {Map<string, unknown[]>} */
    const added = new Map();
    for (const { kind, data: { step, value } } of events) {
      if (kind === "chunk" && step !== null) {
        if (!added.has(step)) added.set(step, []);
        added.get(step)?.push(value);
      } else if (kind === "discard") {
        for (const name of step === null ? [...this.#steps.keys(), ...added.keys()] : [step]) {
          this.#steps.get(name)?.node.remove();
          this.#steps.delete(name);
          added.delete(name);
        }
      }
    }
    for (const [step, values] of added) this.#textOf(step).add(values);
    const { kind, data } = events[events.length - 1];
    show(
      this.#broken,
      kind === "bye" && `The stream broke off (${data.detail}). The page tries again.`,
    );
    if (!events.some(({ kind }) => kind === "chunk" || kind === "discard")) return;
    this.#none.hidden = this.#steps.size > 0;
    this.tail.node.hidden = this.#steps.size === 0;
  }

  /** @param {string} step */
  #textOf(step) {
    const known = this.#steps.get(step);
    if (known !== undefined) return known;
    const text = new StepText(step);
    this.#steps.set(step, text);
    this.tail.content.append(text.node);
    return text;
  }
}
