import assert from "node:assert/strict";
import { FakeSystem } from "../../../gateway/testing/fake_system.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { Receiver } from "../../../tests/support/receiver.ts";
import { NOW_MS } from "../../job/testing/samples.ts";
import { RESEND_EVERY_MS } from "../channels/alertmanager.ts";
import { draftOfIncident, encodeIncident } from "../incident/codec.ts";
import { HostedIncident, ruleOf } from "../testing/samples.ts";
import { ResendDriver } from "./resend_driver.ts";

/** One resend after another, of incidents whose channel `ops` is an Alertmanager. */
function resending(url: string) {
  const system = new FakeSystem(NOW_MS);
  const clock = new VirtualClock(NOW_MS);
  const state = { isOurs: true };
  const driver = new ResendDriver({
    clock,
    system,
    isOurs: () => state.isOurs,
    log: () => {},
    publicUrl: null,
    channels: () => ({
      ops: { type: "alertmanager", url: { kind: "plain", url }, allowPrivate: true, token: null },
    }),
    secrets: { env: () => "", readFile: () => Promise.resolve("") },
  });
  const keep = ({ state }: HostedIncident) => {
    const draft = draftOfIncident(state.subject, state.bornAtMs);
    system.insert({ ...draft, ...encodeIncident(state) });
  };
  return { driver, clock, keep, state };
}

Deno.test("Alertmanager hears again of what goes on, and for a while of its end (alert.RS1, alert.RS2)", async () => {
  await using receiver = Receiver.start();
  const { driver, clock, keep, state } = resending(receiver.url);
  const told = async () => {
    receiver.requests.length = 0;
    await driver.resend();
    const alerts = receiver.requests.flatMap(({ body }) => body as never as { endsAt: string }[]);
    return alerts.map(({ endsAt }) =>
      Date.parse(endsAt) > clock.wallMs() + 1_000 ? "open" : "over"
    );
  };
  const hosted = new HostedIncident(ruleOf({ gatherMs: 0 }));
  hosted.happen({});
  keep(hosted);
  assert.deepEqual(await told(), [], "the job that tells it first is under way");
  hosted.arrive();
  keep(hosted);
  assert.deepEqual([await told(), await told()], [["open"], ["open"]]);
  state.isOurs = false;
  assert.deepEqual(await told(), []);
  state.isOurs = true;
  assert.deepEqual(await told(), ["open"]);
  hosted.happen({ status: "resolved" });
  keep(hosted);
  assert.deepEqual(await told(), ["over"]);
  clock.advance(2 * RESEND_EVERY_MS);
  assert.deepEqual(await told(), ["over"]);
  clock.advance(10 * RESEND_EVERY_MS);
  assert.deepEqual(await told(), []);
});
