/**
 * Stored texts of the first version, as they are in SQLite and in Redis: every later version reads them completely,
 * writes them unchanged, and wakes their actors at the same times.
 */
import assert from "node:assert/strict";
import { calendarBehaviour } from "../actors/calendar/behaviour.ts";
import { ALERT_OUTBOX } from "../actors/alert/outbox.ts";
import { DEADLINES } from "../actors/deadline/looks.ts";
import { decodeLine } from "../actors/job/attempt/step_journal.ts";
import { plainFlowBehaviour } from "../actors/flow/testing/wiring.ts";
import { decodeFlow, encodeFlowBody } from "../actors/flow/codec.ts";
import { decodeJob, encodeSpec } from "../actors/job/codec.ts";
import { type Outbox, outboxBehaviour } from "../actors/outbox/outbox.ts";
import { queueBehaviour } from "../actors/queue/behaviour.ts";
import { decodeSchedule, encodeSchedule } from "../actors/schedule/codec.ts";
import { uniqueKeyBehaviour } from "../actors/unique/behaviour.ts";
import { decodeWebhook, encodeWebhook } from "../actors/webhook/codec.ts";
import { WEBHOOK_OUTBOX } from "../actors/webhook/outbox.ts";
import type { Stored } from "../runtime/actor/behaviour.ts";
import { actorId } from "../runtime/ids.ts";
import type { Snapshot } from "../runtime/snapshot.ts";
import { plainJobBehaviour } from "../actors/job/testing/wiring.ts";

/** When all of them were created (ms). */
const MADE_MS = 1_800_000_000_000;

/** `wakeMs`: after {@link MADE_MS}; null: never. */
interface Kept {
  readonly id: string;
  readonly head: string;
  readonly body?: string;
  readonly wakeMs: number | null;
}

function snapshotOf({ id, head, body = "null" }: Kept, kind: string): Snapshot {
  const index = {
    wakeAtMs: null,
    lane: "",
    rank: 0,
    expireAtMs: null,
    labels: [],
    tally: "",
  };
  const placed = { id: actorId(id), shard: 0 as never, kind, version: 3 };
  return { ...placed, createdAtMs: MADE_MS, head, body, index };
}

/** What an entry of `outbox` writes that has just been read. */
function rewritten(outbox: Outbox): (snapshot: Snapshot) => Stored {
  const behaviour = outboxBehaviour(outbox);
  return (snapshot) => behaviour.encode(behaviour.decode(snapshot));
}

function assertSame({ id, head, wakeMs }: Kept, again: Stored): void {
  assert.deepEqual(JSON.parse(again.head), JSON.parse(head), id);
  assert.equal(again.index.wakeAtMs, wakeMs === null ? null : MADE_MS + wakeMs, id);
}

const TRIED = '"a":[[1,"n1",3,25,1,["TypeError","no card"]]]';
const JOBS: readonly (Kept & { readonly body: string; readonly state: string })[] = [
  {
    id: "order-1",
    state: "scheduled",
    wakeMs: 7_199_999,
    head: '{"s":0}',
    body:
      '[11,{"x":[1,2]},{"n":"echo","p":3,"r":7199999,"y":{"a":4,"b":2000,"o":["A"]},"s":3600000}]',
  },
  { id: "order-2", state: "pending", wakeMs: 0, head: '{"s":1}', body: '[4,null,{"n":"echo"}]' },
  {
    // It waits for its handler, which it now does in a lane of that handler's own.
    id: "order-3",
    state: "pending",
    wakeMs: 0,
    head: '{"s":1,"h":1}',
    body: '[7,{"n":4},{"n":"nobody"}]',
  },
  {
    id: "order-4",
    state: "running",
    wakeMs: null,
    head: '{"s":2,"b":12,"r":[1,"b1.c","n1","b1",12]}',
    body: '[13,{"ms":600000},{"n":"sleep","t":1200000,"o":1}]',
  },
  {
    id: "order-5",
    state: "retrying",
    wakeMs: 544_443,
    head: `{"s":3,"w":544443,"c":1,"b":3,"k":"{\\"at\\":7}",` +
      `"e":["TypeError","no card","TypeError: no card\\n    at run"],${TRIED}}`,
    body: '[7,{"n":4},{"n":"charge","y":{"a":5,"b":600000,"x":1}}]',
  },
  {
    id: "each@2027-01-15T08:00:05.000Z",
    state: "completed",
    wakeMs: null,
    head: '{"s":4,"c":1,"b":37,"f":39,"v":"{\\"s\\":2}","a":[[1,"n1",37,39,0]],"n":3}',
    body: '[7,{"s":2},{"n":"echo","r":37,"e":"each"}]',
  },
  {
    id: "trip/b",
    state: "failed",
    wakeMs: null,
    head: `{"s":5,"c":1,"b":3,"f":25,"e":["TypeError","no card"],${TRIED}}`,
    body: '[4,null,{"n":"charge","y":{"a":1},"w":"trip@flow","l":"trip",' +
      '"a":"{\\"a\\":{\\"state\\":\\"completed\\",\\"result\\":7}}"}]',
  },
  {
    id: "order-6",
    state: "cancelled",
    wakeMs: null,
    head: '{"s":6,"f":17}',
    body: '[4,null,{"n":"echo","r":7200000,"f":"9cbde1776fad2d4377036c68e21017a5"}]',
  },
];

Deno.test("jobs of the first version are read completely, in every state, with their steps", () => {
  for (const kept of JOBS) {
    const job = decodeJob(snapshotOf(kept, "job"));
    assert.equal(job.state, kept.state, kept.id);
    assertSame(kept, plainJobBehaviour().encode(job));
    assert.equal(encodeSpec(job), kept.body);
  }
  assert.deepEqual(decodeLine('["charge",{"n":1}]'), {
    step: ["charge", '{"n":1}'],
    atMs: undefined,
  });
});

Deno.test("flows of the first version are read completely, under way and over", () => {
  const nodes = '"n":[["a",[18,1],[]],["b",[44,1],[0]]],"f":0';
  const times = '"k":[259200000,1209600000],"i":null';
  const jobs = '[1,7,{"n":"echo"}],[13,{"ms":600000},{"n":"sleep","t":1200000}]';
  const bodyOf = (callback: string, more = "") => {
    const shape = `{${nodes},"c":${callback},${times}}`;
    return `[${shape.length},${shape},${jobs}${more}]`;
  };
  const flows = [{
    id: "trip@flow",
    wakeMs: 15_000,
    body: bodyOf("null"),
    head: `{"state":"running","nodes":"co","run":1,"wakeAtMs":${
      MADE_MS + 15_000
    },"quiet":1,"endedAtMs":null}`,
  }, {
    id: "told@flow",
    wakeMs: null,
    body: bodyOf("[21,1]", ',[4,null,{"n":"echo"}]'),
    head: `{"state":"completed","nodes":"cc","run":1,"wakeAtMs":null,"quiet":0,"endedAtMs":${
      MADE_MS + 38
    }}`,
  }];
  for (const kept of flows) {
    const flow = decodeFlow(snapshotOf(kept, "flow"));
    assertSame(kept, plainFlowBehaviour.encode(flow));
    assert.equal(encodeFlowBody(flow.spec), kept.body);
  }
});

Deno.test("schedules, webhooks and what belongs to jobs are read completely from the first version's texts", () => {
  const at = (afterMs: number) => MADE_MS + afterMs;
  const kinds: readonly [string, Kept, (snapshot: Snapshot) => Stored][] = [
    ["schedule", {
      id: "each@schedule",
      wakeMs: 10_000,
      head: `{"createdAtMs":${MADE_MS},"state":"active","pauseNote":null,"deletedAtMs":null,` +
        `"decidedToMs":${at(5_000)},"wakeAtMs":${at(10_000)},"fired":1,"last":{"nominalAtMs":${
          at(5_000)
        },"jobId":"each@2027-01-15T08:00:05.000Z"},"open":["each@2027-01-15T08:00:05.000Z"],"waiting":[]}`,
      body: '{"rule":{"kind":"every","everyMs":5000},"timezone":"UTC","startAtMs":null,' +
        '"endAtMs":null,"count":null,"jitterMs":0,"overlap":"skip",' +
        '"misfire":{"policy":"fire-once","windowMs":null,"max":10},' +
        '"dst":{"gap":"run-after","overlap":"first"},"exclude":{"dates":[],"calendars":[]},' +
        '"job":{"name":"echo","payload":"2","queue":"default","priority":0,"retry":{"attempts":3,' +
        '"backoff":"exponential","baseMs":1000,"factor":2,"maxMs":3600000,"jitter":0.2,"on":[],' +
        '"notOn":[]},"timeoutMs":null,"sla":{"startWithinMs":null,"finishWithinMs":null},' +
        '"delivery":"at-least-once","tags":[],"retention":{"completedMs":259200000,' +
        '"failedMs":1209600000},"concurrencyKey":null}}',
    }, (snapshot) => encodeSchedule(decodeSchedule(snapshot))],
    ["webhook", {
      id: "hook@webhook",
      wakeMs: 15_000,
      head: `{"paused":null,"next":10,"cursor":1,"ahead":[],"dueAtMs":${at(15_000)},"tries":4,` +
        `"failingSinceMs":${at(200)},"lastError":{"message":"refused","atMs":${at(7_000)}},` +
        '"deliveredAtMs":null,"lost":0,"turn":0,"deletedAtMs":null}',
      body: '{"url":"http://127.0.0.1:9/none","description":null,"batch":1,"filter":{"states":' +
        '["completed"],"queues":[],"names":[],"tags":[],"progress":false},' +
        '"secret":{"kind":"text","text":"a secret for this test alone"},"name":"hook"}',
    }, (snapshot) => {
      const stored = encodeWebhook(decodeWebhook(snapshot));
      const { unexpiring, roundAtMs, ...head } = JSON.parse(stored.head);
      assert.deepEqual([unexpiring, roundAtMs], [{ from: 10, aside: [] }, null]);
      return { ...stored, head: JSON.stringify(head) };
    }],
    ["unique", {
      id: "uYb8DbtjGpqon873rhQrRbP3lesee5pQzVmAeu1zS6ok@unique",
      wakeMs: 600_000,
      head:
        `{"holder":{"jobId":"uYb8DbtjGpqon873rhQrRbP3lesee5pQzVmAeu1zS6ok@1","dueAtMs":${MADE_MS},` +
        `"untilMs":null,"keptToMs":${MADE_MS}},"lookAtMs":${at(600_000)},"forgottenAtMs":null}`,
    }, (snapshot) => uniqueKeyBehaviour.encode(uniqueKeyBehaviour.decode(snapshot))],
    [
      "deadline",
      { id: "order-1@deadline", wakeMs: 3_600_041, head: `[[${at(3_600_000)}],null]` },
      rewritten(DEADLINES),
    ],
    ["report", {
      id: "order-6@report-3",
      wakeMs: 0,
      head: "null",
      body:
        '[{"id":"order-6/3/job.failed/firing","kind":"job.failed","status":"firing","labels":{}}]',
    }, rewritten(ALERT_OUTBOX)],
    ["news", {
      id: "order-6@news-mybmq800-4",
      wakeMs: null,
      head: String(at(90)),
      body: '{"news":{"id":"order-6@news-mybmq800-4","atMs":1,' +
        '"job":{"id":"order-6","state":"failed","runAtMs":1}},"to":["hook"],"after":null}',
    }, rewritten(WEBHOOK_OUTBOX)],
    ["queue", {
      id: "queue~slow",
      wakeMs: null,
      body: '{"name":"slow"}',
      head: '{"paused":false,"concurrency":2,"rate":{"limit":5,"perMs":1000},' +
        '"perKey":{"concurrency":null,"rate":null}}',
    }, (snapshot) => queueBehaviour.encode(queueBehaviour.decode(snapshot))],
    [
      "calendar",
      {
        id: "free@calendar",
        wakeMs: null,
        head: '{"deletedAtMs":null}',
        body: '{"name":"free","dates":["2026-12-25"]}',
      },
      (snapshot) => calendarBehaviour.encode(calendarBehaviour.decode(snapshot)),
    ],
  ];
  for (const [kind, kept, again] of kinds) assertSame(kept, again(snapshotOf(kept, kind)));
});
