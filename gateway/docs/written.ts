/**
 * Written: the files that are made from the API's schemas, with their texts. `deno task docs` writes them.
 * @module
 */
import { apiTypesText, inboxTypesText } from "./api_types.ts";
import { jobFieldsText } from "./job_fields.ts";

/** By their paths. */
export const WRITTEN_FILES: Readonly<Record<string, () => string>> = {
  "gateway/client/api_types.ts": apiTypesText,
  "gateway/client/inbox/api_types.ts": inboxTypesText,
  "gateway/cli/requests/job_fields.ts": jobFieldsText,
};
