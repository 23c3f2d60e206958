/**
 * BrokerClients: puts the clients for Kafka, RabbitMQ and SQS into the npm package, each as one file.
 *
 * As dependencies they would add some forty packages to every installation.
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import { esbuild } from "./deps.ts";
import { licensesIn } from "./licenses.ts";

const ADAPTERS = ["kafka", "amqp", "sqs"] as const;
/** For packages in CommonJS. */
const REQUIRE = "const require = (name) => process.getBuiltinModule(name);";

/** This package's usual entry reads its WebAssembly from a file beside it. */
const INLINE_WASM: esbuild.Plugin = {
  name: "inline WebAssembly",
  setup: (build) =>
    build.onResolve(
      { filter: /^@platformatic\/wasm-utils$/ },
      ({ path, kind, resolveDir }) => build.resolve(`${path}/bundled`, { kind, resolveDir }),
    ),
};

/** The Kafka client's partitioner loads a package with a `require` of its own, which would hide it from the bundler. */
const PLAIN_REQUIRE: esbuild.Plugin = {
  name: "plain require",
  setup: (build) =>
    build.onLoad({ filter: /[\\/]kafka[\\/]dist[\\/]protocol[\\/]murmur2\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace(/^const require = .*/m, ""),
    })),
};

/** Replaces each adapter's `deps.js` below `folder`, and writes the licenses of its packages beside it. */
export async function bundleBrokerClients(folder: string): Promise<void> {
  try {
    for (const adapter of ADAPTERS) {
      const path = `services/brokers/${adapter}`;
      const { metafile } = await esbuild.build({
        absWorkingDir: Deno.cwd(),
        entryPoints: [`${path}/deps.ts`],
        outfile: `${folder}/${path}/deps.js`,
        bundle: true,
        format: "esm",
        platform: "node",
        banner: { js: REQUIRE },
        plugins: [INLINE_WASM, PLAIN_REQUIRE],
        minifyWhitespace: true,
        lineLimit: 200,
        metafile: true,
        logLevel: "warning",
      });
      writeFileSync(`${folder}/${path}/LICENSES.txt`, licensesIn(metafile));
    }
  } finally {
    await esbuild.stop();
  }
}
