using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Reassigns partitions, runs preferred leader elections and alters topic configurations. Finally checks that no reassignment is pending and that the last
/// configuration change is in effect.
/// </summary>
internal sealed class Administrator(Trial trial, string name) : Actor(trial, name)
{
    private static readonly string[] Topics = [Trial.Topic, "__consumer_offsets", "__transaction_state"];
    private static readonly (string Name, string[] Values)[] Settings =
    [
        ("compression.type", ["producer", "lz4", "gzip", "uncompressed"]),
        ("message.timestamp.type", ["CreateTime", "LogAppendTime"]),
        ("segment.ms", ["1000", "604800000"]),
    ];

    private string? _missing;

    public override string ToString() => $"{Name} ({_missing})";

    internal override void Check(IReadOnlyList<Stored> stored) { }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await using var admin = Trial.Admin(environment);
        while (!Trial.IsOver)
        {
            await Task.Delay(TimeSpan.FromSeconds(2 * Trial.Random.NextDouble()), process.Time);
            try
            {
                await ActAsync(admin);
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(Name, $"request failed: {e.Message}");
            }
        }
        do
        {
            // A request that timed out may still be in flight and overwrite this one.
            await SetAsync(admin, Settings[0].Name, "lz4");
            await Task.Delay(TimeSpan.FromSeconds(0.5), process.Time);
        } while ((_missing = await FindProblemAsync(admin)) is not null);
    }

    private async Task ActAsync(AdminClient admin)
    {
        var partition = new TopicPartition(Topics[Trial.Random.Next(Topics.Length)], Trial.Random.Next(Trial.Partitions));
        switch (Trial.Random.Next(4))
        {
            case 0 or 1:
                int[] ids = [.. Trial.Cluster.Nodes.Select(node => node.Id)];
                Trial.Random.Shuffle(ids);
                IReadOnlyList<int>? replicas = Trial.Random.Next(5) == 0 ? null : ids[..3];
                Trial.World.LogEvent(
                    Name,
                    replicas is null ? $"cancels the reassignment of {partition}" : $"moves {partition} to {string.Join(",", replicas)}"
                );
                var moved = (await admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = replicas }))[
                    partition
                ];
                if (!moved.IsSuccess)
                    throw moved.Error!;
                break;
            case 2:
                Trial.World.LogEvent(Name, "elects the preferred leaders");
                await admin.ElectLeadersAsync(ElectionType.Preferred, null);
                break;
            default:
                var (setting, values) = Settings[Trial.Random.Next(Settings.Length)];
                await SetAsync(admin, setting, values[Trial.Random.Next(values.Length)]);
                break;
        }
    }

    private async Task SetAsync(AdminClient admin, string setting, string value)
    {
        var topic = new ConfigResource(ConfigResourceType.Topic, Trial.Topic);
        Trial.World.LogEvent(Name, $"sets {setting} to {value}");
        _ = (
            await admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [topic] = [new(setting, AlterConfigOperation.Set, value)] }
            )
        )[topic].Value;
    }

    private async Task<string?> FindProblemAsync(AdminClient admin)
    {
        var moves = await admin.ListPartitionReassignmentsAsync();
        if (moves.Count > 0)
            return $"{moves.First().Key} is still being reassigned to {string.Join(",", moves.First().Value.AddingReplicas)}";
        var topic = new ConfigResource(ConfigResourceType.Topic, Trial.Topic);
        var found = (await admin.DescribeConfigsAsync([topic]))[topic].Value.Single(entry => entry.Name == Settings[0].Name).Value;
        return found == "lz4" ? null : $"{Settings[0].Name} is {found}";
    }
}
