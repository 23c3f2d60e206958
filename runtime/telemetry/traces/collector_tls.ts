/**
 * CollectorTls: makes the exporters check the collector's certificate as all other connections do.
 * @module
 */
import type { AgentOptions } from "node:https";
import { builtinModule } from "../../builtin_module_driver.ts";
import { serverCheck } from "../../server_check_driver.ts";

/** For the HTTP exporters. With these options, they no longer use the files that their variables name. */
export function agentOptions(): AgentOptions {
  return {
    keepAlive: true,
    ca: fileIn("CERTIFICATE"),
    cert: fileIn("CLIENT_CERTIFICATE"),
    key: fileIn("CLIENT_KEY"),
    checkServerIdentity: serverCheck(),
  };
}

function fileIn(name: string): string | undefined {
  const path = Deno.env.get(`OTEL_EXPORTER_OTLP_TRACES_${name}`) ||
    Deno.env.get(`OTEL_EXPORTER_OTLP_${name}`);
  try {
    return path ? Deno.readTextFileSync(path) : undefined;
  } catch {
    // The exporter has tried the same, and warns.
    return undefined;
  }
}

/**
 * The gRPC exporter has no option for the check. And grpc-js gives an IP address as the server's name, which TLS
 * refuses. Without a name, the certificate is checked against the address.
 */
export function adjustGrpcConnections(): void {
  const tls = builtinModule("node:tls");
  const { isIP } = builtinModule("node:net");
  tls.connect = new Proxy(tls.connect, {
    apply(connect, self, [first, ...rest]) {
      const isGrpc = first?.secureContext && String(first.ALPNProtocols) === "h2";
      const options = !isGrpc ? first : {
        ...first,
        ...(isIP(first.servername ?? "") && { host: first.servername, servername: undefined }),
        checkServerIdentity: serverCheck(first.checkServerIdentity),
      };
      return Reflect.apply(connect, self, [options, ...rest]);
    },
  });
}
