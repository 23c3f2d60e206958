/**
 * Proxy: the real nginx or Envoy, with its file of `deploy/` and a new certificate.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { isInstalled } from "../../tools/programs.ts";
import { newCertificate } from "../support/certificate.ts";
import { eventually } from "../support/eventually.ts";
import { AROUND } from "../support/nginx.ts";
import { shipped, tempFolder } from "./shipped.ts";

/** The proxies of this machine. */
export const PROXIES = (["nginx", "envoy"] as const).filter((name) => isInstalled(name));

/** A running proxy. */
export interface RunningProxy extends AsyncDisposable {
  readonly url: string;
  /** Trusts the proxy's certificate. */
  readonly fetch: typeof fetch;
  /** nginx replaces its workers; Envoy only opens its logs again. */
  reload(): void;
}

/** `nodes`: the ports of the file's three nodes. */
interface Site {
  readonly dir: string;
  readonly port: number;
  readonly nodes: readonly string[];
}

/** For each proxy: its configuration, and the arguments besides `-c`. */
const SET_UPS = {
  nginx: ({ dir, port, nodes }: Site) => ({
    args: ["-p", dir, "-e", `${dir}/error.log`],
    config: AROUND(
      dir,
      shipped("nginx/orrery.conf", {
        ...Object.fromEntries(nodes.map((to, n) => [`10.0.0.${n + 1}:8080`, `127.0.0.1:${to}`])),
        "listen 443": `listen 127.0.0.1:${port}`,
        "/etc/ssl/orrery": dir,
      }),
    ),
  }),
  envoy: ({ dir, port, nodes }: Site) => ({
    args: ["--disable-hot-restart", "--concurrency", "1", "--log-level", "error"],
    config: shipped("envoy/envoy.yaml", {
      ...Object.fromEntries(
        nodes.map((to, n) => [`10.0.0.${n + 1}, port_value: 8080`, `127.0.0.1, port_value: ${to}`]),
      ),
      "0.0.0.0, port_value: 443": `127.0.0.1, port_value: ${port}`,
      "/etc/ssl/orrery": dir,
    }),
  }),
};

/** Starts one in front of up to three nodes of this machine, and waits until they answer through it. */
export async function startProxy(
  program: keyof typeof SET_UPS,
  urls: readonly string[],
  port = freePort(),
): Promise<RunningProxy> {
  await using undo = new AsyncDisposableStack();
  const dir = undo.use(await tempFolder()).path;
  const nodes = [0, 1, 2].map((n) => new URL(urls[n % urls.length] as string).port);
  const { args, config } = SET_UPS[program]({ dir, port, nodes });
  const { cert, key } = await newCertificate();
  // Envoy goes by the ending.
  const files = { "cert.pem": cert, "key.pem": key, "config.yaml": config };
  for (const [name, text] of Object.entries(files)) Deno.writeTextFileSync(`${dir}/${name}`, text);
  const child = undo.use(
    new Deno.Command(program, { args: [...args, "-c", `${dir}/config.yaml`] }).spawn(),
  );
  let hasEnded = false;
  void child.status.then(() => hasEnded = true);
  const client = undo.use(Deno.createHttpClient({ caCerts: [cert] }));
  const trusting: typeof fetch = (input, init) => fetch(input, { ...init, client });
  const url = `https://127.0.0.1:${port}`;
  await eventually(async () => {
    if (hasEnded) throw new Error(`${program} has ended`);
    const answer = await trusting(`${url}/readyz`).catch(() => undefined);
    await answer?.body?.cancel();
    return answer?.ok || undefined;
  }, { what: program });
  const kept = undo.move();
  return {
    url,
    fetch: trusting,
    reload: () => child.kill(program === "nginx" ? "SIGHUP" : "SIGUSR1"),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}
