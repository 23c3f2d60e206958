/** Data with names as long as those of a real installation, for every page and dialog. */
import type { Client } from "../../support/client.ts";
import { send } from "../../support/dashboard_node.ts";
import { eventually } from "../../support/eventually.ts";
import { holdJobs } from "../../support/held_jobs.ts";

export const HANDLER = "billing.send-overdue-invoice-reminders";
export const QUEUE = "billing.invoices.europe-west-priority";
export const SCHEDULE = "nightly-reconciliation-of-customer-accounts-europe";
export const CALENDAR = "public-holidays-north-rhine-westphalia";
export const FLOW = "month-end-close-2027-01-acme-industries-international";
export const JOB = "invoice-2027-000184-3f0c9a1e-7b52-4d7e-9c11-0a6e5d2b8f47";
const TENANT = "acme-industries-international-holdings-gmbh";
const ERROR =
  "POST https://api.payments.example/v2/customers/cus_9f8e7d6c5b4a3f2e/charges answered HTTP 503";

export const LONG_HANDLER = `export default { name: "${HANDLER}", isolation: "inline",
  async run(ctx) {
    await ctx.step("load the customer's open invoices", () => ({ invoices: 3 }));
    const error = Object.assign(new Error("${ERROR}"), { name: "PaymentProviderError" });
    await ctx.step("charge the card on file", () => Promise.reject(error))
      .finally(() => ctx.step("notify the account manager", () => null));
  } };`;

const PROBLEM = { at: "2027-01-01T00:00:00Z", message: ERROR };
/** An answer of `GET /connections`, which would need a broker. */
export const CONNECTIONS = {
  node: "orrery-7d9f8b6c5d-x2x7q",
  connections: [{
    name: "kafka-production-europe-west",
    type: "kafka",
    state: "connected",
    published: { confirmed: 1_204_118, failed: 12 },
    lastError: PROBLEM,
    sources: [{
      name: "payments-settled-to-invoices",
      state: "connected",
      from: "payments.transactions.settled.v2",
      handler: HANDLER,
      lag: 18_204,
      messages: { accepted: 9_120_441, unreadable: 3 },
      lastError: PROBLEM,
    }],
  }],
};

/** `receiver` is an address that refuses deliveries. Returns a failure group's id. */
export async function fillWithLongNames(client: Client, receiver: string): Promise<string> {
  await addSettings(client, receiver);
  const job = { name: HANDLER, queue: QUEUE, concurrencyKey: TENANT, retry: { attempts: 1 } };
  const waiting = { ...job, delay: "1d" };
  await send(client, "POST /job", { ...job, id: JOB, payload: { TENANT }, tags: [TENANT] });
  await send(client, "POST /job", { name: `${HANDLER}-v2`, queue: QUEUE });
  await send(client, "POST /job", { id: "approval", name: "approve-order", payload: { text: "" } });
  const exclude = { calendars: [CALENDAR], weekends: true };
  const timing = { cron: "15,45 6-18 * * MON-FRI", timezone: "America/Argentina/Buenos_Aires" };
  await send(client, `PUT /schedule/${SCHEDULE}`, { ...timing, exclude, job });
  await send(client, `POST /schedule/${SCHEDULE}/trigger`, {});
  const jobs = [
    { key: "collect-the-open-invoices", job },
    { key: "wait-for-the-bank-statement", job: waiting },
    { key: "post-to-the-general-ledger", job, dependsOn: ["wait-for-the-bank-statement"] },
  ];
  await send(client, "POST /flow", { id: FLOW, jobs });
  await send(client, "POST /flow", { id: `${FLOW}-b`, jobs: jobs.slice(0, 1) });
  await holdJobs(client, ["held"]);
  await addWorker(client);
  return await eventually(async () => {
    const { body } = await client.request<{ failure: string | null }>(`/job/${JOB}`);
    return body.failure ?? undefined;
  }, { what: "the failure's group" });
}

async function addSettings(client: Client, receiver: string): Promise<void> {
  const limits = { concurrency: 25, rate: { limit: 12_000, per: "hour" } };
  const url = `${receiver}/integrations/orrery/job-events/3f0c9a1e-7b52-4d7e-9c11-0a6e5d2b8f47`;
  const channel = "payments-team-on-call-europe";
  const silence = [{ from: "22:00", to: "06:30", days: ["fri", "sat"], timezone: "Europe/Berlin" }];
  const requests = {
    [`PUT /queue/${QUEUE}`]: { ...limits, perKey: limits, keys: { [TENANT]: limits }, weight: 4 },
    [`PUT /tenant/${TENANT}`]: limits,
    "POST /tenants/pause": { name: `${TENANT}-trial` },
    "POST /handlers/pause": { name: `${HANDLER}-legacy` },
    [`PUT /calendar/${CALENDAR}`]: { dates: ["2998-12-25", "2999-01-01", "2999-05-01"] },
    "POST /webhook": { id: "customer-portal-order-status-updates", url, queues: [QUEUE] },
    [`PUT /alerts/channels/${channel}`]: { type: "webhook", url },
    "PUT /alerts/rules/failed-invoices-of-enterprise-customers": {
      on: ["job.failed", "queue.backlog"],
      channels: [channel],
      match: { queue: [QUEUE] },
      silence,
    },
  };
  for (const [request, body] of Object.entries(requests)) await send(client, request, body);
}

/** It runs one job. */
async function addWorker(client: Client): Promise<void> {
  const name = "reports.render-quarterly-statement-pdf";
  await send(client, "POST /job", { id: `${JOB}-b`, name, queue: QUEUE });
  const worker = {
    id: "0a1b2c3d4e5f6a7b_in_0000000000000001",
    name: "billing-workers-production-europe-west",
    host: "billing-workers-7d9f8b6c5d-x2x7q.europe-west1.internal",
    sdk: "orrery-python/0.11.0",
    leaseMs: 300_000,
    queues: [QUEUE, "reports.eu"],
    handlers: [name, "reports.export-ledger-to-warehouse"].map((name) => ({ name })),
  };
  await send(client, "POST /work", { worker, poll: { number: 1, free: 1, waitMs: 5_000 } });
}
