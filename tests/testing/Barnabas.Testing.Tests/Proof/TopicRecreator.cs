using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// Repeatedly creates, writes and deletes a topic with the same name. Each incarnation must start empty, and the last one must have all its acknowledged
/// records.
/// </summary>
internal sealed class TopicRecreator(Trial trial, string name) : Actor(trial, name)
{
    private readonly Dictionary<(int Partition, long Offset), string> _acknowledged = [];
    private IReadOnlyList<Stored> _stored = [];
    private int _lives;
    private Uuid _id;

    /// <summary>Whether every node knows the current incarnation. A node with stale metadata may still accept records for the previous one.</summary>
    private bool IsKnown => Trial.Cluster.Nodes.All(node => node.Node is null || node.Node.Core.Metadata.Image.Topics.Find(Name)?.Id == _id);

    internal override void Check(IReadOnlyList<Stored> stored)
    {
        foreach (var ((partition, offset), value) in _acknowledged)
            Trial.Hold(
                _stored.Any(record => record.Partition == partition && record.Offset == offset && record.Value == value),
                $"{Name}: {value} was acknowledged at offset {offset} of partition {partition} and is gone"
            );
        foreach (var record in _stored)
            Trial.Hold(record.Key == $"{_lives}", $"{Name}: {record} is in topic incarnation {_lives}");
    }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await using var admin = Trial.Admin(environment);
        while (true)
        {
            _id = await CreateAsync(admin, process);
            _lives++;
            await FillAsync(environment, process);
            if (Trial.IsOver)
                break;
            await DeleteAsync(admin, _id, process);
        }
        while (!Trial.IsInSync)
            await PauseAsync(process);
        _stored = await Stored.ReadAsync(Trial.Cluster.BootstrapServers, Name, environment);
    }

    private async Task<Uuid> CreateAsync(AdminClient admin, SimulatedProcess process)
    {
        while (true)
        {
            try
            {
                var made = (await admin.CreateTopicsAsync([new NewTopic { Name = Name, PartitionCount = Trial.Partitions }]))[Name];
                if (made.IsSuccess)
                    return made.Value.TopicId;
                // An earlier request that timed out may have created it. A node with stale metadata still reports the previous incarnation.
                if (
                    made.Error!.ErrorCode == ErrorCode.TopicAlreadyExists
                    && (await admin.DescribeTopicsAsync([Name]))[Name] is { IsSuccess: true } there
                    && there.Value.TopicId != _id
                )
                    return there.Value.TopicId;
                throw made.Error;
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(Name, $"creation failed: {e.Message}");
                await PauseAsync(process);
            }
        }
    }

    /// <summary>Deletes the topic by ID, so that a delayed request cannot delete the next incarnation.</summary>
    private async Task DeleteAsync(AdminClient admin, Uuid id, SimulatedProcess process)
    {
        while (true)
        {
            try
            {
                var deleted = (await admin.DeleteTopicsAsync([id]))[id];
                if (deleted.IsSuccess || deleted.Error!.ErrorCode == ErrorCode.UnknownTopicId)
                    break;
                throw deleted.Error;
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(Name, $"deletion failed: {e.Message}");
                await PauseAsync(process);
            }
        }
        _acknowledged.Clear();
    }

    private async Task FillAsync(ClientEnvironment environment, SimulatedProcess process)
    {
        var life = _lives;
        await using var producer = new Producer<string?, string?>(
            new ProducerOptions
            {
                BootstrapServers = Trial.Cluster.BootstrapServers,
                Linger = TimeSpan.FromMilliseconds(1),
                RequestTimeout = TimeSpan.FromSeconds(2),
                DeliveryTimeout = TimeSpan.FromSeconds(20),
            },
            Serializers.Utf8,
            Serializers.Utf8,
            environment
        );
        var sent = new int[Trial.Partitions];
        for (var i = Trial.Random.Next(10); i >= 0; i--)
        {
            var partition = Trial.Random.Next(Trial.Partitions);
            sent[partition]++;
            var isKnown = IsKnown;
            try
            {
                var report = await producer.ProduceAsync(new(Name, $"{life}", $"{life}/{i}") { Partition = partition });
                if (isKnown)
                {
                    Trial.Hold(
                        report.Offset < sent[partition],
                        $"{Name}: record {sent[partition]} of partition {partition} got offset {report.Offset} in incarnation {life}"
                    );
                    if (report.Offset >= 0)
                        _acknowledged.Add((partition, report.Offset), $"{life}/{i}");
                }
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(Name, $"{life}/{i} failed: {e.Message}");
            }
            await PauseAsync(process);
        }
    }

    private Task PauseAsync(SimulatedProcess process) => Task.Delay(TimeSpan.FromMilliseconds(Trial.Random.Next(300)), process.Time);
}
