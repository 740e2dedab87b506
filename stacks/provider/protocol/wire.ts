import struct from "google-protobuf/google/protobuf/struct_pb.js";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb.js";
import { fromWire, type Value, toWire } from "../core/values.ts";

/** Decodes the properties of a request. Missing properties give an empty record. */
export function fromStruct(properties: Struct | undefined): Value {
  return properties === undefined ? {} : fromWire(properties.toJavaScript());
}

/** Encodes the properties of a response. */
export function toStruct(properties: Value): Struct {
  return struct.Struct.fromJavaScript(
    toWire(properties) as Parameters<typeof struct.Struct.fromJavaScript>[0],
  );
}
