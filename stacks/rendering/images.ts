import { hookPhasesOf } from "../../delivery/hooks.ts";
import { containerLists } from "../../internal/kube/model/pod-template.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isLateToken } from "../../constructs/values/late.ts";

/** An image that an object makes nodes run. */
export interface UsedImage {
  /** It may be the token of a late value. */
  readonly image: string;
  /** Whether the kubelet asks the registry even if the node has the image. */
  readonly isAlwaysPulled: boolean;
}

/** What operators call the image of the pods that they create. Only a value with a tag or digest counts. */
const imageFields = new Set(["image", "imageName"]);
const pinnedImage = /^[a-z0-9][\w.:/-]*(:\w[\w.-]*|@sha256:[0-9a-f]{64})$/u;

/** The images in an object's pod specs, at any depth, and in the image fields of a custom resource. Pure. */
export function imagesOf(object: KubeObject): readonly UsedImage[] {
  const phases = hookPhasesOf(object);
  const isTest = phases.length > 0 && phases.every((phase) => phase.startsWith("test"));
  if (isTest || object.kind === "CustomResourceDefinition") return [];
  return find(object["spec"], "spec");
}

function find(value: unknown, key: string): readonly UsedImage[] {
  if (Array.isArray(value)) return value.flatMap((item) => find(item, key));
  if (!isRecord(value) || key === "metadata") return [];
  const own = ownImage(value, key);
  const inner = Object.entries(value).flatMap(([name, child]) => find(child, name));
  if (own === undefined) return inner;
  const policy = value["imagePullPolicy"] ?? value["pullPolicy"];
  const isLatest = !/:(?!latest$)[^:/]+$/u.test(own);
  return [{ image: own, isAlwaysPulled: policy === undefined ? isLatest : policy === "Always" }, ...inner];
}

function ownImage(value: Readonly<Record<string, unknown>>, key: string): string | undefined {
  // An image volume has the form `image: { reference }`.
  const certain = containerLists.some((list) => list === key)
    ? value["image"]
    : key === "image"
      ? value["reference"]
      : undefined;
  if (typeof certain === "string" && certain !== "") return certain;
  const possible = [...imageFields].map((field) => value[field]);
  return possible.find(
    (each): each is string => typeof each === "string" && (pinnedImage.test(each) || isLateToken(each)),
  );
}
