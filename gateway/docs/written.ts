/**
 * Written: the files that are made from the API's schemas, with their texts. `deno task docs` writes them.
 * @module
 */
import { apiTypesText, inboxTypesText } from "./api_types.ts";
import { jobFieldsText } from "./job_fields.ts";

/** By their paths. */
export const WRITTEN_FILES: Readonly<Record<string, () => string>> = {
  "sdk/typescript/client/api_types.ts": apiTypesText,
  "sdk/typescript/client/inbox_types.ts": inboxTypesText,
  "services/import/job_fields.ts": jobFieldsText,
};
