import type { Chart } from "cdk8s";
import { Secret, Worker } from "../../../../constructs/index.ts";
import { addPatroni } from "../../../../examples/patroni/patroni.ts";

/** Inserts numbered rows, and logs each one that the server has acknowledged: `ack <row> <time> <server>`. */
const writer = `
import itertools, os, psycopg2, time
rows = itertools.count(int(time.time()) * 1000)
while True:
    try:
        connection = psycopg2.connect(os.environ["DB_URL"], password=os.environ["DB_PASSWORD"])
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute("CREATE TABLE IF NOT EXISTS written (id bigint PRIMARY KEY)")
        for row in rows:
            cursor.execute("INSERT INTO written VALUES (%s) RETURNING host(inet_server_addr())", [row])
            print("ack", row, time.time(), cursor.fetchone()[0], flush=True)
            time.sleep(0.05)
    except psycopg2.Error as error:
        print("error", time.time(), " ".join(str(error).split()), flush=True)
        time.sleep(0.5)
`;

const controlPlane = "node-role.kubernetes.io/control-plane";

export function addApp(chart: Chart, image: `${string}:${string}`): void {
  const passwords = new Secret(chart, "passwords", {
    data: { superuser: "test-superuser", replication: "test-replication", app: "test-app" },
  });
  new Worker(chart, "writer", {
    image,
    user: 999,
    command: ["python3", "-c", writer],
    replicas: 1,
    uses: { db: addPatroni(chart, image, passwords) },
    access: { to: [] },
    // The client must survive the loss of any worker.
    nodes: { labels: { [controlPlane]: "" }, tolerate: [{ key: controlPlane, operator: "Exists" }] },
    allow: [{ code: "single-replica", reason: "one log has all acknowledged rows" }],
  });
}
