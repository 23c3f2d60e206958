/**
 * FlowCommands: what the command line can do about flows.
 * @module
 */
import { type Answer, type Commands, jsonBody, queryText, readJson } from "../command.ts";
import { pageText, table } from "../table.ts";

/** The commands by their names. */
export const FLOW_COMMANDS: Commands = {
  "flows": {
    summary: "list flows",
    examples: ["flows --state running"],
    options: ["state", "limit", "cursor"],
    request: (_, { state, limit, cursor }) => ({
      path: `/flows${queryText({ state, limit, cursor })}`,
      show: ({ flows, cursor }) =>
        pageText(
          table((flows as Answer[]).map(flowRow), ["ID", "STATE", "CREATED", "JOBS"]),
          cursor,
        ),
    }),
  },
  "flow create": {
    takes: "REQUEST",
    summary: "submit jobs with dependencies; REQUEST is JSON, @FILE or -",
    examples: [
      `flow create '{"jobs":[{"key":"a","job":{"name":"echo"}},{"key":"b","job":{"name":"echo"},"dependsOn":["a"]}]}' --id order-7`,
    ],
    options: ["id", "idempotency-key"],
    request: ([request = ""], { id, "idempotency-key": key }, readText) => {
      const asked = readJson("REQUEST", request, readText) as Record<string, unknown>;
      const json = jsonBody(id === undefined ? asked : { ...asked, id });
      return {
        method: "POST",
        path: "/flow",
        ...json,
        headers: { ...json.headers, ...(key !== undefined && { "idempotency-key": key }) },
        show: flowLine,
      };
    },
  },
  "flow get": {
    takes: "ID",
    summary: "show a flow and its jobs",
    examples: ["flow get order-7"],
    request: ([id]) => ({
      path: flow(id),
      show: (answer) =>
        [flowLine(answer), table((answer["jobs"] as Answer[]).map(jobRow))].join("\n"),
    }),
  },
  "flow cancel": {
    takes: "ID",
    summary: "cancel a flow and its unfinished jobs",
    examples: ["flow cancel order-7"],
    request: ([id]) => ({ method: "DELETE", path: flow(id), show: flowLine }),
  },
  "flow retry": {
    takes: "ID",
    summary: "retry the jobs of a flow that did not complete",
    examples: ["flow retry order-7"],
    request: ([id]) => ({ method: "POST", path: `${flow(id)}/retry`, show: flowLine }),
  },
};

function flow(id = ""): string {
  return `/flow/${encodeURIComponent(id)}`;
}

/** Its id, its state, and how many jobs are in each state that any are in. */
function flowRow({ id, state, createdAt, counts }: Answer): string[] {
  const { total, ...states } = counts as Record<string, number>;
  const some = Object.entries(states).filter(([, count]) => count > 0);
  const counted = some.map(([name, count]) => `${count} ${name}`).join(", ");
  return [`${id}`, `${state}`, `${createdAt}`, `${total} jobs: ${counted}`];
}

function flowLine(answer: Answer): string {
  return flowRow(answer).join("  ");
}

function jobRow({ key, state, name, dependsOn, error }: Answer): string[] {
  const parents = (dependsOn as { key: string; onFailure: string }[]).map(({ key, onFailure }) =>
    onFailure === "fail" ? key : `${key} (${onFailure})`
  );
  const after = parents.length === 0 ? [] : [`after ${parents.join(", ")}`];
  const why = error === undefined ? [] : [(error as { readonly message: string }).message];
  return [`  ${key}`, `${state}`, `${name}`, [...after, ...why].join("; ")];
}
