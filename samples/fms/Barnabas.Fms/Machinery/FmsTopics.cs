using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Fms.Machinery;

/// <summary>The topics of the pipeline.</summary>
public static class FmsTopics
{
    /// <summary>Readings of the devices.</summary>
    public const string SensorData = "sensor-data";

    /// <summary>The analyser's result for each reading.</summary>
    public const string SensorAlerts = "sensor-alerts";

    /// <summary>The alerts that match the keyword filter.</summary>
    public const string CriticalAlerts = "critical-alerts";

    /// <summary>Creates the topics that do not exist yet.</summary>
    /// <exception cref="KafkaException">A topic cannot be created.</exception>
    public static async Task CreateAsync(
        FmsConnection connection,
        IReadOnlyList<string> names,
        int partitions,
        ClientEnvironment environment,
        CancellationToken stop
    )
    {
        await using var admin = new AdminClient(connection.Admin, environment);

        // An existing topic needs no Create ACL.
        var missing = names.Except((await admin.ListTopicsAsync(cancellationToken: stop)).Select(topic => topic.Name)).ToList();
        if (missing.Count == 0)
            return;
        var outcomes = await admin.CreateTopicsAsync(
            [
                .. missing.Select(name => new NewTopic
                {
                    Name = name,
                    PartitionCount = partitions,
                    ReplicationFactor = -1,
                }),
            ],
            cancellationToken: stop
        );
        foreach (var (name, outcome) in outcomes)
            if (outcome.Error is { } error && error.ErrorCode != ErrorCode.TopicAlreadyExists)
                throw new KafkaException(error.ErrorCode, $"topic {name} cannot be created: {error.Message}", error);
    }
}
