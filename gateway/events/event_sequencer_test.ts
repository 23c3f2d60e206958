import assert from "node:assert/strict";
import { jobEventOf } from "../../actors/job/testing/samples.ts";
import { jobChangeOf } from "../../services/events/buffered_feed.ts";
import type { StreamedEvent } from "../../services/jobs/service.ts";
import { EVENTS_AHEAD_MAX, EventSequencer } from "./event_sequencer.ts";

function event(version: number): StreamedEvent {
  return {
    sequence: 1,
    ...jobChangeOf(jobEventOf({ version })),
  };
}

const versions = (events: readonly StreamedEvent[]) => events.map(({ version }) => version);
const hear = (sequencer: EventSequencer, ...all: number[]) =>
  all.flatMap((version) => versions(sequencer.accept(event(version))));

Deno.test("EventSequencer tells every version once, in order, whatever the order in which they come (events.Y1)", () => {
  const story = new EventSequencer(1);
  assert.deepEqual(hear(story, 1, 2, 2, 4, 5, 3, 3, 6), [2, 3, 4, 5, 6]);
  assert.deepEqual([story.told, story.hasGap], [6, false]);
});

Deno.test("EventSequencer tells nothing over a hole, until the job was read (events.Y2)", () => {
  const story = new EventSequencer(1);
  assert.deepEqual(hear(story, 3, 6), []);
  assert.equal(story.hasGap, true);
  const { hasGap, before, includesState, after } = story.catchUp(5);
  assert.deepEqual([hasGap, versions(before), includesState, versions(after)], [true, [3], true, [
    6,
  ]]);
  assert.deepEqual([story.told, story.hasGap], [6, false]);
});

Deno.test("EventSequencer takes the job's state for its next event: nothing is missing then", () => {
  const story = new EventSequencer(4);
  const { hasGap: missing, before, includesState: tellsState, after } = story.catchUp(5);
  assert.deepEqual([missing, before, tellsState, after], [false, [], true, []]);
  assert.deepEqual(hear(story, 5, 6), [6]);
});

Deno.test("EventSequencer needs no state that an event told already", () => {
  const story = new EventSequencer(1);
  hear(story, 3, 4);
  const { hasGap: missing, before, includesState: tellsState } = story.catchUp(4);
  assert.deepEqual([missing, versions(before), tellsState], [true, [3, 4], false]);
});

Deno.test("EventSequencer learns nothing from a job that was read too early", () => {
  const story = new EventSequencer(3);
  hear(story, 5);
  const { hasGap: missing, before, includesState: tellsState, after } = story.catchUp(3);
  assert.deepEqual([missing, before, tellsState, after], [false, [], false, []]);
  assert.equal(story.hasGap, true);
  assert.deepEqual(hear(story, 4), [4, 5]);
});

Deno.test("EventSequencer holds few events behind a hole: the job stands for the rest (events.Y3)", () => {
  const story = new EventSequencer(0);
  for (let version = 2; version <= EVENTS_AHEAD_MAX + 50; version++) hear(story, version);
  const { before, includesState: tellsState } = story.catchUp(EVENTS_AHEAD_MAX + 50);
  assert.deepEqual([before.length, tellsState], [EVENTS_AHEAD_MAX, true]);
  assert.deepEqual(hear(story, EVENTS_AHEAD_MAX + 51), [EVENTS_AHEAD_MAX + 51]);
});

Deno.test("versions that a job has skipped are no hole, but those before them are", () => {
  const leap = { ...event(1_000), skippedVersions: 997 };
  const [whole, holed] = [new EventSequencer(1), new EventSequencer(1)];
  assert.deepEqual([whole.accept(leap), holed.accept(leap)], [[], []]);
  assert.deepEqual(hear(whole, 1_001, 2), [2, 1_000, 1_001]);
  assert.deepEqual([holed.catchUp(1_000).hasGap, holed.hasGap], [true, false]);
  assert.deepEqual(versions(new EventSequencer(5).accept(leap)), [1_000], "3 to 5 were lost");
});
