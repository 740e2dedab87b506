// Mocha lifts Node's limit of ten frames. Pulumi formats a stack trace for each of its promises, which then takes a third
// of the time of the tests that declare resources.
Error.stackTraceLimit = 10;
