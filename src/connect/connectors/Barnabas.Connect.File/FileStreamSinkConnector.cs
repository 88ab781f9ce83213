using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.File;

/// <summary>Writes record values as lines to a file or to standard output.</summary>
public sealed class FileStreamSinkConnector : SinkConnector
{
    internal const string FileKey = "file";

    internal static readonly ConfigDef Definition = new ConfigDef().Define(
        new(FileKey, ConfigType.String)
        {
            Default = null,
            Importance = ConfigImportance.High,
            Documentation = "The file to append to. Defaults to standard output.",
        }
    );

    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

    /// <inheritdoc/>
    public override string Version => FilePlugins.Version;

    /// <inheritdoc/>
    public override ConfigDef Config => Definition;

    /// <summary>Returns true: this sink stores no offsets outside its consumer group.</summary>
    public override bool AlterOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) => true;

    /// <inheritdoc/>
    public override ConnectTask NewTask() => new FileStreamSinkTask();

    /// <inheritdoc/>
    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        _ = Definition.Parse(configs);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];
}
