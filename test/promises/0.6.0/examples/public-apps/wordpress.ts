// WordPress with MySQL, as in Kubernetes' tutorial: a password, two volumes and a load balancer. `node wordpress.ts` writes
// manifests to dist/, which include the password.
import { Chart } from "cdk8s";
import { App, Secret, StatefulService, WebService } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "wordpress", { namespace: "wordpress" });
const mysqlPass = new Secret(chart, "mysql-pass", { data: { password: process.env["MYSQL_PASSWORD"] } });
const password = mysqlPass.value("password");

const mysql = new StatefulService(chart, "wordpress-mysql", {
  image: "mysql:8.0",
  user: 999,
  port: { mysql: 3306 },
  size: { cpu: "250m", memory: "1Gi" },
  env: {
    MYSQL_ROOT_PASSWORD: password,
    MYSQL_DATABASE: "wordpress",
    MYSQL_USER: "wordpress",
    MYSQL_PASSWORD: password,
  },
  volumes: { data: { path: "/var/lib/mysql", size: "20Gi" } },
  shared: ["/var/run/mysqld"],
  health: { ready: "tcp" },
});

new WebService(chart, "wordpress", {
  image: "wordpress:6.2.1-apache",
  user: "33:33",
  port: 80,
  size: "medium",
  replicas: 1,
  env: { WORDPRESS_DB_HOST: "$(DB_HOST)", WORDPRESS_DB_USER: "wordpress", WORDPRESS_DB_PASSWORD: password },
  uses: { db: mysql },
  volumes: { html: { path: "/var/www/html", size: "20Gi" } },
  shared: ["/var/run/apache2", "/var/lock/apache2"],
  health: { ready: "tcp" },
  expose: "loadBalancer",
});

app.synth();
