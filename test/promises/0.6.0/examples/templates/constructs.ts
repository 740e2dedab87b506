import { Chart } from "cdk8s";
import { App } from "keelson/constructs";
import { shop } from "./shop.ts";

// node main.ts writes the manifests to dist/.
const app = new App();
shop(new Chart(app, "shop", { namespace: "shop" }));
app.synth();
