namespace Barnabas.Connect.Testing;

/// <summary>Options for a <see cref="ConnectorHarness"/>.</summary>
public sealed class ConnectorHarnessOptions
{
    /// <summary>The connector's name.</summary>
    public string Name { get; init; } = "test";

    /// <summary>Whether the worker runs source tasks in transactions (<c>exactly.once.source.support=enabled</c>).</summary>
    public bool ExactlyOnce { get; init; }

    /// <summary>
    /// Worker settings that override those of the harness, which uses <c>StringConverter</c> for keys and values and commits offsets every 100 ms.
    /// </summary>
    public IReadOnlyDictionary<string, string> WorkerProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>Factories for custom converters, header converters, transforms and predicates. A configuration selects one by its class name.</summary>
    public IReadOnlyList<Func<object>> Plugins { get; init; } = [];

    /// <summary>The limit for each wait.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);
}
