/**
 * Certificate: a new self-signed certificate for this machine.
 * @module
 */

/** Creates it, valid for a day, for 127.0.0.1. */
export async function newCertificate(): Promise<Deno.TlsCertifiedKeyPem> {
  const names = ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"];
  const ask = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
  const { success, stdout, stderr } = await new Deno.Command("openssl", {
    args: [...ask, "-days", "1", "-subj", "/CN=127.0.0.1", ...names, "-keyout", "-", "-out", "-"],
  }).output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
  const [key = "", cert = ""] = new TextDecoder().decode(stdout).split(/(?=-----BEGIN CERT)/);
  return { key, cert };
}
