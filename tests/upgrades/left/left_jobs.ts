/**
 * LeftJobs: leaves a job of each kind waiting on a release, and checks how they go on after the upgrade.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../../scenarios/mixed_traffic.ts";
import type { Client } from "../../support/client.ts";
import { eventually } from "../../support/eventually.ts";
import type { Workspace } from "../../support/workspace.ts";
import { finishHeld, isHeld, untilEndedOrHeld } from "./held.ts";
import { LEFT_KINDS, type LeftKind } from "./kinds.ts";

interface LeftJob extends LeftKind {
  /** Also the name of its handler. */
  readonly id: string;
}

export class LeftJobs {
  readonly #jobs: readonly LeftJob[];

  constructor(private readonly client: Client, { isTypeScript = true, kinds = LEFT_KINDS } = {}) {
    this.#jobs = Object.entries(kinds)
      .filter(([, kind]) => isTypeScript || !kind.isTypeScript)
      .map(([name, kind]) => ({ ...kind, id: `left.${name}` }));
  }

  /** On the release. */
  async leave(): Promise<void> {
    await ask(this.client, "PUT /queue/later", { paused: true });
    for (const { id } of this.#jobs) await ask(this.client, "POST /job", { id, name: id });
    for (const { id, waitsFor = "go" } of this.#jobs) {
      await this.client.until(id, (job) => {
        assert.notEqual(job.state, "failed", `${id}: ${job.error?.message}`);
        const { waitingFor } = job as { waitingFor?: { name: string }[] | null };
        return job.state === "scheduled" &&
          waitingFor?.some(({ name }) => name.startsWith(waitsFor)) === true;
      }, { what: `waits for ${waitsFor}` });
    }
  }

  /** Checks the effects on the release, and forgets them. */
  async assertLeft(workspace: Workspace): Promise<void> {
    await this.#assertAll(workspace, ({ before }) => ["scheduled", ...before]);
    await Deno.remove(workspace.path("ledger"));
  }

  /** With unchanged code, each job ends or is held before any effect. Those that need no old worker then end too. */
  async assertGoOn(workspace: Workspace): Promise<void> {
    await workspace.open("paid");
    await ask(this.client, "PUT /queue/later", { paused: false });
    for (const { id, wakes = ["signal/go"] } of this.#jobs) {
      for (const path of wakes) {
        await ask(this.client, `POST /job/${id}/${path}`, path === "run" ? undefined : path);
      }
    }
    for (const { id } of this.#jobs) {
      const job = await untilEndedOrHeld(this.client, id);
      if (isHeld(job)) {
        assert.match(job.error!.message, /docs\/upgrades\.md#|#stored-errors|in a step/, id);
      }
    }
    await this.#assertEnded(workspace, []);
    await this.#finish("accept");
    await this.#assertEnded(workspace, ["accept"]);
    await workspace.open("rewritten");
    await this.#finish("rewrite");
    await this.#assertEnded(workspace, ["accept", "rewrite"]);
  }

  /** Once only a worker of the release has the handlers. */
  async assertOldWorkerFinishes(workspace: Workspace): Promise<void> {
    await this.#finish("old-worker");
    await this.#assertEnded(workspace, ["accept", "rewrite", "old-worker"]);
  }

  async #finish(way: LeftKind["way"]): Promise<void> {
    for (const { id } of this.#jobs.filter((job) => job.way === way)) {
      await finishHeld(this.client, id);
    }
  }

  #assertEnded(workspace: Workspace, ways: readonly LeftKind["way"][]): Promise<void> {
    return this.#assertAll(
      workspace,
      ({ way, ends = "completed", after }) =>
        way === undefined || ways.includes(way) ? [ends, ...after] : ["held"],
    );
  }

  /** `expected`: a job's state, followed by its effects. Those of submitted jobs and undos come after its end. */
  async #assertAll(
    workspace: Workspace,
    expected: (job: LeftJob) => readonly string[],
  ): Promise<void> {
    for (const job of this.#jobs) {
      const [state, ...effects] = expected(job);
      // A held job is running whenever it is tried again.
      const view = state === "held"
        ? await untilEndedOrHeld(this.client, job.id)
        : await this.client.job(job.id);
      assert.equal(isHeld(view) ? "held" : view.state, state, `${job.id}: ${view.error?.message}`);
      const found = await eventually(async () => {
        const lines = (await workspace.ledger()).filter((line) => line.startsWith(`${job.id} `));
        return lines.length < effects.length ? undefined : lines;
      }, { what: `the effects ${effects} of ${job.id}` });
      if (job.isUnordered) found.sort();
      assert.deepEqual(found, effects.map((effect) => `${job.id} ${effect}`));
    }
  }
}
