/**
 * WatchedWorker: a worker behind a balancer, and the reports that it has sent.
 * @module
 */
import type { Balancer } from "./balancer.ts";
import type { Scene } from "./scene.ts";

export interface Report {
  readonly seq?: number;
  readonly token: string;
  readonly kind: string;
  readonly value?: string;
  readonly runMs?: number;
  readonly agoMs?: number;
  readonly emitted?: number;
  readonly first?: number;
  readonly entries?: readonly { readonly name: string; readonly value?: string }[];
}

/** The requests with reports of a job, each with only those. */
export function requestsOf(
  { seen }: Balancer,
  id: string,
): { reports: Report[]; isHeartbeat: boolean }[] {
  return seen.filter(({ path }) => path === "/work").map(({ body }) => {
    const { reports = [], heartbeat } = JSON.parse(body) as {
      reports?: Report[];
      heartbeat?: object;
    };
    const own = reports.filter(({ token }) => token.split("/")[1] === id);
    return { reports: own, isHeartbeat: heartbeat !== undefined };
  }).filter(({ reports }) => reports.length > 0);
}

/** Without the repetitions that a stalled node causes. */
export function reportsOf(balancer: Balancer, id: string, kind: string): Report[] {
  return requestsOf(balancer, id).flatMap(({ reports }) => reports).filter((one, at, all) =>
    one.kind === kind && (one.seq === undefined ||
      at === all.findIndex(({ token, seq }) => token === one.token && seq === one.seq))
  );
}

/** Starts a worker behind a balancer, which gives each attempt these fields. */
export async function watchedWorker(scene: Scene, fields?: object): Promise<Balancer> {
  const balancer = await scene.balancer();
  const answer = (text: string) => {
    const given = JSON.parse(text);
    const attempts = given.attempts?.map((one: object) => ({ ...one, ...fields }));
    return JSON.stringify({ ...given, attempts });
  };
  if (fields) balancer.edits = (body) => ({ body, answer });
  await scene.worker({ url: balancer.url });
  return balancer;
}
