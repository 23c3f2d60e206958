/**
 * Authority: a private certificate authority in a temporary folder.
 * @module
 */
import type { KeyPairFiles } from "../../runtime/files/credentials_driver.ts";

const NEW_KEY = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];

export class Authority implements AsyncDisposable {
  private constructor(readonly dir: string) {}

  static async create(): Promise<Authority> {
    const authority = new Authority(await Deno.makeTempDir({ prefix: "orrery-ca-" }));
    await authority.#make("ca", ["-days", "365", "-subj", `/CN=${crypto.randomUUID()}`]);
    return authority;
  }

  get caFile(): string {
    return `${this.dir}/ca.pem`;
  }

  /** Makes a certificate for servers and clients. */
  issue(name: string, { days = 90, names = "IP:127.0.0.1" } = {}): Promise<KeyPairFiles> {
    return this.#make(name, [
      ...["-CA", this.caFile, "-CAkey", `${this.dir}/ca.key`, "-subj", `/CN=${name}`],
      ...["-addext", `subjectAltName=${names}`, "-addext", "basicConstraints=CA:FALSE"],
      ...["-days", `${days}`],
    ]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Deno.remove(this.dir, { recursive: true });
  }

  async #make(name: string, more: readonly string[]): Promise<KeyPairFiles> {
    const [certFile, keyFile] = [`${this.dir}/${name}.pem`, `${this.dir}/${name}.key`];
    const args = [...NEW_KEY, "-out", certFile, "-keyout", keyFile, ...more];
    const { success, stderr } = await new Deno.Command("openssl", { args }).output();
    if (!success) throw new Error(new TextDecoder().decode(stderr));
    return { certFile, keyFile };
  }
}
