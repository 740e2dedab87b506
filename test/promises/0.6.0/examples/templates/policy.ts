import { PolicyPack } from "@pulumi/policy";
import { policies } from "keelson/policy";

new PolicyPack("keelson", {
  // To suppress a finding, add it to allow: { code: "image-unpinned", namespace: "sandbox", reason: "nightly builds" }
  policies: policies({ profile: { kubernetes: "1.35" }, allow: [] }),
});
