/**
 * AcceptedSockets: the connections that a server of this process has accepted, as Linux knows them.
 *
 * `Deno.serve` doesn't show them, so they are found among the process's file descriptors.
 * @module
 */
import { AF_INET, AF_INET6, IPPROTO_TCP, type Libc, openLibc } from "./libc_driver.ts";

export interface AcceptedSocket {
  readonly descriptor: number;
  readonly clientPort: number;
  /** Data has come from the client since the server last sent any. */
  readonly hasClientSentLast: boolean;
}

/** Linux's numbers. */
const [TCP_INFO, TCP_ESTABLISHED, SHUT_RDWR] = [11, 1, 2];
/** Places in `tcp_info`, as 32-bit numbers: the ms since data was last sent, and received. */
const [SENT_AGO, RECEIVED_AGO] = [11, 13];
/** The place of the name in `dirent64`, bytes. */
const NAME_AT = 19;

const cText = (text: string) => new TextEncoder().encode(`${text}\0`);

export class AcceptedSockets {
  /** Undefined where {@link openLibc} fails, or without `/proc`. */
  static open({ hostname, port }: Deno.NetAddr): AcceptedSockets | undefined {
    const libc = openLibc();
    if (libc === undefined) return undefined;
    const family = hostname.includes(":") ? AF_INET6 : AF_INET;
    const host = new Uint8Array(family === AF_INET ? 4 : 16);
    const isAddress = libc.symbols.inet_pton(family, cText(hostname), host) === 1;
    // It stays open, because it is needed most when no descriptor is left.
    const folder = isAddress ? libc.symbols.opendir(cText("/proc/self/fd")) : null;
    if (folder !== null) return new AcceptedSockets(libc, folder, { family, host, port });
    libc.close();
  }

  private constructor(
    private readonly libc: Libc,
    private readonly folder: Deno.PointerObject,
    private readonly server: { family: number; host: Uint8Array; port: number },
  ) {}

  /** Those that are open. A descriptor is valid only until the event loop turns. Cost: O(descriptors). */
  *list(): Generator<AcceptedSocket> {
    const { getsockname, getpeername, getsockopt, readdir64, rewinddir } = this.libc.symbols;
    const [address, size] = [new Uint8Array(28), new Uint32Array(1)];
    const info = new Uint32Array(RECEIVED_AGO + 1);
    const state = new Uint8Array(info.buffer, 0, 1);
    rewinddir(this.folder);
    for (let entry; (entry = readdir64(this.folder)) !== null;) {
      const descriptor = Number(Deno.UnsafePointerView.getCString(entry, NAME_AT));
      const isAccepted = Number.isInteger(descriptor) &&
        getsockname(descriptor, address, size.fill(address.length)) === 0 &&
        this.#isServers(address) &&
        getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, info, size.fill(info.byteLength)) === 0 &&
        state[0] === TCP_ESTABLISHED &&
        getpeername(descriptor, address, size.fill(address.length)) === 0;
      if (!isAccepted) continue;
      const hasClientSentLast = info[RECEIVED_AGO]! < info[SENT_AGO]!;
      yield { descriptor, clientPort: portOf(address), hasClientSentLast };
    }
  }

  /** The server then reads the connection's end, and closes the descriptor itself. */
  shutDown(descriptor: number): void {
    this.libc.symbols.shutdown(descriptor, SHUT_RDWR);
  }

  close(): void {
    this.libc.symbols.closedir(this.folder);
    this.libc.close();
  }

  /** On another address, the same port may be that of an outgoing connection. */
  #isServers(address: Uint8Array): boolean {
    const { family, host, port } = this.server;
    if (portOf(address) !== port || new Uint16Array(address.buffer)[0] !== family) return false;
    const hostAt = family === AF_INET ? 4 : 8;
    return host.every((byte) => byte === 0) ||
      host.every((byte, at) => byte === address[hostAt + at]);
  }
}

/** An address begins with its family, and then its port in big-endian order. */
function portOf(address: Uint8Array): number {
  return address[2]! << 8 | address[3]!;
}
