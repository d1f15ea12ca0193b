"""An S3 bucket in memory, with only what backups use: bucket.py HOST PORT.

It checks no signatures. lab/suites/offsite tests backups with a real S3 server.
"""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit
from xml.sax.saxutils import escape

objects: dict[str, bytes] = {}


class Bucket(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def key(self) -> str:
        """Returns what follows the bucket's name in the path."""
        return unquote(urlsplit(self.path).path)[1:].partition("/")[2]

    def reply(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Last-Modified", self.date_time_string())
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        if not self.key():
            prefix = parse_qs(urlsplit(self.path).query).get("prefix", [""])[0]
            keys = [k for k in sorted(objects) if k.startswith(prefix)]
            found = "".join(f"<Contents><Key>{escape(k)}</Key></Contents>" for k in keys)
            self.reply(200, f"<ListBucketResult>{found}</ListBucketResult>".encode())
        elif self.key() in objects:
            self.reply(200, objects[self.key()])
        else:
            self.reply(404, b"<Error><Code>NoSuchKey</Code></Error>")

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if "X-Amz-Decoded-Content-Length" in self.headers:  # chunks of SIZE;SIGNATURE, then data
            rest, body = body, b""
            while size := int(rest.partition(b";")[0], 16):
                rest = rest.partition(b"\r\n")[2]
                body, rest = body + rest[:size], rest[size + 2 :]
        objects[self.key()] = body
        self.reply(200)

    def do_DELETE(self) -> None:
        objects.pop(self.key(), None)
        self.reply(204)


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Bucket).serve_forever()
