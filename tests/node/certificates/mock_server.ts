/**
 * MockServer: shows a certificate, counts what a client sends after the handshake, and hangs up.
 * @module
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { createSecureContext, type SecureContextOptions, TLSSocket } from "node:tls";

/** What is said before TLS begins. */
const PREFACES = {
  none: () => {},
  async postgres(socket: Socket) {
    const [first] = await once(socket, "data");
    // Anything longer than the request for TLS is a login without it.
    if (first.length > 8) return first.length as number;
    socket.write("S");
  },
  async smtp(socket: Socket) {
    socket.write("220 mock\r\n");
    for (const answer of ["250-mock\r\n250 STARTTLS\r\n", "220 go on\r\n"]) {
      await once(socket, "data");
      socket.write(answer);
    }
  },
};

export type Preface = keyof typeof PREFACES;

export class MockServer implements AsyncDisposable {
  /** Bytes. */
  received = 0;
  readonly #server: Server;

  constructor(pair: SecureContextOptions, preface: Preface) {
    const secureContext = createSecureContext(pair);
    const serve = async (plain: Socket) => {
      const unprotected = await PREFACES[preface](plain);
      if (unprotected) {
        this.received += unprotected;
        return plain.destroy();
      }
      const socket = new TLSSocket(plain, { isServer: true, secureContext });
      socket.on("error", () => socket.destroy()).on("data", (data) => {
        this.received += data.length;
        // HTTP clients would try again without an answer.
        if (String(data).startsWith("POST")) socket.end("HTTP/1.1 400 No\r\n\r\n");
        else socket.destroy();
      });
    };
    this.#server = createServer((plain) => {
      serve(plain.on("error", () => {})).catch(() => plain.destroy());
    });
  }

  async listen(): Promise<number> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resolves when all connections have ended, so that nothing is still on its way. */
  async [Symbol.asyncDispose](): Promise<void> {
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
