/**
 * Listener: the node's port, with HTTP or with HTTPS and a certificate that follows its files.
 * @module
 */
import type { Config } from "../../config/schema.ts";
import { behindPublicUrl } from "../../gateway/http/public_address.ts";
import { type ServedGateway, serveGateway, type StartupResponder } from "../../gateway/serve.ts";
import { readKeyPair, rereading } from "../../runtime/files/credentials_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { limitWarning } from "../../runtime/telemetry/limit_warnings.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

/** How often the files are read, ms. Watching them would miss the swapped links of mounted secrets. */
const READ_EVERY_MS = 2_000;

/** Answers requests from now on; the path of the public URL is removed from theirs. */
export function listen(
  front: StartupResponder,
  { config, log, siblings }: {
    readonly config: Config;
    readonly log: Log;
    readonly siblings?: readonly string[] | undefined;
  },
): ServedGateway {
  const { hosts, tls } = config.node;
  const warnClosed = limitWarning(
    { clock: systemClock, log },
    "open-files",
    (why) =>
      `this node refuses new connections for now (${why}); allow it more open files (ulimit -n, LimitNOFILE)`,
  );
  const onClosed = ({ message }: Error) => warnClosed(message);
  const reusePort = siblings !== undefined;
  const http = { ...config.node.http, reusePort, clock: systemClock, onClosed };
  const fetch = behindPublicUrl(hosts.publicUrl, front.fetch.bind(front));
  const gateway = { fetch, stop: () => front.stop() };
  if (tls === null) return serveGateway(gateway, http);
  const warn = (message: string) => log("warn", message, { event: "tls.unusable" });
  const read = rereading(() => readKeyPair(tls), warn);
  let pair = read();
  const served = serveGateway(gateway, { ...http, tls: pair });
  const timer = setInterval(async () => {
    const { cert } = pair;
    pair = read();
    if (pair.cert === cert) return;
    // A node that has lost its port must end, as it does with any unhandled rejection.
    const refusal = await served.renew(pair);
    if (refusal !== null) return warn(`${tls.certFile} can't be served: ${refusal}`);
    log("info", "a new certificate is in use", { event: "tls.renewed", file: tls.certFile });
  }, READ_EVERY_MS);
  const stop = () => {
    clearInterval(timer);
    return served.stop();
  };
  return { ...served, stop };
}
