// These tests mostly wait for processes, so several classes can share two cores.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
