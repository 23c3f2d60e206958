/**
 * MongoDB as a kind of store. Its URLs are MongoDB's connection strings.
 * @module
 */
import { isLoopback } from "../../transport/address.ts";
import type { StoreKind } from "../kind.ts";

/** A replica set, for one node or a cluster. */
export const MONGODB: StoreKind = {
  title: "MongoDB",
  pattern: /^mongodb(\+srv)?:\/\/[^/\0][^\0]*$/,
  forms: ["mongodb://HOST:PORT/DATABASE", "mongodb+srv://…"],
  shared: true,
  prefersIdRuns: true,
  backupAdvice: "mongodump --oplog",
  settings: ["passwordFile", "tls"],
  *settingProblems({ url, tls, passwordFile }) {
    if (tls && /[?&](tls|ssl)=false/i.test(url)) {
      yield { setting: "tls", message: "store.url turns TLS off: remove one of them" };
    }
    if (tls && /[?&]tls(CAFile|CertificateKeyFile)=/i.test(url)) {
      yield { setting: "tls", message: "store.url names certificates, too: remove one of them" };
    }
    if (!tls && sendsPlainPassword(url)) {
      const message = "authMechanism=PLAIN would send the password in clear text: add tls=true " +
        "to store.url, or tls=false if the network is trusted";
      yield { setting: "tls", message };
    }
    if (passwordFile && !/^[^/]+\/\/[^:@/]+:?[^@/]*@/.test(url)) {
      const message = "needs a user name in store.url, as in mongodb://USER@HOST/DATABASE";
      yield { setting: "passwordFile", message };
    }
  },
};

/** To another machine, and without a word about TLS. Other mechanisms send no password, and `+srv` means TLS. */
function sendsPlainPassword(url: string): boolean {
  const hosts = /^mongodb:\/\/(?:[^/?]*@)?([^/?]*)/.exec(url)?.[1]?.split(",") ?? [];
  return /[?&]authMechanism=PLAIN(&|$)/i.test(url) && !/[?&](tls|ssl)=/i.test(url) &&
    hosts.some((host) => !isLoopback(host.replace(/:\d+$/, "").replaceAll(/[[\]]/g, "")));
}
