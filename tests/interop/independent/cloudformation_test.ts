/** Checks Baton's CloudFormation templates with cfn-lint, and deploys them on moto. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { RECIPES } from "../../../core/features/setup/init/recipes.ts";
import { eipFile, FENCED, HOOK, TOPIC } from "../../unit/cli/stack_files.ts";
import type { AwsCli } from "./aws_cli.ts";
import { REGION } from "./moto.ts";
import { pythonEnv } from "./python_env.ts";
import { deployed, template, ZONES } from "./stack.ts";
import { inDirectory } from "../../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const VIP = await Deno.readTextFile(join(ROOT, "examples", "guide-vip.yaml"));
/** Without its drop-in, which needs a file beside it. */
const EIP = (await Deno.readTextFile(join(ROOT, "examples", "guide-eip.yaml"))).replace(/ {2}genw1:[^]*$/, "");
/** The regional endpoint through NAT gateways, which answer no pings. */
const GATEWAYS = VIP.replace(
  / {2}nat: .*/,
  "  endpoint: { type: tcp, host: ec2.ap-northeast-1.amazonaws.com, port: 443 }",
)
  .replace(/ {2}# Checks connectivity beyond[^]*$/, "");
const ROUTED = await Deno.readTextFile(join(ROOT, "examples", "route-server.yaml"));
const BUCKET = "votes-of-mine";
const witnessed = (text: string) => text.replace(/quorum:\n.*/, `quorum: { store: { type: s3, bucket: ${BUCKET} } }`);
const WITNESS = witnessed(EIP);
const MIRRORED = VIP.replaceAll('"E:"', "/dev/vdb").replace(/mountPoint: \S+/, "mountPoint: /data").replace(
  "ntfs",
  "ext4",
);

const INSTALL = ["--install", "https://example.com/baton", "--sha256", "ab".repeat(32)];
/** The recipes that a stack installs. The last is that of the quick start for an Elastic IP on Windows. */
const INSTALLED = {
  ...RECIPES,
  "iis-eip": RECIPES.iis!.replace(
    "aws-vip, ip: 10.1.0.20",
    "aws-eip, allocation: eipalloc-0, privateIp: 10.0.1.11, individually: { b: { privateIp: 10.0.2.11 } }",
  ),
};

/** The time limit of cfn-lint. In milliseconds. */
const LINT_MS = 120_000;

async function lint(...paths: string[]): Promise<{ status: number; printed: string }> {
  const { directory } = await pythonEnv();
  const command = Deno.build.os === "windows"
    ? join(directory, "Scripts", "cfn-lint.exe")
    : join(directory, "bin", "cfn-lint");
  const { code, stdout, stderr } = await new Deno.Command(command, {
    args: ["--regions", REGION, "--", ...paths],
    stdin: "null",
    signal: AbortSignal.timeout(LINT_MS),
  }).output();
  const decoder = new TextDecoder();
  return { status: code, printed: decoder.decode(stdout) + decoder.decode(stderr) };
}

/** Returns the policy of the stack's role as text: moto returns it as Python would print it. */
async function policy(cli: AwsCli, role: string): Promise<string> {
  const { output, error } = await cli.run("iam", "get-role-policy", "--role-name", role, "--policy-name", "baton");
  assert.ok(output, error);
  return typeof output.PolicyDocument === "string" ? output.PolicyDocument : JSON.stringify(output.PolicyDocument);
}

Deno.test("cloudformation: cfn-lint accepts all templates, and rejects a broken one", () =>
  inDirectory(async (directory) => {
    const paths = await Promise.all([
      template(directory, "vip", VIP, "--instances"),
      template(directory, "vip-existing", VIP, "--network", "existing", "--tables", "2"),
      template(directory, "eip", EIP, "--instances"),
      template(directory, "eip-existing", EIP, "--network", "existing", "--instances"),
      template(directory, "gateways", GATEWAYS),
      template(directory, "mirror", MIRRORED, "--instances"),
      template(directory, "mirror-existing", MIRRORED, "--network", "existing", "--tables", "1"),
      template(directory, "routed", ROUTED, "--instances"),
      template(directory, "routed-existing", ROUTED, "--network", "existing", "--tables", "2"),
      template(directory, "fenced", FENCED, "--instances"),
      template(directory, "installing", RECIPES.nginx!, ...INSTALL),
      template(directory, "installing-existing", RECIPES.nginx!, "--network", "existing", ...INSTALL),
      template(directory, "debian", RECIPES.nginx!, "--os", "debian", ...INSTALL),
      template(directory, "postgresql", RECIPES.postgresql!, "--instances"),
      template(directory, "iis", RECIPES.iis!, ...INSTALL.with(1, "s3://my-votes/baton.exe")),
      template(directory, "iis-eip", INSTALLED["iis-eip"], ...INSTALL.with(1, "s3://my-votes/baton.exe")),
      template(directory, "sql-server", RECIPES["sql-server"]!, "--instances"),
      template(directory, "fenced-existing", FENCED, "--network", "existing"),
      template(directory, "eip-topic", eipFile(TOPIC)),
      template(directory, "eip-hook", eipFile(HOOK, true), "--instances"),
      template(directory, "witness", WITNESS),
      template(directory, "witness-vip", witnessed(VIP), "--instances"),
      template(directory, "witness-gateways", witnessed(GATEWAYS)),
      template(directory, "witness-existing", witnessed(VIP), "--network", "existing", "--tables", "1"),
      template(directory, "witness-alone", witnessed(VIP), "--witness"),
    ]);
    assert.deepEqual(await lint(...paths), { status: 0, printed: "" });
    const broken = join(directory, "broken.template.yaml");
    await Deno.writeTextFile(
      broken,
      (await Deno.readTextFile(paths[0]!)).replace("Ref: Server1Interface", "Ref: Nothing"),
    );
    const { status, printed } = await lint(broken);
    assert.notEqual(status, 0);
    assert.match(printed, /Nothing/);
  }));

Deno.test("cloudformation: moto deploys the VIP cluster: a route in every table, source/destination checks off, only the rules that are needed", () =>
  inDirectory(async (directory) => {
    const path = await template(directory, "vip", VIP);
    // Moto's CloudFormation ignores these properties, so they are checked in the template's text.
    const text = await Deno.readTextFile(path);
    assert.equal(text.match(/SourceDestCheck: false/g)?.length, 2 + 2, "2 servers, 2 NATs");
    assert.equal(text.match(/GroupSet:\n +- Fn::GetAtt:\n +- ServerSecurityGroup\n/g)?.length, 2);
    await deployed(path, ZONES, async (outputs, cli, id) => {
      const { RouteTables } = await cli.ec2("describe-route-tables", "--filters", `Name=vpc-id,Values=${outputs.Vpc}`);
      type Table = { Associations: { Main?: boolean }[]; Routes: Record<string, string>[] };
      const used = RouteTables.filter((one: Table) => !one.Associations.some(({ Main }) => Main));
      assert.equal(used.length, 3);
      for (const { Routes } of used as Table[]) {
        const row = Routes.find((one) => one.DestinationCidrBlock === "10.1.0.20/32");
        assert.equal(row?.NetworkInterfaceId, outputs.Server1Interface);
        assert.ok(Routes.some((one) => one.DestinationCidrBlock === "0.0.0.0/0"));
      }
      const enis = [outputs.Server1Interface!, outputs.Server2Interface!];
      const { NetworkInterfaces } = await cli.ec2("describe-network-interfaces", "--network-interface-ids", ...enis);
      const group = id("ServerSecurityGroup");
      assert.deepEqual(NetworkInterfaces.map((eni: { PrivateIpAddress: string }) => eni.PrivateIpAddress).sort(), [
        "10.0.110.10",
        "10.0.120.20",
      ]);
      const { SecurityGroups: [rules] } = await cli.ec2("describe-security-groups", "--group-ids", group);
      type Rule = { IpProtocol: string; FromPort?: number };
      const ports = (list: Rule[]) => list.map(({ IpProtocol, FromPort }) => `${IpProtocol} ${FromPort}`).sort();
      assert.deepEqual(ports(rules.IpPermissions), ["tcp 443", "tcp 7710", "tcp 7788", "udp 7710"]);
      const text = await policy(cli, id("ServerRole"));
      assert.match(
        text,
        new RegExp(`ec2:ReplaceRoute.*vpc/${outputs.Vpc}`),
        "it is for another VPC than the one made here",
      );
    });
  }));

Deno.test("cloudformation: moto deploys the EIP cluster: an unassociated address, and an endpoint for the standby", () =>
  inDirectory(async (directory) => {
    const path = await template(directory, "eip", EIP);
    await deployed(path, ZONES, async (outputs, cli, id) => {
      const { Addresses } = await cli.ec2("describe-addresses", "--allocation-ids", outputs.Allocation1!);
      assert.equal(Addresses[0].PublicIp, outputs.Address1);
      assert.equal(Addresses[0].AssociationId ?? null, null);
      const { VpcEndpoints } = await cli.ec2("describe-vpc-endpoints");
      assert.deepEqual(VpcEndpoints.map((one: { ServiceName: string }) => one.ServiceName), [
        `com.amazonaws.${REGION}.ec2`,
      ]);
      const text = await policy(cli, id("ServerRole"));
      assert.match(text, /ec2:AssociateAddress/);
      assert.doesNotMatch(text, /ec2:ReplaceRoute|eipalloc-1234abcd|\$\{/);
    });
  }));

Deno.test("cloudformation: moto adds the routes to the tables of an existing network", () =>
  inDirectory(async (directory) => {
    const path = await template(directory, "existing", VIP, "--network", "existing", "--tables", "1");
    let table = "";
    await deployed(path, {}, async (outputs, cli) => {
      const { RouteTables: [found] } = await cli.ec2("describe-route-tables", "--route-table-ids", table);
      const row = found.Routes.find((one: Record<string, string>) => one.DestinationCidrBlock === "10.1.0.20/32");
      assert.equal(row.NetworkInterfaceId, outputs.Server1Interface);
    }, async (cli) => {
      const { Vpc } = await cli.ec2("create-vpc", "--cidr-block", "10.0.0.0/16");
      const subnets = await Promise.all(
        ["10.0.110.0/24", "10.0.120.0/24"].map((block) =>
          cli.ec2("create-subnet", "--vpc-id", Vpc.VpcId, "--cidr-block", block)
        ),
      );
      const { RouteTable } = await cli.ec2("create-route-table", "--vpc-id", Vpc.VpcId);
      table = RouteTable.RouteTableId;
      return {
        VpcId: Vpc.VpcId,
        Subnet1: subnets[0].Subnet.SubnetId,
        Subnet2: subnets[1].Subnet.SubnetId,
        RouteTable1: table,
        Server1Zone: subnets[0].Subnet.AvailabilityZone,
        Server2Zone: subnets[1].Subnet.AvailabilityZone,
      };
    });
  }));

/** Asserts that the bucket of a stack's witness exists, and returns the route tables of its endpoint. */
async function witnessOf(cli: AwsCli): Promise<{ tables: string[] }> {
  const { status, error } = await cli.run("s3api", "head-bucket", "--bucket", BUCKET);
  assert.equal(status, 0, error);
  const { VpcEndpoints } = await cli.ec2("describe-vpc-endpoints");
  const [endpoint] = VpcEndpoints.filter((one: { ServiceName: string }) => one.ServiceName.endsWith(".s3"));
  return { tables: endpoint?.RouteTableIds ?? [] };
}

Deno.test("cloudformation: moto makes the witness of a new network, which each private subnet reaches without its NAT", () =>
  inDirectory(async (directory) => {
    const path = await template(directory, "witness", witnessed(VIP));
    // Moto's CloudFormation ignores these properties, so they are checked in the template's text.
    const text = await Deno.readTextFile(path);
    assert.match(
      text,
      /WitnessBucket:\n +Type: "AWS::S3::Bucket"\n[^]*?DeletionPolicy: Retain[^]*?RestrictPublicBuckets: true[^]*?aws:SecureTransport/,
    );
    await deployed(path, ZONES, async (_outputs, cli, id) => {
      const { tables } = await witnessOf(cli);
      assert.deepEqual(tables.sort(), [id("PublicRoutes"), id("PrivateRoutes1"), id("PrivateRoutes2")].sort());
      const text = await policy(cli, id("ServerRole"));
      assert.match(text, new RegExp(`s3:PutObject.*${BUCKET}/baton/`));
    });
  }));

for (const isThere of [false, true]) {
  Deno.test(`cloudformation: moto adds a witness to existing servers${isThere ? ", with an existing bucket" : ""}`, () =>
    inDirectory(async (directory) => {
      const path = await template(directory, "alone", witnessed(VIP), "--witness");
      let table = "";
      await deployed(path, {}, async (outputs, cli) => {
        const { output } = await cli.run("iam", "list-attached-role-policies", "--role-name", "servers");
        assert.deepEqual(output.AttachedPolicies.map((one: { PolicyArn: string }) => one.PolicyArn), [outputs.Policy]);
        const { output: version } = await cli.run(
          "iam",
          "get-policy-version",
          "--policy-arn",
          outputs.Policy!,
          "--version-id",
          "v1",
        );
        const text = JSON.stringify(version.PolicyVersion.Document);
        assert.match(text, new RegExp(`s3:PutObject.*${BUCKET}/baton/`));
        assert.doesNotMatch(text, /ec2:|\$\{/);
        if (!isThere) assert.deepEqual((await witnessOf(cli)).tables, [table]);
      }, async (cli) => {
        const trust = JSON.stringify({ Version: "2012-10-17", Statement: [] });
        await cli.run("iam", "create-role", "--role-name", "servers", "--assume-role-policy-document", trust);
        const { Vpc } = await cli.ec2("create-vpc", "--cidr-block", "10.0.0.0/16");
        const { RouteTable } = await cli.ec2("create-route-table", "--vpc-id", Vpc.VpcId);
        table = RouteTable.RouteTableId;
        return {
          VpcId: Vpc.VpcId,
          ServerRoles: "servers",
          ...(isThere ? { MakeBucket: "no" } : { EndpointTables: table }),
        };
      });
    }));
}

for (
  const [recipe, url] of [["nginx", "s3://programs/baton"], ["iis", "s3://programs/baton.exe"], [
    "iis-eip",
    "s3://programs/baton.exe",
  ]]
) {
  Deno.test(`cloudformation: moto deploys the recipe ${recipe}, whose instances install it`, () =>
    inDirectory(async (directory) => {
      const path = await template(directory, recipe, INSTALLED[recipe], ...INSTALL.with(1, url));
      // Moto creates no secret from a template. On AWS a reference to a secret is its ARN.
      const arn = "arn:aws:secretsmanager:us-east-1:123456789012:secret:ClusterKey-a1b2c3";
      await Deno.writeTextFile(path, (await Deno.readTextFile(path)).replace("Ref: ClusterKey", arn));
      await deployed(path, {}, async (outputs, cli, id) => {
        const { LaunchTemplateVersions: [{ LaunchTemplateData }] } = await cli.ec2(
          ...["describe-launch-template-versions", "--launch-template-id", id("Server2Launch"), "--versions", "1"],
        );
        assert.ok(LaunchTemplateData.UserData.length > 1_000);
        const allowed = await policy(cli, id("ServerRole"));
        const moves = recipe === "iis-eip"
          ? "ec2:AssociateAddress.*elastic-ip/"
          : `ec2:ReplaceRoute.*vpc/${outputs.Vpc}`;
        assert.match(allowed, new RegExp(moves));
        assert.ok(allowed.includes(`my-votes/baton/${id("ServerSecurityGroup")}/*`), allowed);
        assert.match(outputs.Status!, new RegExp(`--target ${outputs.Server1Instance} .*baton(.exe)? status`));
        assert.equal(outputs.Server2Shell, `aws ssm start-session --target ${outputs.Server2Instance}`);
      });
    }));
}

for (const recipe of ["postgresql", "sql-server"]) {
  Deno.test(`cloudformation: moto deploys the servers and volumes of the recipe ${recipe}`, () =>
    inDirectory(async (directory) => {
      await deployed(
        await template(directory, recipe, RECIPES[recipe], "--instances"),
        {},
        async (outputs, cli, id) => {
          const { Volumes: [{ Attachments }] } = await cli.ec2("describe-volumes", "--volume-ids", id("Server2Data1"));
          assert.equal(Attachments[0].InstanceId, outputs.Server2Instance);
        },
      );
    }));
}
