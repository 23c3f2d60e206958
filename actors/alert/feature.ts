/**
 * The feature of alerts.
 * @module
 */
import { type Feature, idsBeginningWith } from "../feature.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { ALERT_ID_PREFIX, INSTALLATION_KIND, isAlertId } from "./ids.ts";
import { decodeIncident, INCIDENT_KIND } from "./incident/codec.ts";
import { ALERT_OUTBOX } from "./outbox.ts";
import { decodeSettings, draftOfSettings, SETTINGS_KIND } from "./settings/behaviour.ts";

export const alertFeature = {
  kinds: {
    [SETTINGS_KIND]: { read: decodeSettings, deleted: (_, nowMs) => draftOfSettings(nowMs) },
    // An incident that stayed unreadable would swallow all further alerts about its subject.
    [INCIDENT_KIND]: { read: decodeIncident, disposable: true },
    // Its body is a name, and any text will do.
    [INSTALLATION_KIND]: { read: ({ body }) => body },
    ...storedEntries(ALERT_OUTBOX),
  },
  reservedIds: [
    { ...idsBeginningWith(ALERT_ID_PREFIX), ofJobs: true },
    { has: isAlertId, rule: "must not contain @report-", ofJobs: true },
  ],
} satisfies Feature;
