// These tests mostly wait for group intervals, timeouts and unreachable brokers.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
