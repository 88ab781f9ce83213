// These tests mostly wait for processes, so several classes can share two cores.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
