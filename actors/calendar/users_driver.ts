/**
 * Users: the schedules that name a calendar.
 *
 * Calendars are rarely deleted, so this reads the schedules, and no index has to be kept or rebuilt for it.
 * @module
 */
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeSchedule, LABEL_KEPT, SCHEDULE_KIND } from "../schedule/codec.ts";
import { scheduleIdOf } from "../schedule/ids.ts";

const PAGE_SCHEDULES = 500;

/** The ids of up to `limit` of them, also of paused and ended ones. Rejects with `Fault`. */
export async function schedulesNaming(
  system: Pick<ActorSystem, "find">,
  { name, limit }: { readonly name: string; readonly limit: number },
): Promise<string[]> {
  const query = { kind: SCHEDULE_KIND, labels: [LABEL_KEPT], limit: PAGE_SCHEDULES };
  const ids: string[] = [];
  let cursor: string | null = null;
  do {
    const page = await system.find({
      ...query,
      order: "oldest",
      ...(cursor !== null && { cursor }),
    });
    for (const one of page.snapshots) {
      const spec = ifReadable(() => decodeSchedule(one).spec);
      if (spec?.exclude.calendars.includes(name)) ids.push(scheduleIdOf(one.id));
    }
    cursor = page.cursor;
  } while (cursor !== null && ids.length < limit);
  return ids.slice(0, limit).sort();
}
