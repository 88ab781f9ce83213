namespace Barnabas.Tests.Support;

/// <summary>Tests that must not run in parallel with others, because they measure the process or change it, as an activity listener does.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "alone";
}
