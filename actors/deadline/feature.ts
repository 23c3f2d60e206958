/**
 * The feature of jobs' service levels and expiry.
 * @module
 */
import type { Feature } from "../feature.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { OutboxDriver } from "../outbox/outbox_driver.ts";
import { DEADLINE_ROUTE } from "./behaviour.ts";
import { isDeadlineId } from "./ids.ts";
import { deadlineBehaviour, DEADLINES } from "./looks.ts";
import { LooksDriver } from "./looks_driver.ts";

/** Deadlines that notify their jobs, or look for them, at once. */
const AWAKE_MAX = 512;

export const deadlineFeature = {
  kinds: storedEntries(DEADLINES),
  reservedIds: [{ has: isDeadlineId, rule: "must not end in @deadline" }],
  install({ host }) {
    const { clock, system } = host;
    const admission = host.outboxAdmission(AWAKE_MAX);
    const outbox = new OutboxDriver(DEADLINE_ROUTE, { clock, admission, system });
    const looks = new LooksDriver(system, admission);
    host.register({
      behaviour: deadlineBehaviour,
      perform: (effect, { id }) =>
        effect.kind === "tell" ? outbox.perform(effect, { id }) : looks.add({ ...effect, id }),
      afterEffects: () => looks.flush(),
      admission,
    });
  },
} satisfies Feature;
