// These tests mostly wait for processes, so two classes run in parallel. Crash and measurement tests run serially.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
