"""The app of test/long/delivery/ten-releases.test.ts. Each version reads a column that only its own migration adds."""
import hashlib, http.server, os, signal, sys, time, urllib.request

import psycopg2

env = os.environ
release = f"{env.get('VERSION')}-{hashlib.sha256(env.get('SIGNING_KEY', '').encode()).hexdigest()[:4]}"


def connect():
    return psycopg2.connect(host=env["DB_HOST"], user="postgres", connect_timeout=10)


def migrate():
    with connect() as db, db.cursor() as sql:
        sql.execute("CREATE TABLE IF NOT EXISTS items (); CREATE TABLE IF NOT EXISTS migrations (release text, at timestamp)")
        sql.execute("SELECT to_regclass('outage')")
        if sql.fetchone()[0]:
            sys.exit("the database is in maintenance")
        time.sleep(20)
        sql.execute(f"ALTER TABLE items ADD COLUMN IF NOT EXISTS v{int(env['VERSION'])} int")
        sql.execute("INSERT INTO migrations VALUES (%s, now())", [release])


def serve():
    db = connect()
    db.autocommit = True

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path != "/healthz":
                db.cursor().execute(f"SELECT v{int(env['VERSION'])} FROM items")
            self.send_response(200)
            self.end_headers()
            self.wfile.write(release.encode())

        def log_message(self, *_):
            pass

    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    http.server.ThreadingHTTPServer(("", int(env["PORT"])), Handler).serve_forever()


def load():
    # A new pod's NetworkPolicy takes a moment.
    time.sleep(3)
    while True:
        try:
            print("ok", urllib.request.urlopen(env["WEB_URL"], timeout=10).read().decode())
        except Exception as error:
            print("failed", time.strftime("%T"), repr(error))
        time.sleep(0.1)


{"migrate": migrate, "serve": serve, "load": load}[sys.argv[1]]()
