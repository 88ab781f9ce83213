using Barnabas.Configuration.Providers;

namespace Barnabas.Connect.Secrets;

/// <summary>
/// Resolves the variables in a stored task configuration. A connector puts untrusted names, such as those of tables and groups, into its task configurations.
/// Therefore only the connector's own variables are resolved, and text that merely looks like a variable is escaped before it is stored. Immutable.
/// </summary>
internal sealed class TaskVariables
{
    // A variable without a provider, which no worker resolves, represents the dollar sign.
    private const string EscapedOpening = "${:}{";
    private const string Opening = "${";

    private readonly HashSet<string> _trustedValues;
    private readonly HashSet<string> _variables;

    /// <param name="trustedValues">The unresolved values of the connector's configuration.</param>
    public TaskVariables(IEnumerable<string> trustedValues)
    {
        _trustedValues = [.. trustedValues];
        _variables = [.. _trustedValues.SelectMany(ConfigVariables.Find)];
    }

    /// <summary>Escapes the beginning of every variable.</summary>
    public static SecretMask Escape { get; } = new([Replacement(Opening, EscapedOpening)], StringComparison.Ordinal);

    /// <param name="text">A value of the task configuration.</param>
    /// <param name="resolve">Resolves all variables in a trusted text.</param>
    public string Resolve(string text, Func<string, string> resolve)
    {
        if (_trustedValues.Contains(text))
            return resolve(text);
        var used = _variables.Where(variable => text.Contains(variable, StringComparison.Ordinal)).Select(variable => Replacement(variable, resolve(variable)));
        return new SecretMask(used.Append(Replacement(EscapedOpening, Opening)), StringComparison.Ordinal).Apply(text);
    }

    private static Secret Replacement(string text, string replacement) => new(text, replacement) { IsWord = false };
}
