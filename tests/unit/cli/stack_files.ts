/** Demanding configurations for the tests of `baton cloudformation`. */

export const FENCED = `cluster: shop
key: baton.key
servers: { a: { interconnect: [10.0.1.10, 10.0.3.10] }, b: { interconnect: [10.0.2.10, 10.0.4.10] } }
quorum: { votes: { type: dynamodb, table: votes } }
fence: { type: aws-stop, instance: i-1, individually: { b: { instance: i-10 } } }
monitors: { nat: { type: ip, addresses: [10.0.9.5] } }
groups:
  shop:
    resources:
      vip: { type: aws-vip, ip: 10.1.0.20, vpc: vpc-1, tables: [rtb-1], eni: eni-1, individually: { b: { eni: eni-2 } } }
`;

export const HOOK = "notify: { chat: { webhook: { url: 'https://hooks.example.com/x' } } }";
export const TOPIC = "notify: { ops: { sns: { topic: 'arn:aws:sns:us-east-1:123456789012:ops' } } }";

export function eipFile(more: string, second = false): string {
  const own = (subnet: number) => `eni: eni-${subnet}${second ? `, privateIp: 10.0.${subnet}.11` : ""}`;
  return `cluster: shop
key: baton.key
servers: { a: { interconnect: 10.0.1.10 }, b: { interconnect: 10.0.2.10 } }
quorum: { votes: { type: s3, bucket: votes } }
${more}
groups:
  shop:
    resources:
      eip: { type: aws-eip, allocation: eipalloc-1, ${own(1)}, individually: { b: { ${own(2)} } } }
`;
}
