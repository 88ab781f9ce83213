namespace Barnabas.Tests.Support;

/// <summary>
/// Tests that must not run in parallel with others, because they measure resource usage, kill processes under load, or change the test process, as an
/// activity listener does.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Alone
{
    public const string Name = "alone";
}
