/**
 * The feature of the history of jobs.
 * @module
 */
import type { Feature } from "../feature.ts";
import { decodeHistory, HISTORY_KIND, historyBehaviour } from "./behaviour.ts";
import { HistoryDriver } from "./history_driver.ts";

export const historyFeature = {
  kinds: { [HISTORY_KIND]: { read: decodeHistory, busy: true, disposable: true } },
  install({ host }) {
    const { clock, store, system, nodes } = host;
    const driver = new HistoryDriver({ clock, store, system, boot: nodes.self });
    host.register({ behaviour: historyBehaviour });
    host.events.subscribe(driver.recorder);
    system.onInserted((drafts) => driver.recorder.inserted(drafts, clock.wallMs()));
    return { driver };
  },
} satisfies Feature;
