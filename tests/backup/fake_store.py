"""An S3 bucket in memory on loopback, whose answers a test can delay or replace."""

import hashlib
import http.server
import threading
import urllib.parse

PAGE = 3


def etag_of(body):
    return {"etag": f'"{hashlib.md5(body).hexdigest()}"'}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self, name, query, body):
        objects = self.server.objects
        request = f"{self.command} {name}"
        if page := self.server.intercept(request, self):
            return page
        if refusal := self.server.meddle(request):
            return refusal[0], f"<Error><Code>{refusal[1]}</Code></Error>".encode()
        if self.command == "PUT":
            objects[name] = body
            return 200, b"", etag_of(body)
        if self.command == "DELETE":
            objects.pop(name, None)
            return 204, b""
        if "prefix" in query:
            rows = sorted((key, len(value)) for key, value in objects.copy().items() if
                          key.startswith(query["prefix"]) and key not in self.server.unlisted
                          and key > query.get("continuation-token", ""))
            text = "".join(f"<Contents><Key>{key}</Key><Size>{size}</Size></Contents>"
                           for key, size in rows[:PAGE]) * self.server.listed_times
            text += f"<IsTruncated>{str(len(rows) > PAGE).lower()}</IsTruncated>"
            if len(rows) > PAGE:
                text += f"<NextContinuationToken>{rows[PAGE - 1][0]}</NextContinuationToken>"
            return 200, f"<ListBucketResult>{text}</ListBucketResult>".encode()
        if (found := objects.get(name)) is None:
            return 404, b"<Error><Code>NoSuchKey</Code></Error>"
        return 200, found, etag_of(found)  # it ignores ranges, as HTTP allows

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        status, body, *headers = self.answer(url.path.removeprefix("/bucket/"),
                                             dict(urllib.parse.parse_qsl(url.query)),
                                             self.rfile.read(int(self.headers["content-length"])))
        self.send_response_only(status)
        for header in ({"content-length": len(body)} | dict(*headers)).items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = serve


class FakeStore(http.server.ThreadingHTTPServer):
    """`meddle` gets "PUT packs/...", and may return a status and an error code.
    `intercept` also gets the handler, and may return a status, a body and headers."""

    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects = {}
        self.meddle = lambda request: None
        self.intercept = lambda request, handler: None
        self.unlisted, self.listed_times = (), 1
        self.url = f"http://127.0.0.1:{self.server_port}/bucket"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def refuse(self, beginning, status, code):
        self.meddle = lambda request: request.startswith(beginning) and (status, code)

    def names(self, beginning):
        return sorted(name for name in self.objects if name.startswith(beginning))

    def close(self):
        self.shutdown()
        self.server_close()
