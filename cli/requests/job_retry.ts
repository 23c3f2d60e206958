/**
 * JobRetry: the command that runs one job again.
 * @module
 */
import { bulkRequest, RERUN, rerunOf } from "../bulk/bulk_commands.ts";
import { given, givenAny, jsonBody, readJson, type RequestCommand } from "../command.ts";
import { job, jobLine } from "./job_update.ts";

export const RETRY_COMMAND: RequestCommand = {
  takes: "ID",
  summary: "run a finished or held job again, or rerun a job from one of its steps",
  options: [
    "payload",
    "from-start",
    "accept-change",
    "resume-flow",
    ...RERUN,
    "dry-run",
  ],
  meanings: { payload: "replace the payload; JSON, @FILE or -" },
  examples: [
    "retry order-7",
    "retry order-7 --accept-change",
    "retry order-7 --from-step tax --dry-run",
    "retry upload-7 --from-step embed --only-failed",
    `retry order-7 --from-start --payload '{"customer":"c-18"}'`,
  ],
  request: ([id = ""], values, readText) => {
    const { payload, "from-start": fromStart, "accept-change": acceptChange } = values;
    const terms = {
      ...given({ fromStart, acceptChange, resumeFlow: values["resume-flow"] }),
      ...rerunOf(values),
    };
    if (values["dry-run"]) {
      if (payload !== undefined) throw new Error("--dry-run and --payload can't be used together");
      // Without an id, a request for many would leave out a job that was rerun before.
      const anew = terms.fromStep !== undefined && { rerunId: "(dry run)" };
      const body = { ids: [id], dryRun: true, ...anew, ...terms };
      return bulkRequest({ command: "retry", body, yes: true, expectsAll: true });
    }
    const asked = givenAny({
      payload: payload === undefined ? undefined : readJson("--payload", payload, readText),
      ...terms,
    });
    const request = { method: "POST", path: `${job(id)}/retry`, show: jobLine } as const;
    return { ...request, ...(asked !== undefined && jsonBody(asked)) };
  },
};
