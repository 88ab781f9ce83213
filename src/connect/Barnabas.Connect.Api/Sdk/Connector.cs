using System.Diagnostics.CodeAnalysis;
using Barnabas.Connect.Config;
using Barnabas.Protocol;

namespace Barnabas.Connect.Sdk;

/// <summary>
/// Splits a job into tasks. The worker creates one instance per started connector, and calls to it do not overlap. Derive from <see cref="SourceConnector"/> or
/// <see cref="SinkConnector"/>.
/// </summary>
public abstract class Connector
{
    /// <summary>The version that <c>/connector-plugins</c> shows.</summary>
    public abstract string Version { get; }

    /// <summary>The connector-specific configuration keys, in addition to the common keys.</summary>
    public abstract ConfigDef Config { get; }

    /// <summary>Whether the connector reads a key that <see cref="Config"/> does not define. The worker warns about other keys.</summary>
    public virtual bool UsesUndefinedKey(string key) => false;

    /// <summary>Creates an unstarted task.</summary>
    public abstract ConnectTask NewTask();

    /// <summary>Called once, before <see cref="TaskConfigs"/>.</summary>
    /// <exception cref="Errors.ConnectException">The connector cannot run; its status becomes FAILED with the message.</exception>
    public abstract Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken);

    /// <summary>Returns at most <paramref name="maxTasks"/> task configurations.</summary>
    public abstract IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks);

    /// <summary>Called once when the connector stops, even after a failed start.</summary>
    public virtual Task StopAsync() => Task.CompletedTask;

    /// <summary>Validates constraints that involve several keys. Returns the error messages by key.</summary>
    public virtual IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs) => new Dictionary<string, string>();

    /// <summary>Returns the external resource that no other connector of this class may use, even while this one is stopped, or null.</summary>
    /// <exception cref="Configuration.ConfigException">The configuration is invalid.</exception>
    [Experimental(Experiments.ConnectorHooks)]
    public virtual ExclusiveResource? ResourceOf(IReadOnlyDictionary<string, string> configs) => null;
}

/// <summary>An external resource that belongs to one connector.</summary>
/// <param name="Key">The configuration key that selects it.</param>
/// <param name="Name">Its kind and address, which are equal for the same resource.</param>
[Experimental(Experiments.ConnectorHooks)]
public sealed record ExclusiveResource(string Key, string Name);

/// <summary>A connector that imports data into Kafka.</summary>
public abstract class SourceConnector : Connector
{
    /// <summary>
    /// Marks a source partition whose offset describes state in the external system, such as a subscription, instead of a position. The REST API neither lists
    /// nor resets the offset of a partition that has this field.
    /// </summary>
    [Experimental(Experiments.ConnectorHooks)]
    public const string StateField = "barnabas.state";

    /// <summary>
    /// Called before a user alters or resets offsets. Returns true if the connector validated them, and false if it does not implement this hook.
    /// </summary>
    /// <exception cref="Errors.ConnectException">An offset is invalid for this connector; nothing is changed.</exception>
    public virtual bool AlterOffsets(
        IReadOnlyDictionary<string, string> configs,
        IReadOnlyList<KeyValuePair<IReadOnlyDictionary<string, object?>, IReadOnlyDictionary<string, object?>?>> offsets
    ) => false;

    /// <summary>Whether the connector supports exactly-once delivery with this configuration, or null if unknown.</summary>
    public virtual bool? SupportsExactlyOnce(IReadOnlyDictionary<string, string> configs) => null;

    /// <summary>Whether the connector's tasks can define transaction boundaries (<c>transaction.boundary=connector</c>).</summary>
    public virtual bool CanDefineTransactionBoundaries(IReadOnlyDictionary<string, string> configs) => false;

    /// <summary>Returns the database tables that tasks with these configurations read, or null. Called on an unstarted instance.</summary>
    /// <exception cref="Configuration.ConfigException">A configuration is invalid.</exception>
    [Experimental(Experiments.ConnectorHooks)]
    public virtual TableCapture? CaptureOf(IEnumerable<IReadOnlyDictionary<string, string>> tasks) => null;
}

/// <summary>A connector that exports data from Kafka.</summary>
public abstract class SinkConnector : Connector
{
    /// <summary>
    /// Called before the consumer group's offsets are altered or reset, so that the connector can validate them or update offsets that it stores
    /// externally. Must be idempotent. Returns true if the connector handled the request, and false if it does not implement this hook.
    /// </summary>
    /// <param name="configs">The connector's configuration.</param>
    /// <param name="offsets">The new offset of each partition; null to reset it.</param>
    /// <exception cref="Errors.ConnectException">The request is rejected; nothing is changed.</exception>
    public virtual bool AlterOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) => false;

    /// <summary>
    /// Called when the connector's offsets are reset. The given offsets include only the partitions for which the consumer group has committed an offset.
    /// </summary>
    [Experimental(Experiments.ConnectorHooks)]
    public virtual bool ResetOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) =>
        AlterOffsets(configs, offsets);

    /// <summary>Returns the targets of a configuration, so that no sink of this class empties another's. Called on an unstarted instance.</summary>
    /// <exception cref="Configuration.ConfigException">The configuration is invalid.</exception>
    [Experimental(Experiments.ConnectorHooks)]
    public virtual SinkTargets? TargetsOf(IReadOnlyDictionary<string, string> configs) => null;
}
