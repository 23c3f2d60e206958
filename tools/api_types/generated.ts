/**
 * Generated: the source files that `deno task docs` makes from the API's schemas.
 * @module
 */
import { jobFieldsText } from "../../gateway/docs/job_fields.ts";
import { apiTypesText } from "./api_types.ts";
import { pythonAdviceText } from "./python_advice.ts";

/** Their texts, by their paths. */
export const GENERATED_FILES: Readonly<Record<string, () => string | Promise<string>>> = {
  "sdk/typescript/client/api_types.ts": apiTypesText,
  "services/import/job_fields.ts": jobFieldsText,
  "sdk/python/src/orrery/_handler/other_options.py": pythonAdviceText,
};
