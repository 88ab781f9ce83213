// These tests spend most of their time waiting for rebalances, commits and Java.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
