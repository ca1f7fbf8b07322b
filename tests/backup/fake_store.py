"""An S3 bucket in memory on loopback, whose answers a test can delay or replace."""

import http.server
import threading
import urllib.parse

PAGE = 3


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self, name, query, body):
        objects = self.server.objects
        if refusal := self.server.meddle(f"{self.command} {name}"):
            return refusal[0], f"<Error><Code>{refusal[1]}</Code></Error>".encode()
        if self.command == "PUT":
            objects[name] = body
        elif self.command == "DELETE":
            objects.pop(name, None)
        elif "prefix" in query:
            rows = sorted((key, len(value)) for key, value in objects.copy().items() if
                          key.startswith(query["prefix"])
                          and key > query.get("continuation-token", ""))
            text = "".join(f"<Contents><Key>{key}</Key><Size>{size}</Size></Contents>"
                           for key, size in rows[:PAGE])
            text += f"<IsTruncated>{str(len(rows) > PAGE).lower()}</IsTruncated>"
            if len(rows) > PAGE:
                text += f"<NextContinuationToken>{rows[PAGE - 1][0]}</NextContinuationToken>"
            return 200, f"<ListBucketResult>{text}</ListBucketResult>".encode()
        else:  # it ignores ranges, as HTTP allows
            return (200, objects[name]) if name in objects else (404, b"")
        return 200, b""

    def serve(self):
        path, _, query = self.path.partition("?")
        status, body = self.answer(path.removeprefix("/bucket/"),
                                   dict(urllib.parse.parse_qsl(query)),
                                   self.rfile.read(int(self.headers["content-length"])))
        self.send_response_only(status)
        self.send_header("content-length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = serve


class FakeStore(http.server.ThreadingHTTPServer):
    """`meddle` gets "PUT packs/...", and may return a status and an error code."""

    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects = {}
        self.meddle = lambda request: None
        self.url = f"http://127.0.0.1:{self.server_port}/bucket"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def refuse(self, beginning, status, code):
        self.meddle = lambda request: request.startswith(beginning) and (status, code)

    def names(self, beginning):
        return sorted(name for name in self.objects if name.startswith(beginning))

    def close(self):
        self.shutdown()
        self.server_close()
