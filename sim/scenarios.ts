/**
 * Scenarios: the kinds of runs that have a flag and a checker of their own. Each is imported where it runs.
 * @module
 */
import { backlogPlanOf } from "./backlog/plan.ts";
import { partialPlanOf } from "./partial/plan.ts";
import { collectPlanOf } from "./collect_plan.ts";
import { placesPlanOf, textOfPlacesPlan } from "./places/plan.ts";
import { probationPlanOf, textOfProbationPlan } from "./probation/plan.ts";
import { repairPlanOf, textOfRepairPlan } from "./repairs/plan.ts";
import { repeatPlanOf, textOfRepeatPlan } from "./repeats/plan.ts";
import { sickPlanOf, textOfPlan } from "./sick/plan.ts";
import { signalPlanOf, textOfSignalPlan } from "./signals/plan.ts";
import { streamPlanOf, textOfStreamPlan } from "./streams/plan.ts";
import { tenantPlanOf, textOfTenantPlan } from "./tenants/plan.ts";
import { type ScenarioName, type Verdict, verdictOf } from "./verdict.ts";

interface Scenario {
  characterOf(seed: number): string;
  /** The verdict has up to `lines` of the last events. */
  run(seed: number, lines: number): Promise<Verdict>;
}

export const SCENARIOS: Readonly<Record<ScenarioName, Scenario>> = {
  backlog: {
    characterOf: (seed) => backlogPlanOf(seed).shape,
    run: async (seed, lines) => (await import("./backlog/run.ts")).runBacklog(seed, lines),
  },
  collect: {
    characterOf: (seed) => collectPlanOf(seed).character,
    run: async (seed, lines) => {
      const report = await (await import("./run.ts")).run(seed, { collects: true });
      return { ...verdictOf(report, lines), scenario: "collect" };
    },
  },
  partial: {
    characterOf: (seed) => partialPlanOf(seed).fault,
    run: async (seed, lines) => (await import("./partial/run.ts")).runPartial(seed, lines),
  },
  places: {
    characterOf: (seed) => textOfPlacesPlan(placesPlanOf(seed)),
    run: async (seed, lines) => (await import("./places/run.ts")).runPlaces(seed, lines),
  },
  probation: {
    characterOf: (seed) => textOfProbationPlan(probationPlanOf(seed)),
    run: async (seed, lines) => (await import("./probation/run.ts")).runProbation(seed, lines),
  },
  repairs: {
    characterOf: (seed) => textOfRepairPlan(repairPlanOf(seed)),
    run: async (seed, lines) => (await import("./repairs/run.ts")).runRepairs(seed, lines),
  },
  repeats: {
    characterOf: (seed) => textOfRepeatPlan(repeatPlanOf(seed)),
    run: async (seed, lines) => (await import("./repeats/run.ts")).runRepeats(seed, lines),
  },
  sick: {
    characterOf: (seed) => textOfPlan(sickPlanOf(seed)),
    run: async (seed, lines) => (await import("./sick/run.ts")).runSick(seed, lines),
  },
  signals: {
    characterOf: (seed) => textOfSignalPlan(signalPlanOf(seed)),
    run: async (seed, lines) => (await import("./signals/run.ts")).runSignals(seed, lines),
  },
  streams: {
    characterOf: (seed) => textOfStreamPlan(streamPlanOf(seed)),
    run: async (seed, lines) => (await import("./streams/run.ts")).runStreams(seed, lines),
  },
  tenants: {
    characterOf: (seed) => textOfTenantPlan(tenantPlanOf(seed)),
    run: async (seed, lines) => (await import("./tenants/run.ts")).runTenants(seed, lines),
  },
};
