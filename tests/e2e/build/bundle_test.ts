import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle } from "../../../packaging/bundle.ts";
import { inDirectory } from "../../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** The size limit of the code that every start loads: a package that slips in costs each server memory. */
const MAX_EAGER_BYTES = 2_250_000;

Deno.test("the eagerly loaded code contains neither the AWS SDK, nor the type stripper, nor a built-in type", () =>
  inDirectory(async (directory) => {
    const { files, eager, eagerBytes, totalBytes } = await bundle(ROOT, directory, {});
    const holding = async (text: string) => {
      const found: string[] = [];
      for (const name of files) if ((await Deno.readTextFile(join(directory, name))).includes(text)) found.push(name);
      return found;
    };
    const lazy = {
      "the AWS SDK": "DescribeRouteTablesCommand = class",
      "the S3 client": "PutObjectCommand = class",
      "the DynamoDB client": "PutItemCommand = class",
      "the Route 53 client": "ChangeResourceRecordSetsCommand = class",
      "the STS client": "AssumeRoleCommand = class",
      "the PostgreSQL driver": "/pg-protocol/",
      "the MySQL driver": "/mysql2/",
      "the etcd witness": "etcd/witness.ts\n",
      "the type stripper": "amaro/1.",
      "aws-vip": "aws-vip/resource.ts\n",
      "the ip monitor": "ping/monitor.ts\n",
      "Windows": "os/windows/mod.ts\n",
      "the simulated machine": "os/simulated/mod.ts\n",
    };
    for (const [what, text] of Object.entries(lazy)) {
      const holders = await holding(text);
      assert.ok(holders.length > 0, `${what} is in no file`);
      assert.deepEqual(holders.filter((name) => eager.includes(name)), [], `${what} is loaded at every start`);
    }
    assert.ok((await holding("function startDeadMansSwitch")).some((name) => eager.includes(name)));
    assert.ok(eagerBytes < MAX_EAGER_BYTES, `${eagerBytes} of ${totalBytes} bytes`);
  }));
