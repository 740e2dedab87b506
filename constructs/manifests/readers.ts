// What `keelson import` needs in order to read CRDs from files and charts.
export { findHelm, withTemporaryFolder } from "./helm/run-helm.ts";
export { type ParsedObject, parseManifests } from "./parse/parse-manifests.ts";
export { readManifests } from "./read-manifests.ts";
