// These tests spend most of their time waiting for rebalances and connector intervals.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
