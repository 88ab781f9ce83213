using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>A consumer group whose members process all records in order and commit their offsets. At the end it must be stable and have no lag.</summary>
internal sealed class GroupReaders : Actor
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    private readonly IReadOnlyList<Actor> _writers;
    private readonly ClientFleet _crew;
    private readonly Progress _progress;
    private readonly ConsumerOptions _options;
    private readonly bool _isStatic;
    private string? _missing;
    private bool _hasJoined;

    /// <param name="trial">The trial whose topic is consumed.</param>
    /// <param name="name">The group's id.</param>
    /// <param name="writers">The producers. The end offsets are final when they finish.</param>
    internal GroupReaders(Trial trial, string name, IReadOnlyList<Actor> writers)
        : base(trial, name)
    {
        _writers = writers;
        _crew = new ClientFleet(trial, name, trial.Random.Next(2, 4), ReadAsync);
        _progress = new Progress(trial, name);
        _isStatic = trial.Random.Next(4) == 0;
        var (isolation, commitsBySelf) = ((IsolationLevel)trial.Random.Next(2), trial.Random.Next(3) == 0);
        _options = ClientFleet.Consumer(trial, name) with
        {
            IsolationLevel = isolation,
            EnableAutoCommit = commitsBySelf,
            AutoCommitInterval = TimeSpan.FromSeconds(1),
        };
    }

    public override string ToString() => $"{Name} ({_options.GroupProtocol}, {_missing})";

    internal override void Check(IReadOnlyList<Stored> stored) => _progress.Check(stored);

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await _crew.RunAsync(process);
        await Task.WhenAll(_writers.Select(writer => writer.Done));
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = Trial.Cluster.BootstrapServers }, environment);
        do
        {
            await Task.Delay(PollTimeout, process.Time);
            _missing = await FindProblemAsync(admin);
        } while (_missing is not null);
        await _crew.FinishAsync();
    }

    private async Task<string?> FindProblemAsync(AdminClient admin)
    {
        // The faults can prevent every join until the writers have finished.
        if (!_hasJoined)
            return "has had no member";
        var group = (await admin.DescribeConsumerGroupsAsync([Name]))[Name].Value;
        if (group.State != "Stable")
            return $"is {group.State}";
        var partitions = Enumerable.Range(0, Trial.Partitions).Select(index => new TopicPartition(Trial.Topic, index)).ToList();
        var assigned = group.Members.SelectMany(member => member.Assignment).ToList();
        if (assigned.Count != Trial.Partitions || partitions.Except(assigned).Any())
            return $"has {string.Join(" and ", assigned)} assigned";
        var ends = await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest));
        var committed = (await admin.ListGroupOffsetsAsync(new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [Name] = partitions }))[Name].Value;
        var behind = partitions
            .Where(partition => committed[partition]?.Offset != ends[partition].Value.Offset)
            .Select(partition => $"{partition} at {committed[partition]?.Offset} of {ends[partition].Value.Offset}")
            .ToList();
        return behind.Count == 0 ? null : $"committed {string.Join(" and ", behind)}";
    }

    private async Task ReadAsync(ClientFleet.Worker hand, ClientEnvironment environment)
    {
        while (!hand.ShouldStop)
        {
            await using var consumer = new Consumer<string?, string?>(
                _options with
                {
                    GroupInstanceId = _isStatic ? hand.Name : null,
                },
                Deserializers.Utf8,
                Deserializers.Utf8,
                environment
            );
            consumer.Subscribe([Trial.Topic]);
            try
            {
                while (!hand.ShouldStop)
                {
                    var records = await consumer.PollAsync(PollTimeout);
                    var member = _isStatic ? hand.Name : $"{hand.Name} {consumer.GroupMetadata.MemberId}";
                    _hasJoined |= consumer.Assignment.Count > 0;
                    foreach (var partition in consumer.Assignment)
                        _progress.Own(member, consumer.GroupMetadata.GenerationId, partition);
                    if (Trial.Random.Next(10) == 0)
                        await Task.Delay(PollTimeout * Trial.Random.NextDouble(), hand.Process.Time);
                    foreach (var record in records)
                        _progress.Process(member, record.Partition, record.Offset, record.Value!);
                    if (!_options.EnableAutoCommit)
                        await CommitAsync(hand, consumer);
                }
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(hand.Name, $"restarts: {e.Message}");
            }
        }
    }

    private async Task CommitAsync(ClientFleet.Worker hand, Consumer<string?, string?> consumer)
    {
        if (Trial.Random.Next(3) == 0)
        {
            consumer.CommitInBackground();
            return;
        }
        try
        {
            await consumer.CommitAsync();
        }
        catch (KafkaException e)
        {
            Trial.World.LogEvent(hand.Name, $"could not commit: {e.Message}");
        }
    }
}
