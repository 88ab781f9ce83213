using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>Reads and writes the settings of a share group, which the share APIs do not carry.</summary>
internal static class ShareGroupConfigs
{
    /// <summary>The lowest delivery limit that a broker allows.</summary>
    public const int MinDeliveryLimit = 2;

    private const string DeliveryLimit = "share.delivery.count.limit";

    /// <summary>Stores the options that are settings of the group, unless it has them or they are a broker's defaults.</summary>
    /// <exception cref="KafkaException">
    /// The group lacks a setting that the client may not set, or the client may not read it. Retriable if the cluster is unreachable.
    /// </exception>
    public static async Task StoreAsync(ConsumerOptions options, ClientEnvironment environment, ILogger logger, CancellationToken cancellationToken)
    {
        if (options.AutoOffsetReset == OffsetReset.Latest && options.IsolationLevel == IsolationLevel.ReadUncommitted)
            return;
        var group = new ConfigResource(ConfigResourceType.Group, options.GroupId!);
        await using var admin = new AdminClient(new(options), environment);
        try
        {
            if (options.AutoOffsetReset != OffsetReset.Latest)
                await SetIfAbsentAsync("share.auto.offset.reset", options.AutoOffsetReset.Name);
            if (options.IsolationLevel == IsolationLevel.ReadCommitted)
                await SetIfAbsentAsync("share.isolation.level", "read_committed");
        }
        catch (KafkaTimeoutException error)
        {
            throw new KafkaException(ErrorCode.RequestTimedOut, error.Message, error);
        }

        async Task SetIfAbsentAsync(string name, string value)
        {
            var entry = await ReadAsync(admin, group, name, cancellationToken)
                ?? throw new KafkaException(
                    ErrorCode.GroupAuthorizationFailed,
                    $"Failed to read {name} of share group {group.Name}, which might skip records or deliver aborted ones. Allow DescribeConfigs on the group. "
                        + "To accept the group's settings unseen, set AutoOffsetReset to Latest and IsolationLevel to ReadUncommitted."
                );
            if (entry.Value is not { } actual || value.Equals(actual, StringComparison.OrdinalIgnoreCase))
                return;
            if (entry.Source == ConfigEntrySource.DynamicGroupConfig)
            {
                ShareLogMessages.GroupConfigDiffers(logger, group.Name, name, actual, value);
                return;
            }

            var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [group] = [new(name, AlterConfigOperation.Set, value)] };
            if ((await admin.IncrementalAlterConfigsAsync(changes, cancellationToken: cancellationToken))[group].Error is { } error)
            {
                var message = $"Failed to set {name}={value} for group {group.Name}. Set it, or allow AlterConfigs. {error.Message}";
                throw new KafkaException(error.ErrorCode, message);
            }

            // Brokers learn of the change asynchronously.
            do await Task.Delay(options.RetryBackoff, environment.Time, cancellationToken);
            while (await ReadAsync(admin, group, name, cancellationToken) is { Source: not ConfigEntrySource.DynamicGroupConfig });
            ShareLogMessages.GroupConfigSet(logger, name, value, group.Name);
        }
    }

    /// <summary>Returns the number of deliveries after which the broker archives a record, or null if the client is not authorized to read it.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable.</exception>
    public static async Task<int?> ReadDeliveryLimitAsync(IAdminClient admin, string group, CancellationToken cancellationToken)
    {
        var entry = await ReadAsync(admin, new(ConfigResourceType.Group, group), DeliveryLimit, cancellationToken);
        if (entry is not { Source: ConfigEntrySource.DynamicGroupConfig })
        {
            // Before Apache Kafka 4.3, only brokers have this setting.
            var cluster = await admin.DescribeClusterAsync(cancellationToken: cancellationToken);
            if (cluster.Nodes is [var broker, ..])
            {
                var resource = new ConfigResource(ConfigResourceType.Broker, broker.Id.ToString(CultureInfo.InvariantCulture));
                entry = await ReadAsync(admin, resource, "group." + DeliveryLimit, cancellationToken) ?? entry;
            }
        }

        return int.TryParse(entry?.Value, CultureInfo.InvariantCulture, out var limit) ? Math.Max(MinDeliveryLimit, limit) : null;
    }

    /// <summary>Returns the topic to which brokers write the group's dead letters, or null if there is none or the client may not read the setting.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable.</exception>
    public static async Task<string?> ReadDeadLetterQueueAsync(IAdminClient admin, string group, CancellationToken cancellationToken)
    {
        var entry = await ReadAsync(admin, new(ConfigResourceType.Group, group), "errors.deadletterqueue.topic.name", cancellationToken);
        if (string.IsNullOrWhiteSpace(entry?.Value))
            return null;
        var features = await admin.DescribeFeaturesAsync(cancellationToken: cancellationToken);
        return features.Finalized.GetValueOrDefault("share.version").Highest >= 2 ? entry.Value.Trim() : null;
    }

    /// <summary>Returns a setting, or null if the broker does not have it or denies access to it.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable.</exception>
    private static async Task<ConfigEntry?> ReadAsync(IAdminClient admin, ConfigResource resource, string name, CancellationToken cancellationToken)
    {
        var outcome = (await admin.DescribeConfigsAsync([resource], cancellationToken: cancellationToken))[resource];
        return outcome.Error is { } error && IsDenied(error) ? null : outcome.Value.FirstOrDefault(entry => entry.Name == name);
    }

    /// <summary>Whether a configuration request was rejected, so that a retry cannot succeed.</summary>
    private static bool IsDenied(KafkaException error) =>
        error.ErrorCode
            is ErrorCode.GroupAuthorizationFailed
                or ErrorCode.ClusterAuthorizationFailed
                or ErrorCode.PolicyViolation
                or ErrorCode.InvalidRequest
                or ErrorCode.InvalidConfig
                or ErrorCode.UnsupportedVersion;
}
