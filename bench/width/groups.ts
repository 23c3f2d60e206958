/**
 * Groups: all rows, in the order in which they run. The application's processes load them too.
 *
 * @module
 */
import { api } from "./groups/api.ts";
import { bulk } from "./groups/bulk.ts";
import { commands } from "./groups/commands.ts";
import { flows } from "./groups/flows.ts";
import { jobs } from "./groups/jobs.ts";
import { go, python } from "./groups/languages.ts";
import { lists } from "./groups/lists.ts";
import { observers } from "./groups/observers.ts";
import { payloads } from "./groups/payloads.ts";
import { schedules } from "./groups/schedules.ts";
import { signals } from "./groups/signals.ts";
import { testing } from "./groups/testing.ts";
import { workflows } from "./groups/workflows.ts";

export const GROUPS = {
  jobs,
  payloads,
  workflows,
  signals,
  flows,
  schedules,
  lists,
  bulk,
  observers,
  api,
  commands,
  testing,
  python,
  go,
};

export type GroupName = keyof typeof GROUPS;
