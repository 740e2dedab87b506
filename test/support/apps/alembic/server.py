"""A shop with one product. Version 2 starts, but every request fails, because it misspells its new column."""

import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer

import psycopg2

VERSION = os.environ["VERSION"]
QUERY = {"1": "SELECT name FROM products", "2": "SELECT name, prize FROM products"}[VERSION]


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        with closing(psycopg2.connect("")) as database, database.cursor() as cursor:
            try:
                cursor.execute(QUERY)
                status, text = 200, cursor.fetchone()[0]
            except psycopg2.ProgrammingError:
                status, text = 500, "error"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(f"version {VERSION}: {text}".encode())


server = HTTPServer(("127.0.0.1", 0), Shop)
print(f"listening on {server.server_port}", flush=True)
server.serve_forever()
