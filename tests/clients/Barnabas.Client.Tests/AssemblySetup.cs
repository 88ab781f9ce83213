// These tests mostly wait for group intervals, timeouts and unreachable brokers.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
