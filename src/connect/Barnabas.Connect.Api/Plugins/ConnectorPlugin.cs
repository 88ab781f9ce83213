using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Plugins;

/// <summary>A connector class that this worker can run.</summary>
/// <param name="ClassName">The value of <c>connector.class</c>: the name of the equivalent Java class, if there is one.</param>
/// <param name="Version">The connector version.</param>
/// <param name="IsSource">Whether it is a source connector.</param>
/// <param name="Create">Creates an unstarted connector.</param>
/// <param name="Aliases">Alternative class names.</param>
public sealed record ConnectorPlugin(string ClassName, string Version, bool IsSource, Func<Connector> Create, IReadOnlyList<string> Aliases)
{
    private const string Suffix = "Connector";

    /// <summary>The path of the plugin assembly, or null for a built-in connector.</summary>
    public string? Location { get; init; }

    /// <summary>The name of the task class, which Java workers use to instantiate tasks. Derived from the connector's class name by default.</summary>
    public string TaskClassName { get; init; } =
        ClassName.EndsWith(Suffix, StringComparison.Ordinal) ? ClassName[..^Suffix.Length] + "Task" : ClassName + "Task";

    /// <summary>The class name without its package or namespace.</summary>
    public string SimpleName => ClassName[(ClassName.LastIndexOf('.') + 1)..];

    /// <summary>Whether <paramref name="name"/> is the class name, an alias, or the simple class name with or without "Connector".</summary>
    public bool Answers(string name) =>
        name == ClassName || Aliases.Contains(name) || name == SimpleName || name == SimpleName.Replace(Suffix, "", StringComparison.Ordinal);
}
