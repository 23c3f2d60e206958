/**
 * The `OTEL_*` variables that the SDK leaves to its caller: whether to trace, the exporter and the sampler.
 *
 * The SDK reads the others itself: endpoint, headers, compression, certificates, timeouts, limits and the resource.
 * @module
 */

export type Variables = Readonly<Record<string, string | undefined>>;

const PROTOCOLS = ["http/protobuf", "http/json", "grpc", "console"] as const;
const SAMPLERS = ["always_on", "always_off", "traceidratio"] as const;
const PARENT_BASED = "parentbased_";

export interface TraceSettings {
  readonly protocol: typeof PROTOCOLS[number];
  /** Decides for a new trace. */
  readonly sampler: typeof SAMPLERS[number];
  /** The share of traces that `traceidratio` keeps. */
  readonly ratio: number;
  /** True if a client's decision in its `traceparent` wins over the sampler. */
  readonly parentBased: boolean;
}

/** The settings, or undefined if tracing is off. `warn` is called for each value that is ignored. */
export function traceSettingsOf(
  env: Variables,
  warn: (message: string) => void,
): TraceSettings | undefined {
  const read = (name: string) => env[name]?.trim().toLowerCase() || undefined;
  const oneOf = <Value extends string>(name: string, values: readonly Value[]) => {
    const value = values.find((one) => one === read(name));
    if (value === undefined && read(name) !== undefined) {
      warn(`${name}=${env[name]} is ignored: use one of ${values.join(", ")}`);
    }
    return value;
  };
  const denoSwitch = read("OTEL_DENO_TRACING") ?? read("OTEL_DENO");
  if (read("OTEL_SDK_DISABLED") === "true" || denoSwitch === "false") return undefined;
  const exporter = oneOf("OTEL_TRACES_EXPORTER", ["otlp", "console", "none"]);
  const endpoint = read("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") ??
    read("OTEL_EXPORTER_OTLP_ENDPOINT");
  if (exporter === "none" || !(exporter || endpoint || denoSwitch === "true")) return undefined;

  const protocol = oneOf("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", PROTOCOLS) ??
    oneOf("OTEL_EXPORTER_OTLP_PROTOCOL", PROTOCOLS) ?? "http/protobuf";
  const samplers = [...SAMPLERS, ...SAMPLERS.map((one) => PARENT_BASED + one)];
  // Deno's default differs from the standard's, and holds for those who use Deno's switch.
  const name = oneOf("OTEL_TRACES_SAMPLER", samplers) ??
    (denoSwitch === "true" ? "always_on" : "parentbased_always_on");
  const sampler = SAMPLERS.find((one) => name.endsWith(one)) ?? "always_on";
  let ratio = sampler === "traceidratio" ? Number(read("OTEL_TRACES_SAMPLER_ARG") ?? 1) : 1;
  if (!(ratio >= 0 && ratio <= 1)) {
    warn(`OTEL_TRACES_SAMPLER_ARG=${env.OTEL_TRACES_SAMPLER_ARG} is ignored: use 0 to 1`);
    ratio = 1;
  }
  return {
    protocol: exporter === "console" ? "console" : protocol,
    sampler,
    ratio,
    parentBased: name.startsWith(PARENT_BASED),
  };
}
