/**
 * Buckets of S3 with the operations of a witness: CreateBucket, HeadBucket, GetObject, and PutObject with `If-Match`
 * and `If-None-Match`. Strongly consistent, with S3's own error codes.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { Ec2Error } from "./ec2/errors.ts";

/** An object. */
export interface BucketObject {
  /** The digest of the body, with its quotes. */
  etag: string;
  contentType: string;
  body: Uint8Array<ArrayBuffer>;
}

/** Objects by bucket name and key. Plain data, so that tests can read and change it. */
export type BucketTable = Map<string, Map<string, BucketObject>>;

/** The actions by HTTP method and target. */
const ACTIONS = {
  object: { GET: "GetObject", PUT: "PutObject" },
  bucket: { HEAD: "HeadBucket", PUT: "CreateBucket" },
} as const;

/** The names of the supported actions. */
export const S3_ACTIONS: readonly string[] = Object.values(ACTIONS).flatMap((byMethod) => Object.values(byMethod));

/** A parsed request. */
export interface BucketRequest {
  action: string;
  bucket: string;
  key: string;
  ifMatch?: string;
  ifNoneMatch?: string;
}

/** The answer to a successful request. */
export interface BucketAnswer {
  headers: Record<string, string>;
  body: Uint8Array<ArrayBuffer>;
}

const NAME = /^(?!xn--|sthree-)(?!.*\.\.)(?!\d+\.\d+\.\d+\.\d+$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const NOTHING = new Uint8Array();

/**
 * Parses a request. `target` is the raw path, which begins with the bucket. Returns undefined for operations that the
 * sandbox does not support.
 */
export function parseBucketRequest(
  method: string,
  target: string,
  header: (name: string) => string | undefined,
): BucketRequest | undefined {
  // Not parsed as a URL, because that would treat ".." in the name of an object as a directory.
  const [path = "", query = ""] = target.split("?", 2);
  const [bucket = "", ...parts] = path.slice(1).split("/");
  const key = decoded(parts.join("/"));
  const actions: Readonly<Record<string, string>> = ACTIONS[key === "" ? "bucket" : "object"];
  const action = actions[method];
  // The SDK names the operation in x-id. Any other parameter means another operation.
  const other = query.split("&").some((part) => part !== "" && !part.startsWith("x-id="));
  const strange = ["range", "content-encoding", "x-amz-copy-source", "if-modified-since"].some((name) => header(name));
  if (action === undefined || bucket === "" || other || strange) return undefined;
  const [ifMatch, ifNoneMatch] = [header("if-match"), header("if-none-match")];
  return {
    action,
    bucket: decoded(bucket),
    key,
    ...(ifMatch === undefined ? {} : { ifMatch }),
    ...(ifNoneMatch === undefined ? {} : { ifNoneMatch }),
  };
}

/** Returns the error for all other requests. */
export function notImplemented(): Ec2Error {
  return new Ec2Error("NotImplemented", "A header you provided implies functionality that is not implemented", 501);
}

/** The buckets of an account. */
export class Buckets {
  constructor(readonly table: BucketTable, private readonly region: string) {}

  /**
   * Runs a request. Throws S3's error when it is refused. `may` returns whether the caller is allowed an action of
   * `s3`. Synchronous, so that one of two simultaneous writers comes first.
   */
  run(
    { action, bucket, key, ifMatch, ifNoneMatch }: BucketRequest,
    body: Uint8Array<ArrayBuffer>,
    contentType: string,
    may: (action: string) => boolean,
  ): BucketAnswer {
    const needed = action === "HeadBucket" ? "ListBucket" : action;
    // A conditional write also needs the permission to read the object.
    for (const one of [needed, ...(ifMatch === undefined ? [] : ["GetObject"])]) {
      if (!may(one)) throw denied(one);
    }
    if (action === "CreateBucket") return this.#create(bucket, new TextDecoder().decode(body));
    const objects = this.table.get(bucket);
    if (objects === undefined) throw new Ec2Error("NoSuchBucket", "The specified bucket does not exist", 404);
    if (action === "HeadBucket") return { headers: { "x-amz-bucket-region": this.region }, body: NOTHING };
    const present = objects.get(key);
    if (action === "GetObject") {
      if (present === undefined) throw may("ListBucket") ? noSuchKey() : denied("ListBucket");
      return { headers: { etag: present.etag, "content-type": present.contentType }, body: present.body };
    }
    this.#compare(present, ifMatch, ifNoneMatch);
    const etag = `"${createHash("md5").update(body).digest("hex")}"`;
    objects.set(key, { etag, contentType, body });
    return { headers: { etag }, body: NOTHING };
  }

  #compare(present: BucketObject | undefined, ifMatch: string | undefined, ifNoneMatch: string | undefined): void {
    if (ifNoneMatch !== undefined) {
      // S3 accepts no other value for a write.
      if (ifNoneMatch !== "*" || ifMatch !== undefined) throw notImplemented();
      if (present !== undefined) throw failedCondition("If-None-Match");
    }
    if (ifMatch === undefined) return;
    if (present === undefined) throw noSuchKey();
    if (ifMatch.replaceAll('"', "") !== present.etag.replaceAll('"', "")) throw failedCondition("If-Match");
  }

  #create(bucket: string, body: string): BucketAnswer {
    if (!NAME.test(bucket)) throw new Ec2Error("InvalidBucketName", "The specified bucket is not valid.", 400);
    const wanted = /<LocationConstraint>([^<]*)<\/LocationConstraint>/.exec(body)?.[1] ?? "us-east-1";
    if (wanted !== this.region) {
      throw new Ec2Error(
        "IllegalLocationConstraintException",
        `The ${wanted} location constraint is incompatible for the region specific endpoint this request was sent to.`,
        400,
      );
    }
    if (this.table.has(bucket)) {
      throw new Ec2Error(
        "BucketAlreadyOwnedByYou",
        "Your previous request to create the named bucket succeeded and you already own it.",
        409,
      );
    }
    this.table.set(bucket, new Map());
    return { headers: { location: `http://${bucket}.s3.amazonaws.com/` }, body: NOTHING };
  }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function denied(action: string): Ec2Error {
  return new Ec2Error("AccessDenied", `the caller is not authorized to perform: s3:${action}`, 403);
}

function noSuchKey(): Ec2Error {
  return new Ec2Error("NoSuchKey", "The specified key does not exist.", 404);
}

function failedCondition(header: string): Ec2Error {
  return new Ec2Error(
    "PreconditionFailed",
    `At least one of the pre-conditions you specified did not hold: ${header}`,
    412,
  );
}
