/**
 * Image: `deploy/container` built and started without a container engine or a registry of images. Needs root.
 *
 * mmdebstrap makes the base, and buildah builds in a chroot. A container is the image's root, read-only, in namespaces
 * of its own, started as the image's configuration says.
 * @module
 */
import { existsSync } from "node:fs";
import { eventually } from "../support/eventually.ts";
import type { TestMachine } from "../support/test_network.ts";
import { ROOT, run } from "./shipped.ts";

/** Kept between runs, because it takes a minute. */
const BASE = `${ROOT}.cache/trixie.tar`;
const CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt";

/** A built image. */
export interface Image {
  readonly root: string;
  readonly bytesOverBase: number;
  readonly config:
    & Readonly<Record<"User" | "WorkingDir", string>>
    & Readonly<Record<"Env" | "Entrypoint" | "Cmd", readonly string[]>>
    & { readonly Healthcheck: { readonly Test: readonly string[] } };
}

/** Builds it; everything but the base stays within `dir`. */
export async function buildImage(dir: string): Promise<Image> {
  const storage = ["--root", `${dir}/images`, "--runroot", `${dir}/run`, "--storage-driver", "vfs"];
  const buildah = async (...args: string[]) => (await run(["buildah", ...storage, ...args])).trim();
  const bytesOf = async (root: string) => parseInt(await run(["du", "-sb", root]));
  if (!existsSync(BASE)) {
    await run(["mmdebstrap", "--variant=minbase", "trixie", `${dir}/base.tar`]);
    await run(["install", "-D", `${dir}/base.tar`, BASE]);
  }
  const base = await buildah("from", "scratch");
  await buildah("add", base, BASE, "/");
  await buildah("config", "--env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", base);
  await buildah("commit", base, "base");
  const baseRoot = await buildah("mount", base);
  const baseBytes = await bytesOf(baseRoot);
  // The builder is the base with this machine's Node.js and npm. The official builds need libatomic.
  const addNode = `cp -L "$(command -v node)" usr/local/bin/
    cp -r "$(dirname "$(realpath "$(command -v npm)")")/.." usr/local/npm
    ldd "$(command -v node)" | awk '/libatomic/ { print $3 }' | xargs -r cp -L -t usr/lib/
    ln -s ../npm/bin/npm-cli.js usr/local/bin/npm
    install -D ${CERTIFICATES} .${CERTIFICATES}`;
  await run(["sh", "-ec", addNode], baseRoot);
  await buildah("config", "--env", `NODE_EXTRA_CA_CERTS=${CERTIFICATES}`, base);
  await buildah("commit", base, "builder");

  await run(["cp", "-r", "deploy/container", dir]);
  await run(["npm", "pack", "--pack-destination", `${dir}/container`]);
  await buildah(
    ...["bud", "--isolation=chroot", "--format=docker", "--pull-never", "--tag=orrery"],
    ...["--build-arg=BASE=localhost/base", "--build-arg=BUILDER=localhost/builder"],
    `${dir}/container`,
  );
  const { config } = JSON.parse(await buildah("inspect", "--type=image", "orrery")).Docker;
  const root = await buildah("mount", await buildah("from", "--pull-never", "localhost/orrery"));
  return { root, config, bytesOverBase: await bytesOf(root) - baseBytes };
}

/** What `docker run` would be told. */
export interface ContainerOptions {
  readonly machine: TestMachine;
  readonly hostname: string;
  /** Files and folders of this machine, by their places within. */
  readonly mounts: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** The command that runs `program` in a new container. */
export function inContainer(
  { root, config }: Image,
  { machine, hostname, mounts, env = {} }: ContainerOptions,
  program: readonly string[],
): string[] {
  const [uid, gid] = config.User.split(":");
  const binds = Object.entries({
    "/dev/null": "/dev/null",
    "/dev/urandom": "/dev/urandom",
    ...mounts,
  });
  const script = [
    `hostname ${hostname}`,
    `mount --bind ${root} ${root}`,
    ...binds.flatMap(([to, from]) => [
      Deno.statSync(from).isDirectory
        ? `mkdir -p ${root}${to}`
        : `mkdir -p $(dirname ${root}${to}); touch ${root}${to}`,
      `mount --bind ${from} ${root}${to}`,
    ]),
    `mount -t proc proc ${root}/proc`,
    `mount -t tmpfs -o noexec tmpfs ${root}/tmp`,
    `mount -o remount,bind,ro ${root}`,
    `exec unshare --root ${root} --wd ${config.WorkingDir} -S ${uid} -G ${gid} env -i "$@"`,
  ].join("\n");
  return [
    ...[...machine.through, "unshare", "--pid", "--fork", "--mount", "--uts"],
    ...["sh", "-ec", script, "sh", ...config.Env],
    ...Object.entries(env).map((pair) => pair.join("=")),
    ...program,
  ];
}

/** A container with a ready node. */
export interface Container extends AsyncDisposable {
  readonly url: string;
  /** Its PID 1, as this machine knows it. */
  readonly pid: number;
  readonly status: Promise<Deno.CommandStatus>;
  /** Waits for a text in its log. */
  logged(text: string): Promise<unknown>;
}

/** Starts the image's own command. */
export async function startContainer(image: Image, options: ContainerOptions): Promise<Container> {
  const { Entrypoint, Cmd } = image.config;
  const [program = "", ...args] = inContainer(image, options, [...Entrypoint, ...Cmd]);
  const child = new Deno.Command(program, { args, stdin: "null", stdout: "piped" }).spawn();
  let [log, hasEnded] = ["", false];
  const status = (async () => {
    for await (const part of child.stdout.pipeThrough(new TextDecoderStream())) log += part;
    hasEnded = true;
    return await child.status;
  })();
  const logged = (text: string) =>
    eventually(() => {
      if (log.includes(text)) return true;
      if (hasEnded) throw new Error(`it ended without ${text}:\n${log}`);
    }, { what: () => `${text} in\n${log}` });
  await logged("node.ready");
  const pid = Number(await run(["ps", "-o", "pid=", "--ppid", `${child.pid}`]));
  return {
    url: `http://${options.machine.address}:8080`,
    pid,
    status,
    logged,
    async [Symbol.asyncDispose]() {
      if (!hasEnded) Deno.kill(pid, "SIGTERM");
      await status;
    },
  };
}
