// The floor of every command: Pulumi starts, loads its SDK, and registers only the stack.
import "@pulumi/pulumi";
