import { existsSync } from "node:fs";
import {
  anyText,
  anything,
  flag,
  list,
  onDemand,
  record,
  refine,
  text,
} from "../../../internal/validation/schema.ts";
import { check, checkIsObject, objectLiteral } from "../../core/check.ts";
import { checkExceptions } from "../../core/check-exceptions.ts";
import type { Draft } from "../../core/draft.ts";
import type { Exception } from "../../core/finding.ts";
import { checkDepth } from "../../core/size-limits.ts";

/** The properties of a `HelmChart`. */
export interface HelmChartProps {
  /**
   * The chart: a local folder or archive, an `oci://` reference without a tag, or the name of a chart in `repo`. A
   * relative path starts at the working directory.
   */
  readonly chart: string;
  /** The exact version. Charts from a repository or registry require it. @default - none */
  readonly version?: string;
  /** The URL of a chart repository, or the name of one that `helm repo add` has added. @default - none */
  readonly repo?: string;
  /**
   * Values that override the chart's own. In a Workload, they may contain `late()` and `lateSecret()`. `null` removes one of the
   * chart's defaults.
   * @default {}
   */
  readonly values?: Readonly<Record<string, unknown>>;
  /**
   * Values files, as for `helm --values`. A later file overrides an earlier one, and `values` overrides them all. A
   * relative path starts at the working directory.
   * @default []
   */
  readonly valuesFiles?: readonly string[];
  /** The release name, from which most charts derive their objects' names. @default - the construct's id */
  readonly releaseName?: string;
  /**
   * The release's namespace. keelson creates only the Workload's namespace.
   * @default - that of the Workload or cdk8s chart, or else "default"
   */
  readonly namespace?: string;
  /** More APIs for `.Capabilities.APIVersions`, such as `monitoring.coreos.com/v1`. @default [] */
  readonly apiVersions?: readonly string[];
  /** Leaves out the chart's `crds/` folder, like `helm install --skip-crds`. @default false */
  readonly skipCrds?: boolean;
  /** Connects to an OCI registry without TLS. @default false */
  readonly plainHttp?: boolean;
  /** The file that records the digests of downloaded charts. Commit it. @default "charts.lock.json" */
  readonly lockFile?: string;
  /**
   * Replaces generated values. A key names an object (`Secret/db`) or one field (`Secret/db:data.password`). Each time
   * its value changes, those fields are generated again.
   * @default {}
   */
  readonly regenerate?: Readonly<Record<string, string>>;
  /** Findings to suppress for the chart's objects, each with a reason. @default - none */
  readonly allow?: readonly Exception[];
}

/** Whether a chart has to be downloaded. */
export function isRemote({ chart, repo }: Pick<HelmChartProps, "chart" | "repo">): boolean {
  return repo !== undefined || chart.startsWith("oci://");
}

/** Reports invalid properties. `id` is the default release name. */
export function checkProps(draft: Draft, id: string, props: HelmChartProps): void {
  if (!check(draft, "", props, schema)) return;
  checkExceptions(draft, props.allow ?? []);
  if (props.releaseName === undefined) check(draft, "releaseName", id, releaseName);
  const { values = {} } = props;
  if (checkIsObject(draft, "values", values, "{ replicaCount: 2 }")) checkDepth(draft, "values", values);
}

const releaseName = text(
  /^[a-z0-9]([-.a-z0-9]{0,51}[a-z0-9])?$/u,
  'a release name of at most 53 characters from a-z, 0-9, "-" and "."',
);

// A URL must not hold a password, because helm gets it as an argument and the lock file records it.
const fields = onDemand(() =>
  objectLiteral(
    {
      chart: text(
        /^(oci:\/\/[^\s/@]+\/[^\s:@]+|(?!.*:\/\/).+)$/u,
        'a path, the name of a chart in "repo", or an oci:// reference without credentials, tag or digest',
        { secret: true },
      ),
    },
    {
      version: text(/^v?\d+\.\d+\.\d+([-+][-+.\w]+)?$/u, 'an exact version such as "1.2.3"'),
      repo: text(
        /^(https?:\/\/[^\s/@]+(\/[^\s?]*)?|\w[-.\w]*)$/u,
        "an http(s) URL without credentials, or the name of a repository from `helm repo add`",
        { secret: true },
      ),
      values: anything,
      valuesFiles: list(text(/^(?!.*:\/\/).+$/u, "the path of a local file", { secret: true })),
      releaseName,
      namespace: text(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/u, "a namespace name"),
      apiVersions: list(text(/^\w[-./\w]*$/u, 'an API such as "monitoring.coreos.com/v1"')),
      skipCrds: flag,
      plainHttp: flag,
      lockFile: text(/./u, "a path"),
      regenerate: record(anyText, anyText),
      allow: anything,
    },
  ),
);

const schema = refine(fields, (value) => {
  const props = value as HelmChartProps;
  if (props.repo !== undefined && !/^\w[-.\w]*$/u.test(props.chart))
    return [{ path: ["chart"], message: 'with "repo", expected only the name of a chart' }];
  if (isRemote(props) === (props.version !== undefined)) return [];
  const [, repo = "", chart] = /^(\w[-.\w]*)\/(\w[-.\w]*)$/u.exec(props.chart) ?? [];
  if (chart !== undefined && !existsSync(props.chart)) {
    const message = `is read as a local path; for a repository from \`helm repo add\`, set repo: "${repo}", chart: "${chart}"`;
    return [{ path: ["chart"], message }];
  }
  const message = isRemote(props)
    ? "is required for a chart from a repository or registry"
    : 'does not apply to a local chart; for a chart from a repository, also set "repo"';
  return [{ path: ["version"], message }];
});
