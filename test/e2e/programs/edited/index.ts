import { declareProgram, type Program } from "../../../support/data/program.ts";

declareProgram(
  JSON.parse(process.env["TEST_PROGRAM"] ?? "") as Program,
  process.env["TEST_KUBECONFIG"] ?? "",
);
