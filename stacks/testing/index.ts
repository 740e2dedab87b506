export { type MockedResource, type MockedStack, mockStack, type MockStackOptions } from "./mock-stack.ts";
