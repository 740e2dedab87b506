import { describeLifecycleSequence } from "../../support/journeys/lifecycle-sequence.ts";

describeLifecycleSequence(3);
