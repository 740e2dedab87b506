// The Online Boutique: ten services that call each other over gRPC, a cache for carts, and a load generator.
// `node online-boutique.ts` writes manifests to dist/.
import { Chart } from "cdk8s";
import { App, useDefaults, type Uses, WebService, Worker } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "boutique", { namespace: "boutique" });
useDefaults(chart, {
  user: "1000:1000",
  size: { cpu: "100m", memory: "128Mi" },
  env: { DISABLE_PROFILER: "1" },
});
const image = <N extends string>(name: N) =>
  `us-central1-docker.pkg.dev/google-samples/microservices-demo/${name}:v0.10.1` as const;

/** A service that listens on a port, and gets the addresses of the services it uses in environment variables. */
const service = (name: string, port: number, uses: Uses = {}): WebService =>
  new WebService(chart, name, {
    image: image(name),
    port: { grpc: port },
    uses,
    env: { PORT: String(port), ...addresses(uses) },
    health: { ready: "grpc" },
  });

/** `productCatalog` is read as PRODUCT_CATALOG_SERVICE_ADDR. */
function addresses(uses: Uses): Readonly<Record<string, string>> {
  const names = Object.keys(uses).map((name) => name.replaceAll(/([A-Z])/g, "_$1").toUpperCase());
  return Object.fromEntries(names.map((name) => [`${name}_SERVICE_ADDR`, `$(${name}_HOST):$(${name}_PORT)`]));
}

const carts = new WebService(chart, "redis-cart", {
  image: "redis:7.2.5-alpine",
  port: { redis: 6379 },
  shared: ["/data"],
  replicas: 1,
  health: { ready: "tcp" },
});
const cart = new WebService(chart, "cartservice", {
  image: image("cartservice"),
  port: { grpc: 7070 },
  uses: { redis: carts },
  env: { REDIS_ADDR: "$(REDIS_HOST):$(REDIS_PORT)" },
  health: { ready: "grpc" },
});
const ad = service("adservice", 9555);
const currency = service("currencyservice", 7000);
const email = service("emailservice", 8080);
const payment = service("paymentservice", 50_051);
const productCatalog = service("productcatalogservice", 3550);
const shipping = service("shippingservice", 50_051);
const recommendation = service("recommendationservice", 8080, { productCatalog });
const checkout = service("checkoutservice", 5050, {
  productCatalog,
  shipping,
  payment,
  email,
  currency,
  cart,
});

const shown = { productCatalog, currency, cart, recommendation, shipping, checkout, ad };
const frontend = new WebService(chart, "frontend", {
  image: image("frontend"),
  port: 8080,
  uses: shown,
  env: { PORT: "8080", SHOPPING_ASSISTANT_SERVICE_ADDR: "none:80", ...addresses(shown) },
  health: { ready: "/_healthz", live: { tcp: "http" } },
  expose: "loadBalancer",
});
new Worker(chart, "loadgenerator", {
  image: image("loadgenerator"),
  uses: { frontend },
  env: { FRONTEND_ADDR: "$(FRONTEND_HOST):$(FRONTEND_PORT)", USERS: "10", RATE: "1" },
  replicas: 1,
});

app.synth();
