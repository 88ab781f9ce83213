// These tests spend most of their time waiting for rebalances and connector intervals.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
