// Most of a test here is waiting: for groups, commits and Java.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
