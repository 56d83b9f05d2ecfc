/**
 * The parts of the SDK's S3 client that Baton uses. Loaded on first use; the bundler omits all other parts.
 *
 * @module
 */
export { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
