// Each test needs a browser, a node and possibly a JVM, so run one class at a time on two cores.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
