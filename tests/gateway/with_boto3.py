"""One operation with boto3, which takes address and key from the environment. The test of clients
runs it in the environment that has boto3.

    with_boto3.py put FILE BUCKET KEY
    with_boto3.py get BUCKET KEY FILE
    with_boto3.py list BUCKET
    with_boto3.py remove BUCKET KEY
    with_boto3.py form FILE BUCKET KEY     as the form of a web page does it
"""

import pathlib
import sys

import boto3
import urllib3

s3 = boto3.client("s3")  # its other way to transfer, in C, speaks TLS only


def put(file: str, bucket: str, key: str) -> None:
    s3.upload_file(file, bucket, key)


def get(bucket: str, key: str, file: str) -> None:
    s3.download_file(bucket, key, file)


def list_keys(bucket: str) -> None:
    for page in s3.get_paginator("list_objects_v2").paginate(Bucket=bucket):
        for item in page.get("Contents", []):
            print(item["Key"])


def remove(bucket: str, key: str) -> None:
    s3.delete_object(Bucket=bucket, Key=key)


def form(file: str, bucket: str, key: str) -> None:
    sent = pathlib.Path(file)
    to_sign = s3.generate_presigned_post(
        bucket, key, Fields={"success_action_status": "201", "x-amz-meta-from": "a form"},
        Conditions=[{"success_action_status": "201"}, ["starts-with", "$x-amz-meta-from", "a "],
                    ["content-length-range", 0, 1 << 20]])
    fields = {**to_sign["fields"], "file": (sent.name, sent.read_bytes())}
    answer = urllib3.PoolManager().request("POST", to_sign["url"], fields=fields)
    print(answer.status, answer.data.decode())
    if answer.status != 201:
        sys.exit(1)


if __name__ == "__main__":
    operations = {"put": put, "get": get, "list": list_keys, "remove": remove, "form": form}
    operations[sys.argv[1]](*sys.argv[2:])
