/**
 * Mutations of places.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { JobState, Place } from "../../actors/job/state.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { JobBehaviour, Mutation } from "./mutation.ts";

/** Started work goes first too little or too much. */
export const PLACE_MUTATIONS: readonly Mutation[] = [
  {
    name: "no-kept-place",
    breaks: "resumed jobs, children and undos go to the back of their queue",
    places: true,
    behaviour: withPlaces(() => undefined),
  },
  {
    name: "started-always-first",
    breaks: "a job that has started before, or has a parent, waits as if it were an hour older",
    places: true,
    behaviour: withPlaces(({ startedAtMs, spec, createdAtMs }) =>
      startedAtMs === null && spec.submittedBy === undefined
        ? undefined
        : { atMs: createdAtMs - 3_600_000, starts: 1 }
    ),
  },
  {
    name: "endless-place",
    breaks: "work never uses up the starts of its place",
    places: true,
    behaviour: withPlaces(({ place }) => place && { ...place, starts: 1_000 }),
  },
  {
    name: "place-never-lapses",
    breaks: "a workflow keeps its place through long waits",
    places: true,
    behaviour: withPlaces(({ place, createdAtMs }) =>
      place && { ...place, atMs: Math.min(place.atMs, createdAtMs) }
    ),
  },
];

/** Gives this place to each job that is changed, or created by another. */
function withPlaces(
  placeOf: (job: JobState) => Place | undefined,
): (behaviour: JobBehaviour) => JobBehaviour {
  const placed = (job: JobState): JobState => {
    const [{ place: _, ...rest }, place] = [job, placeOf(job)];
    return place === undefined ? rest : { ...rest, place };
  };
  return (behaviour) => ({
    ...behaviour,
    receive(job, message, context) {
      const step = behaviour.receive(job, message, context);
      if (step.state === job) return step;
      const inserts = step.carries?.inserts?.map((draft) =>
        draft.kind === JOB_KIND
          ? { ...draft, ...behaviour.encode(placed(decodeJob(draft as Snapshot))) }
          : draft
      );
      const carries = inserts && { carries: { ...step.carries, inserts } };
      return { ...step, state: placed(step.state), ...carries };
    },
  });
}
