#!/usr/bin/env node
/**
 * The program `orrery`, as npm installs it: starts the node or the command line on the Deno that npm has brought along.
 */
"use strict";
const { join } = require("node:path");
const { existsSync } = require("node:fs");

const DIST = join(__dirname, "../dist");
const EXIT_FAILED = 1;
/** What every verb may do, and what a node may besides. */
const ALLOWED = ["--allow-net", "--allow-env", "--allow-read", "--allow-write"];
const ALLOWED_NODE = ["--allow-run", "--allow-sys", "--allow-ffi"];
/** As in runtime/memory/v8_flags.ts. */
const V8_FLAGS =
  "--v8-flags=--expose-gc,--heap-growing-percent=100,--no-allocation-site-pretenuring,--invocation-count-for-turbofan=600,--no-memory-reducer,--no-flush-bytecode,--retain-maps-for-n-gc=100";
/** A copy keeps little alive, and so needs a third less memory with a small heap. It leaves that cache alone. */
const COPY_FLAGS = [
  "--no-code-cache",
  "--v8-flags=--max-semi-space-size=4,--heap-growing-percent=30",
];

/** Deno itself, not the program that npm has for it: that one passes no signals on, and needs install scripts. */
function findDeno() {
  try {
    return require("deno/install_api.cjs").runInstall();
  } catch (error) {
    console.error(`orrery: npm has installed no Deno for this machine: ${error.message}`);
    console.error("Install Orrery again from git or its tarball, with optional packages.");
    process.exit(EXIT_FAILED);
  }
}

/** Verbs that start a node or use its store or sandboxes, with its programs; every other one is the command line's. */
const NODES = {
  node: "main.js",
  dev: "node/dev/main.js",
  doctor: "node/doctor/main.js",
  "copy-store": "node/copy/main.js",
  "prepare-store": "node/prepare_store.js",
  replay: "node/replay/main.js",
};

function argumentsOf(words) {
  const run = ["run", "--quiet", "--no-prompt", "--no-config", "--node-modules-dir=manual"];
  const [verb, ...rest] = words;
  // SQLite's VACUUM attaches a second file, which Deno allows only with all permissions.
  const allowed = verb === "vacuum" ? ["--allow-all"] : ALLOWED;
  const unstable = ["--unstable-worker-options", "--unstable-no-legacy-abort"];
  const engine = verb === "copy-store" ? COPY_FLAGS : [V8_FLAGS];
  const common = [...run, ...engine, ...unstable, ...allowed];
  return Object.hasOwn(NODES, verb ?? "")
    ? [...common, ...ALLOWED_NODE, join(DIST, NODES[verb]), ...rest]
    : [...common, join(DIST, "gateway/cli.js"), ...words];
}

/**
 * With OTEL_DENO=true, Deno exits at its start if it is told to compress. So the setting moves to a variable that only
 * the node's exporter of spans reads.
 */
function hideOtlpCompression(env) {
  if (env.OTEL_DENO !== "true") return;
  const forTraces = env.OTEL_EXPORTER_OTLP_TRACES_COMPRESSION || env.OTEL_EXPORTER_OTLP_COMPRESSION;
  if (forTraces) env.OTEL_ORRERY_COMPRESSION = forTraces;
  for (const name of Object.keys(env)) {
    if (/^OTEL_EXPORTER_OTLP_(\w+_)?COMPRESSION$/.test(name)) delete env[name];
  }
}

// Yarn's Plug'n'Play keeps packages in zip files, which only its own patched Node.js can read.
if (process.versions.pnp) {
  console.error(
    "orrery: Yarn's Plug'n'Play is not supported, because Deno can't read its packages.",
  );
  console.error("Run `yarn config set nodeLinker node-modules`, then `yarn install`.");
  process.exit(EXIT_FAILED);
}
if (!existsSync(DIST)) {
  console.error(
    "orrery: this installation from git is not whole: npm ran no script, which makes it.",
  );
  console.error("Install it without --ignore-scripts, or from the tarball that `npm pack` makes.");
  process.exit(EXIT_FAILED);
}
hideOtlpCompression(process.env);
// Otherwise Deno asks its makers' server for a newer version.
process.env.DENO_NO_UPDATE_CHECK = "1";
const deno = findDeno();
const args = argumentsOf(process.argv.slice(2));
// Node.js becomes Deno, so that nobody stands between a node and who started it. Windows can't do that.
if (process.execve && process.platform !== "win32") {
  process.execve(deno, [deno, ...args], process.env);
}

const { spawn } = require("node:child_process");
const { constants } = require("node:os");
// A node looks after who started it when it knows that somebody did.
const env = { INIT_CWD: process.cwd(), ...process.env };
const child = spawn(deno, args, { stdio: "inherit", env });
// A terminal tells both: a node takes copies of a signal for one.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
child.on("exit", (code, signal) => process.exit(code ?? 128 + constants.signals[signal]));
