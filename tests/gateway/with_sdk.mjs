// One operation with the SDK of AWS for JavaScript, which takes the key from the environment:
//   with_sdk.mjs put FILE BUCKET KEY | get BUCKET KEY FILE | list BUCKET | remove BUCKET KEY

import { createReadStream, createWriteStream } from "node:fs";
import { createRequire } from "node:module";
import { pipeline } from "node:stream/promises";

// Of where the test installed it, and not of this file.
const load = createRequire(`${process.cwd()}/package.json`);
const { S3Client, GetObjectCommand, DeleteObjectCommand, paginateListObjectsV2 } =
  load("@aws-sdk/client-s3");
const { Upload } = load("@aws-sdk/lib-storage");

const client = new S3Client({ endpoint: process.env.AWS_ENDPOINT_URL, forcePathStyle: true });

const operations = {
  async put(file, Bucket, Key) {
    const Body = createReadStream(file);
    await new Upload({ client, params: { Bucket, Key, Body }, partSize: 16 << 20 }).done();
  },
  async get(Bucket, Key, file) {
    const answer = await client.send(new GetObjectCommand({ Bucket, Key }));
    await pipeline(answer.Body, createWriteStream(file));
  },
  async list(Bucket) {
    for await (const page of paginateListObjectsV2({ client }, { Bucket }))
      for (const item of page.Contents ?? []) console.log(item.Key);
  },
  async remove(Bucket, Key) {
    await client.send(new DeleteObjectCommand({ Bucket, Key }));
  },
};

const [operation, ...parameters] = process.argv.slice(2);
await operations[operation](...parameters);
