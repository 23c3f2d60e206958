/**
 * Passes: how often a bulk request goes through its jobs, and the cursor that remembers it.
 *
 * Intuition: one pass is usually enough, and its cursor is the store's. But a job is put off while a selected job on
 * another page waits for it or its slot (plan.ts), and a further pass then comes back for it. A retry does the opposite: it takes a
 * parent ahead of its page (../in_flow/lineage.ts), and that page must then leave it out.
 *
 * Invariant: removal.P1. The passes end: after a repeated pass that removes nothing comes the last one, which puts
 * nothing off.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { keysOf, type Step } from "./plan.ts";

/** A cursor has room for so many jobs that were taken ahead. Any others count again, as refused or spared. */
const AHEAD_IN_CURSOR_MAX = 40;
const DIGEST_CHARS = 14;

interface Pass {
  readonly kind: "first" | "repeated" | "last";
  /** The pass before this one has put off a job that waits for its key. */
  readonly hadFollowers?: boolean | undefined;
  hasFollowers?: boolean;
  /** The same for a job that is in no busy tree, and doesn't run. */
  readonly hadWaiting?: boolean | undefined;
  hasWaiting?: boolean;
  /** A job in a busy tree was put off, in this pass or an earlier one, and those trees have not been taken since. */
  hasBusyTrees?: boolean | undefined;
  hasPutOff?: boolean;
  hasRemoved?: boolean;
}

export class Passes {
  /** The store's cursor; undefined: a pass begins. */
  position: string | undefined;
  #pass: Pass = { kind: "first" };
  /** Digests of the ids of jobs that were taken ahead of pages which are still to come. */
  #ahead = new Set<string>();

  constructor(cursor: string | undefined) {
    if (cursor?.startsWith("{")) {
      const { position, pass, ahead } = JSON.parse(cursor);
      [this.position, this.#pass, this.#ahead] = [position, pass, new Set(ahead)];
    } else this.position = cursor;
  }

  wasTakenAhead(id: string): boolean {
    return this.#ahead.size > 0 && this.#ahead.has(digestOfId(id));
  }

  /** After a page: `own` are its jobs, and `ahead` those of later pages that were taken with it. */
  notePage({ own, ahead }: Readonly<Record<"own" | "ahead", readonly { id: string }[]>>): void {
    if (this.#ahead.size > 0) own.forEach(({ id }) => this.#ahead.delete(digestOfId(id)));
    for (const { id } of ahead) this.#ahead.add(digestOfId(id));
  }

  /** Only the first pass counts the jobs that are refused or spared, because later ones meet them again. */
  get isFirst(): boolean {
    return this.#pass.kind === "first";
  }

  get isLast(): boolean {
    return this.#pass.kind === "last";
  }

  get hasPutOff(): boolean {
    return this.#pass.hasPutOff === true;
  }

  /** Tells whether other pages may still have selected jobs that wait for their key. */
  mayHaveFollowers({ isLastPage }: { readonly isLastPage: boolean }): boolean {
    const { hadFollowers = false, hasFollowers = false } = this.#pass;
    return hasFollowers || !isLastPage && (this.isFirst || hadFollowers);
  }

  /** Tells whether other pages may still have selected jobs that would take a free slot, and can't be taken along. */
  mayHaveWaiting({ isLastPage }: { readonly isLastPage: boolean }): boolean {
    const { hadWaiting = false, hasWaiting = false } = this.#pass;
    // The first pass takes no jobs along, because their own pages would count them again.
    if (this.isFirst) return hasWaiting || !isLastPage || this.hasBusyTrees;
    return hasWaiting || !isLastPage && hadWaiting;
  }

  get hasBusyTrees(): boolean {
    return this.#pass.hasBusyTrees === true;
  }

  notePutOff({ known: { job }, isInBusyTree = false }: Step): void {
    this.#pass.hasPutOff = true;
    this.#pass.hasFollowers ||= keysOf(job).awaited.length > 0;
    this.#pass.hasWaiting ||= !isInBusyTree && job.running === null;
    this.#pass.hasBusyTrees ||= isInBusyTree;
  }

  noteBusyTreesTaken(): void {
    this.#pass.hasBusyTrees = false;
  }

  noteRemoved(): void {
    this.#pass.hasRemoved = true;
  }

  /** Goes on behind a page with this cursor of the store. Returns false if the request is complete. */
  advance(position: string | null): boolean {
    this.position = position ?? undefined;
    if (position !== null) return true;
    const {
      hasPutOff,
      hasRemoved,
      hasFollowers: hadFollowers,
      hasWaiting: hadWaiting,
      hasBusyTrees,
    } = this.#pass;
    if (!hasPutOff) return false;
    const kind = hasRemoved || this.isFirst ? "repeated" : "last"; // (removal.P1)
    this.#pass = { kind, hadFollowers, hadWaiting, hasBusyTrees };
    return true;
  }

  /** For the next call, after {@link advance}. */
  get cursor(): string {
    const { position } = this;
    const ahead = this.#ahead.size > 0 ? [...this.#ahead].slice(0, AHEAD_IN_CURSOR_MAX) : undefined;
    const isPlain = position !== undefined && this.isFirst && !this.hasPutOff && !ahead;
    return isPlain ? position : JSON.stringify({ position, pass: this.#pass, ahead });
  }
}

function digestOfId(id: string): string {
  return sha256(id).slice(0, DIGEST_CHARS);
}
