import { resolve } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError, messageOf } from "../../internal/errors.ts";
import { describeFile } from "../../internal/toolchain/verify.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { properties } from "../../internal/validation/property-names.ts";
import { isMocked } from "../pulumi-internals/current-run.ts";
import { type HostRecordArgs, LoadedImage } from "../sdk/resources.ts";
import { rejectUnknownArguments } from "./arguments.ts";

/** Arguments of `LocalCluster.loadImage`. */
export interface LoadImageArgs {
  /** The path of a Docker or OCI archive, such as `docker save` writes. It may be compressed with gzip. */
  readonly archive: pulumi.Input<string>;
  /** The name of the image in the archive. @default - its only image */
  readonly image?: pulumi.Input<string>;
}

/** An image that every node of a cluster has. Pass one of its names to `late()`. */
export interface NodeImage {
  /** The name with the digest, such as `docker.io/library/web:dev@sha256:…`. A new build triggers a rolling update. */
  readonly ref: pulumi.Output<string>;
  /** The name without the digest. Running pods keep the old build until they restart. */
  readonly tag: pulumi.Output<string>;
}

const argsSchema = properties<LoadImageArgs>({ archive: true, image: true });

/** Declares the resource that loads an archive on the hosts. */
export function declareLoadedImage(
  name: string,
  args: LoadImageArgs,
  hosts: HostRecordArgs,
  options: pulumi.CustomResourceOptions,
): NodeImage {
  rejectUnknownArguments("loadImage", name, args, argsSchema);
  const file = pulumi.output(args.archive).apply(describeArchive);
  const inputs = { hosts, archive: file.path, sha256: file.sha256, ...pickDefined(args, ["image"]) };
  const { ref, tag } = new LoadedImage(name, inputs, options);
  return { ref, tag };
}

async function describeArchive(path: string): Promise<{ readonly path: string; readonly sha256: string }> {
  // A program's unit tests run without building its images.
  if (isMocked()) return { path, sha256: "0".repeat(64) };
  try {
    return await describeFile(resolve(path));
  } catch (cause) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot read image archive "${path}": ${messageOf(cause)}`,
      {
        fix: `Build the image first, and save it with \`docker save --output web.tar web:dev\`. A relative path starts at "${process.cwd()}"`,
        cause,
      },
    );
  }
}
