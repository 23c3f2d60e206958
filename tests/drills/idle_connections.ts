/**
 * IdleConnections: the faults that only meet connections without traffic.
 * @module
 */
import { fileURLToPath } from "node:url";
import { eventually, pause } from "../support/eventually.ts";
import type { TestMachine } from "../support/test_network.ts";
import { A, B, C, FORGETS_AFTER_S, HTTP_PORT, type Site, STRAY } from "./site.ts";

const ANSWER_MS = (FORGETS_AFTER_S + 5) * 1_000;
const WORKER = fileURLToPath(new URL("vanishing_worker.ts", import.meta.url));

/** Runs an `http` job whose answer comes after the firewalls have forgotten a silent connection. */
export async function checkSlowAnswer({ client, parts: { network } }: Site): Promise<string[]> {
  let requests = 0;
  await using service = Deno.serve(
    { hostname: network.gateway, port: 0, onListen() {} },
    async () => {
      requests++;
      await pause(ANSWER_MS);
      return new Response("done");
    },
  );
  const { id } = await client.submit({
    name: "http",
    payload: { url: `http://${network.gateway}:${service.addr.port}/`, method: "POST" },
    timeout: ANSWER_MS + 20_000,
    retry: { attempts: 1 },
  });
  const { state, error } = await client.finish(id);
  return [
    ...state === "completed" ? [] : [`the slow answer to an http job was lost: ${error?.message}`],
    ...requests === 1 ? [] : [`the service got ${requests} requests from an http job`],
  ];
}

/** Starts workers on {@link STRAY}, which connect to the nodes directly, and lets their machine vanish. */
export async function loseWorkers(site: Site): Promise<void> {
  const { machines } = site.parts;
  const urls = [A, B, C].map((machine) => `http://${machines[machine]?.address}:${HTTP_PORT}`);
  const { through } = machines[STRAY] as TestMachine;
  const [command, ...args] = [...through, Deno.execPath(), "run", "--allow-all", WORKER, ...urls];
  await using workers = new Deno.Command(command as string, {
    args,
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const { done } = await workers.stdout.values().next();
  if (done) throw new Error("the workers have ended before they were connected");
  await eventually(async () => (await connectionsOfWorkers(site))[0], {
    what: "a connection of the workers",
  });
  await site.vanish(STRAY);
  await workers.stdin.close();
}

/** Each connection of the vanished workers is closed, or has a timer that will close it. */
export async function checkWorkersGone(site: Site): Promise<string[]> {
  const { length } = (await connectionsOfWorkers(site)).filter((line) => !line.includes("timer:"));
  return length === 0 ? [] : [`the nodes keep ${length} connections of vanished workers for ever`];
}

/** A line of `ss` for each. */
async function connectionsOfWorkers({ parts: { network, machines } }: Site): Promise<string[]> {
  const command = `ss -Htno state established dst ${machines[STRAY]?.address}`;
  const outputs = await Promise.all([A, B, C].map((machine) => network.run(machine, command)));
  return outputs.flatMap((output) => output.split("\n").filter(Boolean));
}
