/** The commits of the earlier releases. Those before 0.4.0 were numbered afterwards, and call themselves 0.1.0. */
export const earlyReleases: Readonly<Record<string, string>> = {
  "0.1.0": "4b637157c2a7398537a230d111105c9cfc96c255",
  "0.2.0": "a0f51085d3ca41a01cbd3c72338aa8a2909abef0",
  "0.3.0": "155048ff7ea1ed134657092f291d4295572f6415",
  "0.4.0": "479e0aa9b303d27325b4a3e4625710d640f85d9b",
  "0.4.1": "276f072c7ff6fb69e530470a3becfdf1ee5af0bf",
  "0.5.0": "3f16eac81c6e654df134c1f8e8948345740c6acf",
  "0.6.0": "a5854e5817b6a2de649133aea9ac390982a9d877",
};

/** The commit of an earlier release. A clone may have no tags. */
export function revisionOf(version: string): string {
  const commit = earlyReleases[version];
  if (commit !== undefined) return commit;
  throw new Error(`Cannot find release ${version}: add its commit to scripts/release/tags.ts`);
}
