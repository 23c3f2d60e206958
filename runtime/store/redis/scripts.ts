/**
 * Scripts: the store's operations as they run inside Redis, one script each.
 *
 * Every script begins with the prelude, which describes the layout of a storage group. Redis caches scripts by their
 * SHA-1; the client sends a lost one (after a restart, SCRIPT FLUSH) again.
 * @module
 */
import APPLY from "./lua/apply.lua" with { type: "text" };
import CREATED from "./lua/created.lua" with { type: "text" };
import DUE from "./lua/due.lua" with { type: "text" };
import DUE_LANES from "./lua/due_lanes.lua" with { type: "text" };
import EXPIRED from "./lua/expired.lua" with { type: "text" };
import FIND from "./lua/find.lua" with { type: "text" };
import INDEX from "./lua/index.lua" with { type: "text" };
import INDEX_WRITE from "./lua/index_write.lua" with { type: "text" };
import JOURNAL from "./lua/journal.lua" with { type: "text" };
import KEYED from "./lua/keyed.lua" with { type: "text" };
import KEYED_CHECK from "./lua/keyed_check.lua" with { type: "text" };
import KEYED_READ from "./lua/keyed_read.lua" with { type: "text" };
import KEYED_REPAIR from "./lua/keyed_repair.lua" with { type: "text" };
import LABELS from "./lua/labels.lua" with { type: "text" };
import LABELS_WRITE from "./lua/labels_write.lua" with { type: "text" };
import LANE from "./lua/lane.lua" with { type: "text" };
import LIBRARIES from "./lua/libraries.lua" with { type: "text" };
import LOAD from "./lua/load.lua" with { type: "text" };
import NAMES from "./lua/names.lua" with { type: "text" };
import OWNERSHIP_READ from "./lua/ownership_read.lua" with { type: "text" };
import LAYOUT from "./lua/prelude.lua" with { type: "text" };
import PROBE from "./lua/probe.lua" with { type: "text" };
import RIGHTS from "./lua/rights.lua" with { type: "text" };
import SESSIONS from "./lua/sessions.lua" with { type: "text" };
import SHORT_LANE from "./lua/short_lane.lua" with { type: "text" };
import SWEEP from "./lua/sweep.lua" with { type: "text" };
import TIMES from "./lua/times.lua" with { type: "text" };
import TIMES_WRITE from "./lua/times_write.lua" with { type: "text" };

const PRELUDE = LIBRARIES + LAYOUT;
/** Functions that keep the index, for scripts that change actors. */
const INDEXING = RIGHTS + TIMES + KEYED + INDEX + TIMES_WRITE + LABELS_WRITE + INDEX_WRITE +
  CREATED;

/** The scripts by name; each takes one key, the group's prefix. */
export const SCRIPTS = {
  apply: PRELUDE + INDEXING + APPLY,
  load: PRELUDE + LOAD,
  find: PRELUDE + FIND,
  labels: PRELUDE + LABELS,
  due: PRELUDE + TIMES + DUE,
  dueLanes: PRELUDE + DUE_LANES,
  lane: PRELUDE + TIMES + LANE,
  shortLane: PRELUDE + TIMES + SHORT_LANE,
  keyed: PRELUDE + TIMES + KEYED + KEYED_REPAIR + KEYED_READ,
  names: PRELUDE + NAMES,
  expired: PRELUDE + TIMES + EXPIRED,
  sweep: PRELUDE + INDEXING + KEYED_REPAIR + SWEEP,
  journal: PRELUDE + JOURNAL,
  sessions: PRELUDE + KEYED_CHECK + SESSIONS,
  ownership: PRELUDE + OWNERSHIP_READ,
  probe: PRELUDE + PROBE,
} as const;

/** The name of a script. */
export type ScriptName = keyof typeof SCRIPTS;
