// These tests mostly wait for processes, so several classes run in parallel.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
