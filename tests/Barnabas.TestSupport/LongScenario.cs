using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Barnabas.Tests.Support;

/// <summary>
/// Selects the tests, theory rows and steps that are too slow for CI. They run in <c>./test.sh --release scenarios</c>, which finds their projects by this
/// name, and whenever their project is named or run directly.
/// </summary>
public static class LongScenario
{
    /// <summary>Whether this run includes the long scenarios. <c>test.sh</c> excludes them if no project is named.</summary>
    public static bool IsIncluded => Environment.GetEnvironmentVariable("BARNABAS_LONG_SCENARIOS") != "0";
}

/// <summary>Marks a test, or all tests of a class, as a <see cref="LongScenario"/>.</summary>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
public sealed class LongScenarioAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Duration", "long")];
}

/// <summary>Replaces <c>InlineData</c> for a row that is a <see cref="LongScenario"/>. The theory must keep at least one other row.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class LongScenarioDataAttribute(params object?[] data) : DataAttribute
{
    // xUnit accepts an attribute without rows only with -preEnumerateTheories, which test.sh passes.
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new(LongScenario.IsIncluded ? [new TheoryDataRow(data)] : []);

    public override bool SupportsDiscoveryEnumeration() => true;
}
