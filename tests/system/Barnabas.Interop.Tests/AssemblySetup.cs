// This project finishes last and its tests often wait for processes, so three classes run in parallel. Crash and measurement tests run serially.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
