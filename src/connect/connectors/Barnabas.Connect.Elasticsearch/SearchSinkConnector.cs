using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Elasticsearch.Bulk;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Elasticsearch;

/// <summary>Writes records to Elasticsearch or OpenSearch as documents.</summary>
internal sealed class SearchSinkConnector(Vendor vendor) : SinkConnector
{
    private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

    public override string Version => ElasticsearchPlugins.Version;

    public override ConfigDef Config { get; } = SinkKeys.Define(vendor);

    /// <summary>Returns true: after a reset, the records overwrite their documents despite their lower versions.</summary>
    public override bool AlterOffsets(IReadOnlyDictionary<string, string> configs, IReadOnlyDictionary<TopicPartition, long?> offsets) => true;

    public override SinkTargets TargetsOf(IReadOnlyDictionary<string, string> configs)
    {
        var config = new SinkConfig(vendor, configs);
        return new(topic => NameOf(config, topic), (_, cancellationToken) => IdentifyAsync(config, cancellationToken));
    }

    public override ConnectTask NewTask() => new SearchSinkTask(vendor);

    public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        _ = new SinkConfig(vendor, configs);
        return Task.CompletedTask;
    }

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(_configs, maxTasks)];

    public override IReadOnlyDictionary<string, string> ValidateTogether(IReadOnlyDictionary<string, string> configs)
    {
        Dictionary<string, string> errors = [];
        try
        {
            if (Config.Validate(configs).All(value => value.Errors.Count == 0))
                _ = new SinkConfig(vendor, configs);
        }
        catch (ConfigException error)
        {
            errors[error.Key ?? SinkKeys.Url] = error.Message;
        }

        return errors;
    }

    // The sink fails on a topic without a valid index, and writes none of its records.
    private static string NameOf(SinkConfig config, string topic)
    {
        try
        {
            return config.Indexes.Of(topic);
        }
        catch (ConnectException)
        {
            return "";
        }
    }

    private static async Task<string?> IdentifyAsync(SinkConfig config, CancellationToken cancellationToken)
    {
        var context = new SinkTaskContext
        {
            ConnectorName = "",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        using var client = new SearchClient(config, context);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await client.SendAsync(
                    HttpMethod.Get,
                    "",
                    default,
                    root => root.TryGetProperty("cluster_uuid", out var id) ? id.GetString() : null,
                    cancellationToken
                );
            }
            catch (DestinationException error) when (error.Result.Status is 403 or 404)
            {
                return null;
            }
            catch (DestinationException error)
            {
                // The client tries another URL after a failure.
                if (attempt == config.Urls.Count)
                    throw new RetriableException(error.Message, error);
            }
        }
    }
}
