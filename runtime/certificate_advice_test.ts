import assert from "node:assert/strict";
import { certificateAdvice } from "./certificate_advice.ts";

Deno.test("each of Deno's refusals gets advice", () => {
  const refusals = [
    "certificate has expired",
    "certificate is not yet valid",
    "certificate signature failure",
    "self-signed certificate",
    "self-signed certificate in certificate chain",
    "unsupported certificate purpose",
    "path length constraint exceeded",
    "unable to get issuer certificate",
    "unable to get local issuer certificate",
    "unable to verify the first certificate",
    "unhandled critical extension",
    "CERT_REVOKED",
  ];
  assert.deepEqual(refusals.filter((text) => !certificateAdvice(new Error(text), "caFile")), []);
});
