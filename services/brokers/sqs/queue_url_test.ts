import assert from "node:assert/strict";
import { urlOf } from "./queue_url.ts";

/** It has no way to ask a server. */
const client = { getQueueUrl: () => assert.fail("the host names its region") };

Deno.test("the URL of a queue in another region is refused, in each of AWS's forms", async () => {
  for (
    const [host, region] of [
      ["sqs.eu-west-1.amazonaws.com", "eu-west-1"],
      ["sqs-fips.us-gov-east-1.amazonaws.com", "us-gov-east-1"],
      ["sqs.cn-north-1.amazonaws.com.cn", "cn-north-1"],
      ["sqs.eu-west-1.api.aws", "eu-west-1"],
      ["vpce-0a-b1.sqs.eu-west-1.vpce.amazonaws.com", "eu-west-1"],
      ["eu-west-1.queue.amazonaws.com", "eu-west-1"],
      ["queue.amazonaws.com", "us-east-1"],
    ] as const
  ) {
    const queue = `https://${host}/123456789012/orders`;
    assert.equal(await urlOf(client, { queue, region, endpoint: null }), queue);
    await assert.rejects(urlOf(client, { queue, region: "sa-east-1", endpoint: null }), {
      message: new RegExp(`is in ${region}, but the connection is for sa-east-1`),
      retryable: false,
    });
  }
});
