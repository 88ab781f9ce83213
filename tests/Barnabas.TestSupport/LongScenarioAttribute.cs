using Xunit.v3;

namespace Barnabas.Tests.Support;

/// <summary>Marks a third-party suite or a long scenario. It runs in <c>./test.sh --release</c> and if its project is named, but not in CI.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class LongScenarioAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Duration", "long")];
}
