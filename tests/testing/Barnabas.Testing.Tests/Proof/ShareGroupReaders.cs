using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// A share group. Checks that each record is delivered until a member accepts or rejects it, and is not redelivered once the broker confirms the
/// acknowledgement.
/// </summary>
internal sealed class ShareGroupReaders : Actor
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>The maximum time between the broker acquiring a record and a member receiving it, unless the member is paused.</summary>
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromSeconds(4);

    /// <summary>Longer than the record lock duration, so any redelivery happens within this period.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(8);

    private readonly IReadOnlyList<Actor> _writers;
    private readonly ClientFleet _crew;
    private readonly ConsumerOptions _options;
    private readonly HashSet<(int Partition, long Offset)> _decided = [];
    private readonly Dictionary<(int Partition, long Offset), long> _taken = [];
    private IReadOnlyList<Stored>? _stored;
    private IReadOnlyList<Stored> _undecided = [];
    private long _lastDelivery;

    /// <param name="trial">The trial whose topic is consumed.</param>
    /// <param name="name">The group ID.</param>
    /// <param name="writers">The producers. The topic's end offsets are final once they finish.</param>
    internal ShareGroupReaders(Trial trial, string name, IReadOnlyList<Actor> writers)
        : base(trial, name)
    {
        _writers = writers;
        _crew = new ClientFleet(trial, name, trial.Random.Next(2, 4), ShareAsync);
        var (acknowledging, acquiring) = ((ShareAcknowledgementMode)trial.Random.Next(2), (ShareAcquireMode)trial.Random.Next(2));
        _options = ClientFleet.Member(trial, name) with
        {
            ShareAcknowledgementMode = acknowledging,
            ShareAcquireMode = acquiring,
            MaxPollRecords = trial.Random.Next(20, 100),
        };
    }

    public override string ToString() =>
        $"{Name} ({(_stored is null ? "the topic could not be read yet" : $"{_undecided.Count} unacknowledged records, starting with {_undecided.FirstOrDefault()}")})";

    internal override async Task PrepareAsync(AdminClient admin)
    {
        var group = new ConfigResource(ConfigResourceType.Group, Name);
        _ = (
            await admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
                {
                    [group] =
                    [
                        new("share.auto.offset.reset", AlterConfigOperation.Set, "earliest"),
                        new("share.isolation.level", AlterConfigOperation.Set, "read_committed"),
                    ],
                }
            )
        )[group].Value;
    }

    internal override void Check(IReadOnlyList<Stored> stored)
    {
        var undecided = Undecided(stored);
        Trial.Hold(undecided.Count == 0, $"{Name}: no member accepted or rejected {undecided.FirstOrDefault()}");
    }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await _crew.RunAsync(process);
        await Task.WhenAll(_writers.Select(writer => writer.Done));
        _stored = await Stored.ReadAsync(Trial.Cluster.BootstrapServers, Trial.Topic, environment);
        do
        {
            await Task.Delay(PollTimeout, process.Time);
            _undecided = Undecided(_stored);
        } while (_undecided.Count > 0 || Trial.World.Now < _lastDelivery + QuietPeriod.Ticks);
        await _crew.FinishAsync();
    }

    private List<Stored> Undecided(IReadOnlyList<Stored> stored) => [.. stored.Where(record => !_decided.Contains((record.Partition, record.Offset)))];

    private async Task ShareAsync(ClientFleet.Worker hand, ClientEnvironment environment)
    {
        while (!hand.ShouldStop)
        {
            await using var consumer = new ShareConsumer<string?, string?>(_options, Deserializers.Utf8, Deserializers.Utf8, environment);
            var final = new HashSet<(int, long)>();
            consumer.AcknowledgementsCommitted = (partition, offsets, error) =>
            {
                if (error is not null)
                    return;
                foreach (var offset in offsets.Where(offset => final.Contains((partition.Partition, offset))))
                    _taken.TryAdd((partition.Partition, offset), Trial.World.Now);
            };
            consumer.Subscribe([Trial.Topic]);
            try
            {
                while (!hand.ShouldStop)
                {
                    foreach (var record in await consumer.PollAsync(PollTimeout))
                        Process(hand, consumer, record, final);
                    if (Trial.Random.Next(10) == 0)
                        await Task.Delay(PollTimeout * Trial.Random.NextDouble(), hand.Process.Time);
                    if (Trial.Random.Next(3) == 0)
                        await consumer.CommitAsync();
                }
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(hand.Name, $"restarts: {e.Message}");
            }
        }
    }

    private void Process(
        ClientFleet.Worker hand,
        ShareConsumer<string?, string?> consumer,
        ShareConsumeResult<string?, string?> delivered,
        HashSet<(int, long)> final
    )
    {
        var at = (delivered.Record.Partition, delivered.Record.Offset);
        _lastDelivery = Trial.World.Now;
        var givenOut = _lastDelivery - MaxDeliveryTime.Ticks;
        if (hand.Pause.Until > givenOut)
            givenOut = hand.Pause.From - MaxDeliveryTime.Ticks;
        var takenAt = _taken.GetValueOrDefault(at, long.MaxValue);
        // An isolated former leader may redeliver records that were acknowledged on the new leader.
        Trial.Hold(
            givenOut < takenAt || Trial.LastStaleLeaderTime(at.Partition) >= givenOut,
            $"{Name}: {hand.Name} gets {at} again (delivery {delivered.DeliveryCount}), which was acknowledged at {TimeSpan.FromTicks(takenAt).TotalSeconds} s"
        );
        var type =
            _options.ShareAcknowledgementMode == ShareAcknowledgementMode.Implicit
                ? AcknowledgeType.Accept
                : Trial.Random.Next(10) switch
                {
                    0 => AcknowledgeType.Release,
                    1 => AcknowledgeType.Reject,
                    _ => AcknowledgeType.Accept,
                };
        if (type == AcknowledgeType.Release)
            final.Remove(at);
        else
            final.Add(at);
        if (type != AcknowledgeType.Release)
            _decided.Add(at);
        if (_options.ShareAcknowledgementMode == ShareAcknowledgementMode.Explicit)
            consumer.Acknowledge(delivered, type);
    }
}
