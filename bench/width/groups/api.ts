/**
 * Api: the same requests by HTTP and by GraphQL, without a library.
 *
 * @module
 */
import assert from "node:assert/strict";
import { PAYLOAD } from "../../application/program/cases.ts";
import {
  type App,
  calls,
  countOf,
  LATER,
  newName,
  request,
  rising,
  submitAll,
} from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const REQUESTS = 300;

interface Api {
  submit(app: App): Promise<unknown>;
  get(app: App, id: string): Promise<{ readonly id: string }>;
  page(app: App, queue: string, limit: number): Promise<readonly unknown[]>;
}

const get = async (app: App, path: string) => JSON.parse(await request(app, "GET", path));

const HTTP: Api = {
  submit: (app) => request(app, "POST", "/job", LATER),
  get: (app, id) => get(app, `/job/${id}`),
  page: async (app, queue, limit) => (await get(app, `/jobs?queue=${queue}&limit=${limit}`)).jobs,
};

async function ask(app: App, query: string, variables: object) {
  const { data, errors } = JSON.parse(await request(app, "POST", "/graphql", { query, variables }));
  assert.equal(errors?.[0].message, undefined);
  return data;
}

const SUBMIT = `mutation ($payload: JSON) {
  submitJob(job: { name: "absent", payload: $payload, delay: "1d" }) { id }
}`;
const GET = "query ($id: ID!) { job(id: $id) { id state result } }";
const PAGE = `query ($queue: String, $limit: Int) {
  jobs(queue: $queue, limit: $limit) { nodes { id name state queue createdAt } }
}`;

const GRAPHQL: Api = {
  submit: (app) => ask(app, SUBMIT, { payload: PAYLOAD }),
  get: async (app, id) => (await ask(app, GET, { id })).job,
  page: async (app, queue, limit) => (await ask(app, PAGE, { queue, limit })).jobs.nodes,
};

const rowsOf = (title: string, api: Api): Row[] => [{
  name: `${title}: submission, N at once`,
  sizes: tenfold(5),
  orrery: (app, n) =>
    rising(
      () => countOf(app, "scheduled"),
      REQUESTS,
      () => calls(REQUESTS, n, () => api.submit(app)),
    ),
}, {
  name: `${title}: read of a job, N at once`,
  sizes: tenfold(5),
  async orrery(app, n) {
    const { id } = await app.client.submit(LATER.name, PAYLOAD, { delay: LATER.delay });
    return () => calls(REQUESTS, n, async () => assert.equal((await api.get(app, id)).id, id));
  },
}, {
  name: `${title}: job in a page of N, ten pages at once`,
  sizes: tenfold(10),
  async orrery(app, n) {
    const queue = newName();
    await submitAll(app, n, () => ({ ...LATER, queue }));
    return async () =>
      n * await calls(30, 10, async () => assert.equal((await api.page(app, queue, n)).length, n));
  },
}];

export const api: Group = { rows: [...rowsOf("HTTP", HTTP), ...rowsOf("GraphQL", GRAPHQL)] };
