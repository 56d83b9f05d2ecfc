/**
 * Names of S3 buckets. They are unique among all customers of AWS, so the name of the cluster is not enough.
 *
 * @module
 */

const NAME = /^(?!xn--|sthree-)(?!.*\.\.)(?!\d+\.\d+\.\d+\.\d+$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Returns a name for the bucket of a cluster's witness. */
export function newBucketName(cluster: string): string {
  const word = cluster.toLowerCase().replace(/[^a-z0-9]+/g, "-").replace(/^-|-$/g, "").slice(0, 40);
  const unique = crypto.getRandomValues(new Uint8Array(5)).toHex();
  return ["baton", ...(word === "" ? [] : [word]), unique].join("-");
}

/** Returns what is wrong with a bucket name, as a sentence, or undefined. */
export function bucketNameProblem(name: string): string | undefined {
  return NAME.test(name)
    ? undefined
    : "a bucket name has 3 to 63 lower case letters, digits, dots and dashes, and begins and ends with a letter or " +
      "digit";
}
