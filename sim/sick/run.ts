/**
 * Sick run: the same work three times on 2 to 5 nodes. The run with a sick node is compared with one in which that node
 * is killed (checker.ts), and with one in which it is as sick but the protections are off (harm.ts).
 *
 * Invariants: sim.SN6. No node is excluded twice for one fault, and a healthy one only for its link to the sick one.
 * sim.SN7. After the cure, all nodes take part again, and
 * all jobs end.
 * @module
 */
import { PROBATION_MS_MAX } from "../../runtime/roster/probation.ts";
import type { Machine } from "../node/machine.ts";
import type { Failure } from "../run.ts";
import type { Verdict } from "../verdict.ts";
import { WorkerCluster } from "../workers/worker_cluster.ts";
import { hashText } from "../world/random.ts";
import { compare, hasEnded, type JobFate } from "./checker.ts";
import { sicken } from "./faults.ts";
import { harmOf } from "./harm.ts";
import { settleMsOf, type SickPlan, sickPlanOf, textOfPlan, WINDOW_MS } from "./plan.ts";
import { WorkerConnection } from "./worker_connection.ts";
import { WorkerNetwork } from "./worker_network.ts";
import { isLong, LIMITS, needsSickNode, SLOTS, Workload } from "./workload.ts";

/** By then the nodes have divided the shards, ms. */
const BEGIN_MS = 4_000;
const LOOK_EVERY_MS = 250;
/** A delay is remembered for 10 s, then comes the probation, and then the node gets its shards, ms. */
const RECOVERY_MS = 10_000 + PROBATION_MS_MAX + 5_000;

/** Runs one seed; its verdict has up to `lines` of the last events. */
export async function runSick(
  seed: number,
  lines: number,
  plan: SickPlan = sickPlanOf(seed),
): Promise<Verdict> {
  const [killed, sick] = [new World(seed, plan), new World(seed, plan)];
  const unprotected = new World(seed, plan, { hasProtections: false });
  const fromMs = plan.atMs + settleMsOf(plan);
  const window = { fromMs, untilMs: fromMs + WINDOW_MS };
  const reference = (await killed.live("killed")).filter((job) => !needsSickNode(job, plan));
  const worse = compare(await sick.live("sick"), reference, window);
  await sick.recover();
  const afterwards = worse.length > 0 ? [] : compare(sick.fates(), reference, window);
  await unprotected.live("sick");
  await unprotected.recover({ awaitsNodes: false });
  // Where a broken link or a lapsed session costs a node even without the protections, both runs interrupt what runs
  // there at that moment. Chance decides which short jobs those are, and which end of a broken link goes.
  const { lostNodes } = unprotected;
  const isLeftToChance = (job: JobFate) =>
    job.isOnNodes && job.dueMs < window.fromMs &&
    lostNodes.values().some((at) => at !== plan.sick || !isLong(job));
  const counts = (job: JobFate) => job.dueMs < window.untilMs && !isLeftToChance(job);
  const harm = harmOf(sick.fates().filter(counts), unprotected.fates().filter(counts));
  const failures = [...harm, ...worse, ...afterwards, ...sick.failures, ...killed.failures];
  const message = failures.map((one) => one.message).join("\n  ");
  const { trace, cluster: { time, ledger } } = sick;
  const commits = ledger.jobs.values().reduce((sum, job) => sum + job.commits.length, 0);
  return {
    seed,
    character: textOfPlan(plan),
    cluster: false,
    scenario: "sick",
    failure: failures[0] ? { ...failures[0], message } : null,
    hash: hashText(`${trace} ${commits}`).toString(16),
    stats: { virtualMs: time.nowMs + unprotected.cluster.time.nowMs + window.untilMs, commits },
    lines: trace.slice(Math.max(0, trace.length - lines)),
  };
}

class World {
  readonly cluster: WorkerCluster;
  readonly failures: Failure[] = [];
  /** Each change of the nodes' states, with the time since the fault began. */
  readonly trace: string[] = [];
  /** The indexes of the nodes that have been excluded, or have lost all their shards. */
  readonly lostNodes = new Set<number>();
  readonly #plan: SickPlan;
  readonly #workload: Workload;
  /** Those that have been excluded, and whether they still are. */
  readonly #excluded = new Map<Machine, boolean>();
  #states = "";
  #cure = () => {};

  constructor(seed: number, plan: SickPlan, { hasProtections = true } = {}) {
    this.#plan = plan;
    this.cluster = new WorkerCluster(seed, {
      nodes: plan.nodes,
      loss: 0,
      limits: LIMITS,
      slots: SLOTS,
      hasProtections,
      observe: (event) => event.kind === "begun" && this.#workload.began(event.key.jobId),
    });
    this.#workload = new Workload(this.cluster);
  }

  /** Runs until the end of the window. */
  async live(how: "sick" | "killed"): Promise<JobFate[]> {
    const [cluster, plan] = [this.cluster, this.#plan];
    const untilMs = plan.atMs + settleMsOf(plan) + WINDOW_MS;
    const network = new WorkerNetwork(cluster);
    await this.#passUntil(BEGIN_MS);
    network.checkEvery(plan.checkEveryMs);
    this.#workload.begin(
      plan,
      untilMs,
      (only) => new WorkerConnection(only ?? plan.routing, cluster, network),
    );
    await this.#passUntil(plan.atMs);
    if (how === "sick") this.#cure = sicken(plan, cluster, network);
    else cluster.machines[plan.sick]!.crash(untilMs);
    if (plan.spikeMs !== undefined) cluster.time.after(plan.spikeMs, this.#cure);
    network.reset();
    await this.#passUntil(untilMs);
    return this.fates();
  }

  fates(): JobFate[] {
    return this.#workload.fates();
  }

  /** (sim.SN7) */
  async recover({ awaitsNodes = true } = {}): Promise<void> {
    const { time, machines } = this.cluster;
    const curedMs = time.nowMs;
    const stuck = () =>
      machines.find(({ process }) => awaitsNodes && !process?.system.readiness().ready)?.name ??
        this.#workload.fates().find((job) => job.dueMs < curedMs && !hasEnded(job))?.id;
    this.#cure();
    while (stuck() !== undefined) {
      if (time.nowMs > curedMs + RECOVERY_MS) return this.#fail("recovery", `${stuck()} is stuck`);
      await this.#passUntil(time.nowMs + 1_000);
    }
  }

  async #passUntil(endMs: number): Promise<void> {
    const { time, failures } = this.cluster;
    while (time.nowMs < endMs) {
      const nextMs = Math.min(endMs, time.nowMs + LOOK_EVERY_MS);
      await time.runUntil(() => time.nowMs >= nextMs);
      for (const text of failures.splice(0)) this.#fail("no-errors", text);
      if (time.nowMs >= BEGIN_MS) this.#look();
    }
  }

  #look(): void {
    const { time, machines } = this.cluster;
    const { sick, peers, half } = this.#plan;
    const states = machines.map((machine, at) => {
      const { name, process } = machine;
      const { reason } = process?.system.participation.exclusion ?? {};
      const hasNoShards = time.nowMs > this.#plan.atMs && process?.system.owned().length === 0;
      if (reason || hasNoShards) this.lostNodes.add(at);
      const was = this.#excluded.get(machine);
      if (reason && was === false) this.#fail("steady", `${name} is excluded again`); // (sim.SN6)
      const isOtherEnd = machines.length === 2 && half?.endsWith("peers");
      const isBystander = at !== sick && peers[at < sick ? at : at - 1] === 0 && !isOtherEnd;
      if (reason && !was && isBystander) {
        this.#fail("steady", `the healthy node ${name} is excluded`);
      }
      if (reason || was) this.#excluded.set(machine, reason !== undefined);
      return `${name} has ${process?.system.owned().length}${
        reason ? ` (excluded: ${reason})` : ""
      }`;
    }).join(", ");
    if (states !== this.#states) {
      this.trace.push(`${time.nowMs - this.#plan.atMs} shards: ${states}`);
    }
    this.#states = states;
  }

  #fail(checker: string, message: string): void {
    this.failures.push({ checker, job: null, message });
  }
}
