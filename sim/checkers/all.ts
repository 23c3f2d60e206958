/**
 * All checkers, in the order in which they see an event.
 * @module
 */
import { accepted, commands } from "./acceptance.ts";
import { atMostOnce, attempts } from "./attempts.ts";
import { expiry, reruns } from "./changes.ts";
import type { Checker } from "./checker.ts";
import { breaches, noted } from "./deadlines.ts";
import { fires, overlaps, skips } from "./fires.ts";
import { itemOptions } from "./item_options.ts";
import { itemOrder } from "./item_order.ts";
import { items } from "./items.ts";
import { promised } from "./promised.ts";
import { flowEnds, order } from "./order.ts";
import { lateness } from "./lateness.ts";
import { paces, permits, starvation } from "./limits.ts";
import { completion, transitions } from "./life.ts";
import { keyOrder } from "./ordered_keys.ts";
import { ownership } from "./ownership.ts";
import { durableReports, logOrder, noCrash, noHammering, settledOnce } from "./reports.ts";
import { indexAgrees, liveness, nothingLeft, owners } from "./rest.ts";
import { fences } from "./fences.ts";
import { priority, room } from "./room.ts";
import { backoff, cancelled, noEarlyStart, startedAsCommitted } from "./starts.ts";
import { covered, throttled, unique } from "./keys.ts";
import { submissions } from "./submissions.ts";
import { fence, takeover, versions } from "./store_rules.ts";
import { keyWaits } from "./winding_down.ts";
import { workflows } from "./workflows.ts";

/** What every run is checked for. */
export const CHECKERS: readonly Checker[] = [
  fence,
  takeover,
  versions,
  transitions,
  completion,
  attempts,
  atMostOnce,
  noEarlyStart,
  startedAsCommitted,
  fences,
  cancelled,
  backoff,
  expiry,
  reruns,
  ownership,
  accepted,
  commands,
  fires,
  overlaps,
  skips,
  promised,
  order,
  flowEnds,
  submissions,
  room,
  priority,
  permits,
  paces,
  starvation,
  unique,
  throttled,
  covered,
  keyOrder,
  keyWaits,
  items,
  itemOptions,
  itemOrder,
  breaches,
  noted,
  durableReports,
  settledOnce,
  noCrash,
  noHammering,
  liveness,
  nothingLeft,
  owners,
  lateness,
  indexAgrees,
  logOrder,
  workflows,
];
