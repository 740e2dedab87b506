// Three PostgreSQL instances with automatic failover and no operator. See docs/constructs/postgres.md.
import type { Chart } from "cdk8s";
import { Config, type Dependency, type Secret, StatefulService } from "keelson/constructs";

const name = "db";

/** `image` is built from the Dockerfile next to this file. `passwords` has the keys superuser, replication and app. */
export function addPatroni(chart: Chart, image: `${string}:${string}`, passwords: Secret): Dependency {
  const config = new Config(chart, "patroni", {
    data: { "patroni.yaml": JSON.stringify(settings), "init.sql": createDatabase },
  });
  const db = new StatefulService(chart, name, {
    image,
    user: 999,
    command: ["patroni", "/etc/patroni/patroni.yaml"],
    replicas: 3,
    port: { postgres: 5432 },
    ports: { api: 8008 },
    size: "medium",
    volumes: { data: { path: "/data", size: "10Gi" } },
    files: { "/etc/patroni": config },
    health: { ready: { http: "/readiness", port: "api" } },
    env: {
      PATRONI_NAME: { field: "metadata.name" },
      PATRONI_KUBERNETES_NAMESPACE: { field: "metadata.namespace" },
      PATRONI_KUBERNETES_POD_IP: { field: "status.podIP" },
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: "$(PATRONI_KUBERNETES_POD_IP):5432",
      PATRONI_RESTAPI_CONNECT_ADDRESS: "$(PATRONI_KUBERNETES_POD_IP):8008",
      PATRONI_SUPERUSER_PASSWORD: passwords.value("superuser"),
      PATRONI_REPLICATION_PASSWORD: passwords.value("replication"),
      APP_PASSWORD: passwords.value("app"),
    },
    // Patroni keeps the leader lock in Endpoints, and each member's state in its Pod.
    rights: [
      { verbs: ["get", "list", "watch", "create", "patch", "update", "delete"], resources: ["endpoints"] },
      { verbs: ["get", "list", "watch", "patch"], resources: ["pods"] },
      { verbs: ["create"], resources: ["services"] },
    ],
    patch: {
      // The leader writes its address into the Service's Endpoints, together with the lock. With a selector, a dead
      // primary would get connections until Kubernetes notices that its node is gone.
      service: { spec: { selector: null } },
      statefulSet: { spec: { podManagementPolicy: "Parallel" } },
      pod: {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [oneOnEachNode] } },
      },
    },
  });
  return {
    service: db,
    scheme: "postgresql",
    // A machine without power closes no connection, so clients must notice it themselves.
    path: "/app?user=app&connect_timeout=3&tcp_user_timeout=5000&keepalives_idle=2&keepalives_interval=1",
    values: { password: passwords.value("app") },
  };
}

const oneOnEachNode = {
  topologyKey: "kubernetes.io/hostname",
  labelSelector: { matchLabels: { "app.kubernetes.io/name": name } },
};

const settings = {
  scope: name,
  kubernetes: {
    scope_label: "app.kubernetes.io/name",
    labels: { "app.kubernetes.io/instance": name },
    use_endpoints: true,
    ports: [{ name: "postgres", port: 5432 }],
  },
  restapi: { listen: "0.0.0.0:8008" },
  bootstrap: {
    dcs: {
      // A replica takes over 20 seconds after the leader last renewed its lock.
      ttl: 20,
      loop_wait: 2,
      retry_timeout: 9,
      // A commit returns only when a replica has it too, and only that replica can be promoted.
      synchronous_mode: true,
      synchronous_mode_strict: true,
      postgresql: { use_pg_rewind: true, parameters: { max_slot_wal_keep_size: "4GB" } },
    },
    initdb: ["data-checksums", { encoding: "UTF8" }, { locale: "C.UTF-8" }],
    post_bootstrap: "psql --set=ON_ERROR_STOP=1 --file=/etc/patroni/init.sql --dbname",
  },
  postgresql: {
    listen: "0.0.0.0:5432",
    data_dir: "/data/pgdata",
    bin_dir: "/usr/lib/postgresql/15/bin",
    pgpass: "/tmp/pgpass",
    use_unix_socket: true,
    // Otherwise a new replica waits minutes for a spread checkpoint.
    basebackup: { checkpoint: "fast" },
    parameters: { unix_socket_directories: "/tmp" },
    authentication: { superuser: { username: "postgres" }, replication: { username: "replication" } },
    pg_hba: [
      "local all all peer",
      "host all all all scram-sha-256",
      "host replication replication all scram-sha-256",
    ],
  },
};

const createDatabase = String.raw`\getenv password APP_PASSWORD
CREATE ROLE app LOGIN PASSWORD :'password';
CREATE DATABASE app OWNER app;
`;
