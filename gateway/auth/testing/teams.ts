/**
 * Teams: a gateway with two of them, for tests that ask everything that can be asked about one's own and another's things.
 * @module
 */
import { flowActorId } from "../../../actors/flow/ids.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { RateLimiter } from "../../../services/rates/rate_limiter_driver.ts";
import { EVENT_REREAD_MS } from "../../limits.ts";
import {
  flushPromises,
  read,
  setup,
  StreamReader,
  type TestRequest,
  type TestResponse,
} from "../../testing/setup.ts";
import { ANONYMOUS_FULL_ACCESS } from "../../../services/access/permissions.ts";
import { hashOfKey, KeyRing } from "../../../services/keys/key_ring.ts";

/** Who asks; a key is its name. Null: somebody without one. */
export type Who = "red" | "blue" | "root" | null;

/** What a job of a team is at least. */
export const jobOf = (queue: string) => ({ name: "mail", queue });

/** Each team has a job, a schedule and a flow called `<team>-one`, and a queue of its name; `root` may everything. */
export async function teams() {
  const entry = (name: string, namespaces: readonly string[] | null) => ({
    name,
    sha256: hashOfKey(name),
    scopes: [...ANONYMOUS_FULL_ACCESS.scopes],
    namespaces,
    expiresMs: null,
    rate: null,
  });
  const keys = new KeyRing([entry("red", ["red"]), entry("blue", ["blue"]), entry("root", null)]);
  const limiter = new RateLimiter({ clock: new VirtualClock() });
  const under = setup({ security: { keys, limiter } });
  const { jobs, schedules, flowSystem } = under;
  const as = (who: Who, request: string, { body, headers = {} }: TestRequest = {}) => {
    const key = who === null ? {} : { authorization: `Bearer ${who}` };
    return under.fetch(request, {
      headers: { ...key, ...headers },
      ...(body !== undefined && { body }),
    });
  };
  /** Makes a team's things, or those anew that were changed or deleted; a flow stays as it is. */
  const furnish = async (team: "red" | "blue") => {
    const id = `${team}-one`;
    const template = { ...jobOf(team), payload: `${team} secret` };
    const known = jobs.records.get(id);
    if (known !== undefined) jobs.put(id, { spec: known.job.spec });
    else await as("root", "POST /job", { body: { id, ...template, delay: "1h" } });
    await as("root", `PUT /schedule/${id}`, { body: { every: "1h", job: template } });
    await as("root", "POST /flow", { body: { id, jobs: [{ job: template }] } });
    await as("root", `PUT /queue/${team}`, { body: { concurrency: 3 } });
  };
  await furnish("red");
  await furnish("blue");
  /** The whole answer; of an event stream, what it says of a change of each team's job. */
  const ask = async (who: Who, request: string, what: TestRequest = {}): Promise<TestResponse> => {
    const responding = as(who, request, what);
    if (request === "POST /jobs/wait") {
      // Nothing runs here, so a wait ends only when its time is up.
      await flushPromises();
      under.clock.advance(EVENT_REREAD_MS);
    }
    const response = await responding;
    if (response.headers.get("content-type") !== "text/event-stream") return await read(response);
    const stream = new StreamReader(response);
    for (const [at, team] of ["red", "blue"].entries()) {
      const record = jobs.records.get(`${team}-one`);
      if (record !== undefined) jobs.change(record.id, { progress: at + 1 });
    }
    const text = await stream.until('"progress":2').catch(() => stream.text); // Or to its end.
    await stream.stop();
    return { status: response.status, headers: response.headers, text, json: {} };
  };
  return {
    jobs,
    ask,
    fetch: as,
    furnish,
    /** Everything that is red's, but for the progress that {@link ask} makes. */
    ofRed: async () =>
      JSON.stringify([
        [...jobs.records.values()].filter(({ job }) => job.spec.queue === "red")
          .map((record) => ({ ...record, version: 0, job: { ...record.job, progress: null } })),
        [...schedules.records.values()].filter(({ schedule }) => schedule.spec.job.queue === "red"),
        ...[await flowSystem.read(flowActorId("red-one")), jobs.queues.get("red")],
        ["red.*", "*"].map((pattern) => jobs.queues.get(pattern)),
      ]),
  };
}

/** `text` without the names by which red's things differ from those that nobody has. */
export function unlike(text: string): string {
  return text.replaceAll(/(red|none)(-one)?/g, "ID");
}
