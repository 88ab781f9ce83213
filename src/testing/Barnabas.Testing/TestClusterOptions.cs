namespace Barnabas.Testing;

/// <summary>Options for a <see cref="TestCluster"/>.</summary>
public record TestClusterOptions
{
    /// <summary>The number of nodes. Each is both a broker and a controller.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>The topics to create at startup, with their partition counts. More can be created later as usual.</summary>
    public IReadOnlyDictionary<string, int> Topics { get; init; } = new Dictionary<string, int>();

    /// <summary>Kafka broker properties that override the test defaults on every node.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = new Dictionary<string, string>();
}
