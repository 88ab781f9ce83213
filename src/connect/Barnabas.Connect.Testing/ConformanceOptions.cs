using System.Net;

namespace Barnabas.Connect.Testing;

/// <summary>The options that the source and sink checks of <see cref="ConnectorConformance"/> share.</summary>
public abstract class ConformanceOptions
{
    private protected ConformanceOptions() { }

    /// <summary>A working configuration of the connector. The check sets <c>tasks.max</c> to 2 if it is unset.</summary>
    public required IReadOnlyDictionary<string, string> Config { get; init; }

    /// <summary>Returns additional settings that contain the test broker's address, for a connector that creates its own Kafka clients.</summary>
    public Func<string, IReadOnlyDictionary<string, string>>? BootstrapConfig { get; init; }

    /// <summary>
    /// Returns the settings that point the connector at the given loopback endpoint, which accepts connections and never responds. The check then verifies
    /// that calls blocked on the network can be cancelled. Leave it null for a connector that does not use TCP.
    /// </summary>
    public Func<IPEndPoint, IReadOnlyDictionary<string, string>>? UnresponsiveConfig { get; init; }

    /// <summary>
    /// Whether to check the failure model with <c>errors.tolerance=all</c>: while the endpoint of <see cref="UnresponsiveConfig"/> refuses connections, the
    /// connector must report the reason and skip no record.
    /// </summary>
    public bool ChecksOutage { get; init; }

    /// <summary>
    /// Takes away something that the connector needs, such as a table or a permission, and returns the function that restores it. The same rules apply as
    /// for <see cref="ChecksOutage"/>.
    /// </summary>
    public Func<Task<Func<Task>>>? Disrupt { get; init; }

    /// <summary>
    /// The seeds of the accounting check, which is omitted if there are none. Each seed orders bad records, outages, restarts and a recurring failure, after
    /// each of which the task's record counts must match the destination. Each item must become exactly one record.
    /// </summary>
    public IReadOnlyList<int> Seeds { get; init; } = [];

    /// <summary>Changes the shape of all later records, for example by adding a column. Called once, if there are <see cref="Seeds"/>.</summary>
    public Func<Task>? Reshape { get; init; }

    /// <summary>How long a running connector may take to deliver a record before the record counts as lost.</summary>
    public TimeSpan DeliveryTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Options for the harness. With <see cref="ConnectorHarnessOptions.ExactlyOnce"/>, a duplicate record fails the check.</summary>
    public ConnectorHarnessOptions Harness { get; init; } = new();
}

/// <summary>Options for <see cref="ConnectorConformance.CheckSourceAsync"/>.</summary>
public sealed class SourceConformanceOptions : ConformanceOptions
{
    /// <summary>The topic that the connector writes.</summary>
    public required string Topic { get; init; }

    /// <summary>
    /// Adds one item to the external system for each ID, such as <c>record-0001</c>. The ID must appear as UTF-8 text in the value of the resulting record.
    /// </summary>
    public required Func<IReadOnlyList<string>, Task> Write { get; init; }

    /// <summary>
    /// Breaks a source partition that <see cref="Write"/> does not use, and returns the function that restores it. The task must report the reason, and
    /// continue with its other partitions. Needs <see cref="ConformanceOptions.Seeds"/>.
    /// </summary>
    public Func<Task<Func<Task>>>? DisruptPartition { get; init; }
}

/// <summary>Options for <see cref="ConnectorConformance.CheckSinkAsync"/>. The check writes to the first topic in the <c>topics</c> setting.</summary>
public sealed class SinkConformanceOptions : ConformanceOptions
{
    /// <summary>Builds the record value for an ID, such as <c>record-0001</c>, in the format of the value converter. The default is the ID itself.</summary>
    public Func<string, string> Value { get; init; } = id => id;

    /// <summary>
    /// A record value that the sink cannot store, or null. The sink must fail by default, and with <c>errors.tolerance=all</c> send only that record to the
    /// dead letter topic.
    /// </summary>
    public string? InvalidValue { get; init; }

    /// <summary>
    /// A callback that returns the current contents of the external system as text, such as rows or files. Any format works if it contains the ID of each
    /// stored record once.
    /// </summary>
    public required Func<Task<IEnumerable<string>>> Read { get; init; }
}
