/**
 * All deliberately broken builds. Each must be caught by some checker within a few seeds.
 * @module
 */
import { CLUSTER_MUTATIONS } from "./cluster_mutations.ts";
import { DEADLINE_MUTATIONS } from "./deadline_mutations.ts";
import { FLOW_MUTATIONS } from "./flow_mutations.ts";
import { ITEM_MUTATIONS } from "./item_mutations.ts";
import { EFFECT_MUTATIONS, REDUCER_MUTATIONS, SUBMISSION_MUTATIONS } from "./job_mutations.ts";
import { KEY_MUTATIONS } from "./key_mutations.ts";
import { LIMITER_MUTATIONS } from "./limiter_mutations.ts";
import type { Mutation } from "./mutation.ts";
import { ORDER_MUTATIONS } from "./order_mutations.ts";
import { PLACE_MUTATIONS } from "./place_mutations.ts";
import { REPAIR_MUTATIONS } from "./repair_mutations.ts";
import { REPEAT_MUTATIONS } from "./repeat_mutations.ts";
import { ROOM_MUTATIONS } from "./room_mutations.ts";
import { SCHEDULE_MUTATIONS } from "./schedule_mutations.ts";
import { SIGNAL_MUTATIONS } from "./signal_mutations.ts";
import { STORE_MUTATIONS, WIRE_MUTATIONS } from "./store_mutations.ts";
import { STREAM_MUTATIONS } from "./stream_mutations.ts";
import { TENANT_MUTATIONS } from "./tenant_mutations.ts";
import { WAIT_MUTATIONS } from "./wait_mutations.ts";

/** The list, without repeated names. */
export const MUTATIONS: readonly Mutation[] = [
  ...STORE_MUTATIONS,
  ...WIRE_MUTATIONS,
  ...REDUCER_MUTATIONS,
  ...EFFECT_MUTATIONS,
  ...ROOM_MUTATIONS,
  ...LIMITER_MUTATIONS,
  ...KEY_MUTATIONS,
  ...ORDER_MUTATIONS,
  ...ITEM_MUTATIONS,
  ...DEADLINE_MUTATIONS,
  ...SCHEDULE_MUTATIONS,
  ...FLOW_MUTATIONS,
  ...SUBMISSION_MUTATIONS,
  ...WAIT_MUTATIONS,
  ...CLUSTER_MUTATIONS,
  ...STREAM_MUTATIONS,
  ...PLACE_MUTATIONS,
  ...SIGNAL_MUTATIONS,
  ...REPEAT_MUTATIONS,
  ...REPAIR_MUTATIONS,
  ...TENANT_MUTATIONS,
];
