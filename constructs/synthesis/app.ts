import { mkdirSync, writeFileSync } from "node:fs";
import { App as StockApp, type AppProps, Chart, Names, Yaml, YamlOutputType } from "cdk8s";
import { validateOnSynth } from "../checks/findings.ts";
import { isStandardChart } from "../checks/write-charts.ts";
import { YamlWriter } from "./yaml.ts";

/**
 * A drop-in replacement for the cdk8s `App`. It writes the same manifests faster, and validates every object in the
 * app, including objects that no keelson construct created.
 *
 * @example
 * const app = new App();
 * const chart = new Chart(app, "shop", { namespace: "shop" });
 * new WebService(chart, "web", { image: "ghcr.io/acme/web:1.4.2", port: 8080 });
 * app.synth();
 */
export class App extends StockApp {
  readonly #recordsMetadata: boolean;

  constructor(props: AppProps = {}) {
    super(props);
    this.#recordsMetadata =
      props.recordConstructMetadata ?? process.env["CDK8S_RECORD_CONSTRUCT_METADATA"] === "true";
    validateOnSynth(this);
  }

  /**
   * Validates the app and writes its manifests to `outdir`. Layouts other than one file per chart are delegated to
   * cdk8s.
   */
  override synth(): void {
    const isUsual = this.yamlOutputType === YamlOutputType.FILE_PER_CHART && !this.#recordsMetadata;
    const charts = isUsual ? this.#render() : undefined;
    if (charts === undefined) {
      withOwnWriter(() => {
        super.synth();
      });
      return;
    }
    const isOrdered = charts.some(([chart]) => chart.node.dependencies.some((on) => Chart.of(on) !== chart));
    const yaml = new YamlWriter();
    mkdirSync(this.outdir, { recursive: true });
    for (const [index, [chart, objects]] of charts.entries()) {
      const number = isOrdered ? `${String(index).padStart(4, "0")}-` : "";
      const name = `${number}${Names.toDnsLabel(chart)}${this.outputFileExtension}`;
      writeFileSync(`${this.outdir}/${name}`, yaml.stringify(objects));
    }
  }

  /** Validates the app and returns the manifests of all charts as one multi-document YAML string. */
  override synthYaml(): string {
    const objects = this.#render()?.flatMap(([, each]) => each);
    return objects === undefined
      ? withOwnWriter(() => super.synthYaml())
      : new YamlWriter().stringify(objects);
  }

  /** Renders the charts in dependency order. Returns undefined if every chart overrides `toJson`. */
  #render(): readonly (readonly [Chart, readonly unknown[]])[] | undefined {
    const first = this.node.findAll().find(isStandardChart);
    if (first === undefined) return undefined;
    // Rendering any one chart makes cdk8s resolve the dependencies of the whole app and validate it.
    const objects = Chart.prototype.toJson.call(first);
    return this.charts.map((chart) => [chart, chart === first ? objects : Object.values(chart.toJson())]);
  }
}

/** cdk8s has no option for its writer, some of whose strings Kubernetes misreads. */
function withOwnWriter<T>(synthesize: () => T): T {
  const [original, writer] = [Reflect.get(Yaml, "stringify"), new YamlWriter()];
  Yaml.stringify = (...documents: unknown[]) => writer.stringify(documents);
  try {
    return synthesize();
  } finally {
    Yaml.stringify = original;
  }
}
