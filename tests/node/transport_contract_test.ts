import { transportContract } from "../../runtime/transport/contract.ts";
import { ZmqTransportFixture } from "../../runtime/transport/testing/zmq_transport_fixture.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { parseKeys } from "../../runtime/transport/zmq/keys.ts";

transportContract("zmq", () => new ZmqTransportFixture());

const keys = parseKeys(keyFileText(await newKeyPair()), "cluster.key", []);
transportContract("zmq with keys", () => new ZmqTransportFixture(keys));
