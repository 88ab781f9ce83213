namespace Barnabas.Connect.Config;

/// <summary>The validation result for one key.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value as a string, or null.</param>
/// <param name="Recommended">The recommended values.</param>
/// <param name="Errors">The validation errors, with Kafka's messages. Empty if the value is valid.</param>
public sealed record ValidatedValue(string Name, string? Value, IReadOnlyList<string> Recommended, IReadOnlyList<string> Errors)
{
    /// <summary>Whether the key is relevant, given the rest of the configuration.</summary>
    public bool IsVisible { get; init; } = true;
}
