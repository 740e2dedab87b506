import { addOnImages } from "../internal/toolchain/add-on-images.generated.ts";
import { type ExtraImage, extraImageRecipe } from "../internal/toolchain/image-recipes.ts";
import { object, text } from "../internal/validation/schema.ts";

type AddOnImage = keyof typeof addOnImages;

type CamelCase<Name extends string> = Name extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

/** An image name with a tag or a digest. */
export type ImageName = `${string}:${string}`;

/** Overrides for the default images of add-ons. A key is the image's name in camel case: `certManager`, `metallbSpeaker`. */
export type PlatformImages = { readonly [Key in CamelCase<AddOnImage>]?: ImageName | undefined };

/** The images of all add-ons, by their key in `platform.images`. */
export const imageKeys = Object.fromEntries(
  Object.keys(addOnImages).map((name) => [keyOf(name), name]),
) as Readonly<Record<keyof PlatformImages, AddOnImage>>;

/** The schema of an image that a program names. */
export const pinnedImage = text(
  /^[a-z\d][\w.:/-]*(:(?!latest$)\w[\w.-]{0,127}|@sha256:[\da-f]{64})$/,
  'an image with a digest or a tag other than "latest", such as docker.io/library/traefik:v3.7.23',
);

export const imagesSchema = object(
  {},
  Object.fromEntries(Object.keys(imageKeys).map((key) => [key, pinnedImage])),
);

/** The full name of an add-on's image: the override, else the patch in the air-gap bundle, else the pinned official image. */
export function imageName(
  image: ExtraImage,
  overrides: PlatformImages = {},
  bundledImage?: (name: string) => string | undefined,
): ImageName {
  const { name } = extraImageRecipe(image);
  return imageOverride(image, overrides) ?? ((bundledImage?.(name) ?? name) as ImageName);
}

/** The program's override for an image, if it has one. */
export function imageOverride(image: ExtraImage, overrides: PlatformImages = {}): ImageName | undefined {
  return overrides[keyOf(image)];
}

function keyOf(name: string): keyof PlatformImages {
  return name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase()) as keyof PlatformImages;
}
