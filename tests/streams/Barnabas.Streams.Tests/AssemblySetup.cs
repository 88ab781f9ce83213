// These tests spend most of their time waiting for rebalances, commits and Java.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
