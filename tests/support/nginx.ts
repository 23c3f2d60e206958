/**
 * Nginx: the real one, from the system's packages, for as long as a test needs it.
 * @module
 */
import { eventually } from "./eventually.ts";

/** The settings of Debian's package around a test's configuration. */
export const AROUND = (dir: string, inner: string) => `
daemon off;
pid ${dir}/pid;
error_log ${dir}/error.log;
worker_processes 1;
events {}
http {
  access_log off;
  gzip on;
  client_body_temp_path ${dir}/body;
  proxy_temp_path ${dir}/proxy;
  fastcgi_temp_path ${dir}/fastcgi;
  uwsgi_temp_path ${dir}/uwsgi;
  scgi_temp_path ${dir}/scgi;
${inner}
}
`;

/** The program. */
export class Nginx implements AsyncDisposable {
  private constructor(
    private readonly child: Deno.ChildProcess,
    private readonly dir: string,
  ) {}

  /** Starts it with `config` in its `http {}`, and waits until it answers on `port`. */
  static async start(port: number, config: string): Promise<Nginx> {
    const dir = await Deno.makeTempDir({ prefix: "orrery-nginx-" });
    await Deno.writeTextFile(`${dir}/nginx.conf`, AROUND(dir, config));
    const child = new Deno.Command("nginx", {
      args: ["-p", dir, "-c", `${dir}/nginx.conf`, "-e", `${dir}/error.log`],
      stdout: "null",
      stderr: "inherit",
    }).spawn();
    const nginx = new Nginx(child, dir);
    await eventually(async () => {
      const answer = await fetch(`http://127.0.0.1:${port}/`).catch(() => undefined);
      await answer?.body?.cancel();
      return answer && true;
    }, { what: "nginx" });
    return nginx;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill("SIGQUIT");
    await this.child.status;
    await Deno.remove(this.dir, { recursive: true });
  }
}
