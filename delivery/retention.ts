// The rules are part of the model, because the constructs need them too.
export {
  allowsDeletion,
  helmKeepAnnotation,
  isKept,
  whenDeletedAnnotation,
} from "../internal/kube/model/retention.ts";
