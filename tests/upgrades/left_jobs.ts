/**
 * LeftJobs: leaves jobs of the handlers folder waiting on a release's nodes, and checks how they go on after the
 * upgrade. That deploy also makes a twin of each handler strict.
 * @module
 */
import assert from "node:assert/strict";
import { REPLAY_MISMATCH, REPLAY_WARNING } from "../../actors/job/attempt/error.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { type Client, FINAL_STATES, type JobView } from "../support/client.ts";
import type { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import type { Release } from "../support/previous_release.ts";
import { handlersFile, LEFT_WORKFLOWS, type LeftWorkflow } from "./left_workflows.ts";

interface LeftJob extends LeftWorkflow {
  /** Also the name of its handler. */
  readonly id: string;
  /** The deploy must hold it before any effect. */
  readonly isHeld: boolean;
}

const isMismatch = ({ error }: JobView) => error?.name === REPLAY_MISMATCH;

export class LeftJobs {
  readonly #jobs: readonly LeftJob[];
  readonly #client: Client;

  constructor(private readonly rig: Pick<ClusterRig, "nodes" | "workspace">, version: Release) {
    this.#client = rig.nodes[0]!.client;
    this.#jobs = Object.entries(LEFT_WORKFLOWS)
      .filter(([, { releases }]) => releases?.includes(version) ?? true)
      .flatMap(([id, one]) => [
        { ...one, id, isHeld: false },
        { ...one, id: `${id}.strict`, isHeld: one.isLoose === true },
      ]);
  }

  /** While all nodes are of the release. Those that start afterwards have the strict handlers. */
  async leave(): Promise<void> {
    await this.#loadWithoutStrict();
    await ask(this.#client, "PUT /queue/later", { paused: true });
    for (const { id } of this.#jobs) await ask(this.#client, "POST /job", { id, name: id });
    for (const { id, waitsFor = "go" } of this.#jobs) {
      await this.#client.until(id, (job) => {
        assert.notEqual(job.state, "failed", job.error?.message);
        const { waitingFor } = job as { waitingFor?: { name: string }[] | null };
        return job.state === "scheduled" && waitingFor?.[0]?.name === waitsFor;
      }, { what: `waits for ${waitsFor}` });
    }
    await this.#assertAll(({ before }) => ["scheduled", ...before]);
    await this.rig.workspace.writeHandler("left", handlersFile({ isStrict: true }));
  }

  /** When all nodes are of this version. */
  async assertGoOn(): Promise<void> {
    const whole = ({ ends, before, after }: LeftJob) => [ends ?? "completed", ...before, ...after];
    await this.rig.workspace.open("paid");
    await ask(this.#client, "PUT /queue/later", { paused: false });
    for (const { id, wakes = ["signal/go"] } of this.#jobs) {
      for (const path of wakes) {
        await ask(this.#client, `POST /job/${id}/${path}`, path === "run" ? undefined : path);
      }
    }
    for (const { id } of this.#jobs) {
      await this.#client.until(id, (job) => FINAL_STATES.has(job.state) || isMismatch(job), {
        what: "ends or is held",
      });
    }
    await this.#untilActed();
    await this.#assertAll((job) => job.isHeld ? ["held", ...job.before] : whole(job));

    await this.#loadWithoutStrict();
    for (const { id } of this.#jobs.filter(({ isHeld }) => isHeld)) {
      // Refused if the job's own next try has come first.
      await this.#client.send(`/job/${id}/run`);
      await this.#client.finish(id);
    }
    await this.#assertAll(whole);
    await this.#assertWarnings();
  }

  async #assertWarnings(): Promise<void> {
    const warned: string[] = [];
    for (const { id } of this.#jobs) {
      const log = JSON.stringify(await ask(this.#client, `GET /job/${id}/logs`));
      if (log.includes(REPLAY_WARNING)) warned.push(id);
    }
    assert.deepEqual(warned, this.#jobs.filter(({ warns }) => warns).map(({ id }) => id));
  }

  async #loadWithoutStrict(): Promise<void> {
    await this.rig.workspace.writeHandler("left", handlersFile({ isStrict: false }));
    await Promise.all(this.rig.nodes.map(({ client }) =>
      eventually(async () => {
        const { problems, loading } = await ask(client, "POST /handlers/reload");
        assert.deepEqual(problems, []);
        return (loading as unknown[]).length === 0 || undefined;
      }, { what: "the handlers to load" })
    ));
  }

  /** Submitted jobs and undos run after their job's end. */
  async #untilActed(): Promise<void> {
    for (const { id, after } of this.#jobs.filter(({ actsLate }) => actsLate)) {
      const last = `${id} ${after.at(-1)}`;
      await eventually(
        async () => (await this.rig.workspace.ledger()).includes(last) || undefined,
        {
          what: last,
        },
      );
    }
  }

  /** `expected`: a job's state, followed by its effects. */
  async #assertAll(expected: (job: LeftJob) => readonly string[]): Promise<void> {
    const ledger = await this.rig.workspace.ledger();
    const found = await Array.fromAsync(this.#jobs, async ({ id }) => {
      const job = await this.#client.job(id);
      const state = isMismatch(job) && !FINAL_STATES.has(job.state) ? "held" : job.state;
      const lines = ledger.filter((line) => line.startsWith(`${id} `));
      return [id, state, ...lines.map((line) => line.slice(id.length + 1))].join("; ");
    });
    assert.deepEqual(found, this.#jobs.map((job) => [job.id, ...expected(job)].join("; ")));
  }
}
