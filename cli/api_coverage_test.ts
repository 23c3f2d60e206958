/**
 * The command line has all that the API declares: every operation, every parameter of a query, every field of a body.
 * Each command's examples are planned, also with each of its options, and the requests are compared with OpenAPI.
 * @module
 */
import assert from "node:assert/strict";
import { declared, type OpenApi, sent } from "../gateway/testing/api_fields.ts";
import { setup } from "../gateway/testing/setup.ts";
import type { RequestPlan } from "./command.ts";
import { COMMANDS, planCommand } from "./commands.ts";
import { type OptionForm, type OptionName, OPTIONS } from "./options.ts";
import { shellWords } from "./testing/planned.ts";

/** Operations of commands that are more than one request, or pass on a whole document; those have their own tests. */
const BY_COMMAND: Readonly<Record<string, readonly string[]>> = {
  "import": ["POST /jobs", "POST /jobs/batch", "POST /jobs/preview"],
  "matches": ["GET /jobs/matches"],
  "rule put": ["PUT /alerts/rules/{name}"],
  "channel put": ["PUT /alerts/channels/{name}"],
  "metrics": ["GET /metrics"],
  "backup": ["POST /backup"],
  "watch": ["GET /events", "GET /job/{id}/events"],
  "stream": ["GET /job/{id}/stream"],
  "apply": ["PUT /schedule/{id}", "POST /schedule/preview"],
  "flow create": ["POST /flow"],
  "health": ["GET /readyz"],
};

/** What needs no command or option, by the reason. */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  "for browsers": [
    ...["GET /", "GET /dashboard/settings", "GET /docs", "GET /openapi.json", "GET /jobs before"],
    ...["GET /sign-in", "GET /sign-in/callback", "POST /sign-out"],
  ],
  "for the dashboard's pages of a fan-out": [
    "GET /jobs idPrefix",
    "GET /jobs idCount",
    "GET /jobs tookAtLeast",
  ],
  "for the dashboard's editor": ["GET /schedule/{id}/request"],
  "it has no effect": ["POST /jobs/retry keepTime", "POST /job/{id}/retry keepTime"],
  "for workers": ["POST /work", "GET /replays", "POST /replays"],
  "for client libraries": [
    ...["POST /job/{id}/amend", "GET /flow/{id}/parents", "DELETE /flow/{id}/parents"],
    "POST /flow/{id}/revoke",
    "POST /job/{id}/deadlock-check",
    ...["POST /jobs/wait", "POST /job metadata", "POST /job traceContext", "POST /job keepPlace"],
    ...["POST /job keyInherited", "POST /job parentKey"],
    ...["ifDelayed", "ifRunning", "ifFailed", "extend"].map((field) => `POST /job unique ${field}`),
    ...[
      "GET /jobs queued",
      "POST /jobs/purge queued",
      "POST /schedule/{id}/trigger unlessRunSince",
      "PUT /queue/{name}/cooldown hold",
    ],
    ...["GET /limits", "POST /schedule job metadata", "POST /schedule job traceContext"],
  ],
  "refused, but in the schema that schedules share with jobs": ["key", "wait", "size"]
    .map((field) => `POST /schedule job collect ${field}`),
  "commands read files themselves": ["POST /files/jobs", "POST /files/calendar"],
  "another way to do what a command does": [
    ...["POST /graphql", "GET /healthz", "POST /job schedule"],
    ...["POST /schedule flow", "POST /schedule reading", "GET /jobs/counts waitingFor"],
  ],
};

/** Plans of `example`: alone, with each option, and with as many as go together. */
function plansOf(example: string, options: readonly OptionName[]): RequestPlan[] {
  const plans: RequestPlan[] = [];
  const isTaken = (args: readonly string[]) => {
    const plan = planCommand(args, "http://node", () => "{}");
    return plan.kind === "plan" && plans.push(plan) > 0;
  };
  const words = shellWords(example);
  isTaken(words);
  let together = words;
  for (const option of options) {
    const { takes }: OptionForm = OPTIONS[option];
    const forms = takes === undefined
      ? [`--${option}`]
      : ["1/1s-2", "1", "today", "@file", takes.split("|")[0]].map((value) =>
        `--${option}=${value}`
      );
    forms.some((form) => isTaken([...words, form]));
    together = forms.map((form) => [...together, form]).find(isTaken) ?? together;
  }
  return plans;
}

Deno.test("the command line has every operation, parameter and field of the API", async () => {
  const api = (await setup().ask("GET /openapi.json?exact=true")).json as unknown as OpenApi;
  const all = new Set(declared(api));
  const covered = new Set(
    Object.values(COMMANDS).filter((command) => "request" in command)
      .flatMap(({ examples, options = [] }) =>
        examples.flatMap((example) => plansOf(example, options))
      )
      .flatMap((plan) => sent(plan, api)),
  );
  const exempt = [...Object.values(BY_COMMAND), ...Object.values(LEFT_OUT)].flat();
  assert.deepEqual(Object.keys(BY_COMMAND).filter((name) => !(name in COMMANDS)), []);
  const missing = [...all.difference(covered)]
    .filter((part) => !exempt.some((one) => `${part} `.startsWith(`${one} `)));
  assert.deepEqual({ missing, gone: exempt.filter((one) => !all.has(one)) }, {
    missing: [],
    gone: [],
  });
});
