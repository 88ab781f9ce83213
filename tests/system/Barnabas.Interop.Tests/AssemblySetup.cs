// These tests mostly wait for processes, so two classes run in parallel. Crash and measurement tests run serially.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]

namespace Barnabas.Interop.Tests;

/// <summary>Tests that must not run in parallel, because they kill processes under load or measure resource usage.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "alone";
}
