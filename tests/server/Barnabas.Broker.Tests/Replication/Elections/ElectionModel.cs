using Barnabas.Broker.Replication;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Bootstrap;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Features;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Replication.Elections;

/// <summary>Runs the election rules of the brokers and the controller on one state, without I/O, until nothing changes.</summary>
internal sealed class ElectionModel
{
    private const int MaxRounds = 5;

    private static readonly ControllerOptions s_options = new()
    {
        ClusterId = "cluster",
        Config = BrokerConfig.Create(
            new Dictionary<string, string>
            {
                ["process.roles"] = "controller",
                ["node.id"] = "100",
                ["controller.quorum.voters"] = "100@localhost:9093",
                ["listeners"] = "CONTROLLER://localhost:9093",
                ["controller.listener.names"] = "CONTROLLER",
            }
        ),
        Bootstrap = BootstrapMetadata.FromVersions(MetadataVersion.LatestProduction, new Dictionary<string, short>(), "a test"),
    };

    private readonly ElectionState _state;
    private readonly ControllerState _controller;
    private PartitionRegistration _partition;

    public ElectionModel(ElectionState state)
    {
        (_state, _controller) = (state, ControllerOf(state));
        _partition = new()
        {
            Replicas = ElectionState.Brokers,
            // A broker reports an emptied replica before it is unfenced.
            Directories = [.. ElectionState.Brokers.Select(broker => IsEmptied(broker) ? DirectoryId.Lost : DirectoryOf(broker))],
            Isr = state.Isr(),
            Elr = state.Elr(),
            LastKnownElr = state.Membership is Membership.LastLeaderInIsr or Membership.None ? [] : [ElectionState.LastLeader],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = ElectionState.LeaderEpoch,
            PartitionEpoch = 9,
        };
    }

    private IEnumerable<int> ComparingBrokers => ElectionState.Brokers.Where(broker => _state.EndOf(broker) is not null && _state[broker] != Replica.Kafka);

    /// <summary>Returns the elected broker, or -1 if the partition stays offline.</summary>
    public int Run()
    {
        Apply(Change());
        var states = ComparingBrokers.ToDictionary(broker => broker, StateOf);
        for (var round = 0; !_partition.HasLeader && Compare(states); round++)
            Assert.True(round < MaxRounds, $"The directory assignments do not settle in {_state}");
        if (_state.Trigger == Trigger.RequestedUnclean && !_partition.HasLeader)
            Apply(Change() with { Election = Election.Unclean, LastResort = _controller.IsActive, IsRequested = true });
        return _partition.Leader;
    }

    private static Uuid DirectoryOf(int broker) => new(9, broker);

    private static ControllerState ControllerOf(ElectionState state)
    {
        List<IMetadataRecord> records =
        [
            new FeatureLevelRecord { Name = MetadataVersion.FeatureName, FeatureLevel = MetadataVersion.LatestProduction.Level },
            new FeatureLevelRecord
            {
                Name = "eligible.leader.replicas.version",
                FeatureLevel = (short)(state.Membership == Membership.LastLeaderInIsr ? 0 : 1),
            },
        ];
        foreach (var broker in ElectionState.Brokers)
        {
            records.Add(
                new RegisterBrokerRecord
                {
                    BrokerId = broker,
                    Fenced = state[broker] == Replica.Down,
                    LogDirs = [state[broker] == Replica.FailedDirectory ? new Uuid(8, broker) : DirectoryOf(broker)],
                    Features = state[broker] == Replica.Kafka ? [] : [new() { Name = LeaderNomination.Feature, MaxSupportedVersion = 1 }],
                }
            );
        }
        var controller = new ControllerState(s_options);
        controller.Replay([.. records.Select((record, offset) => (record, (long)offset))], new MetadataProvenance(records.Count - 1, 1, 0));
        return controller;
    }

    private bool IsEmptied(int broker) => _state[broker] is Replica.Replaced or Replica.Wiped;

    private ReplicaState StateOf(int broker) =>
        new(DirectoryOf(broker), IsEmptied(broker) ? Ineligibility.Emptied : Ineligibility.None)
        {
            IsOriginal = _state[broker] != Replica.Replaced,
            WasEligible = _state[broker] is Replica.TailLost or Replica.Complete,
        };

    /// <summary>Runs one comparison on every broker, and returns whether a directory assignment has changed.</summary>
    private bool Compare(Dictionary<int, ReplicaState> states)
    {
        var ends = ElectionState
            .Brokers.Where(broker => _state.EndOf(broker) is not null)
            .ToDictionary(broker => broker, broker => _state.EndOf(broker)!.Value);
        var before = _partition;
        var views = ComparingBrokers
            .Select(broker => new OfflinePartition(new(Uuid.One, "t", 0), before, broker, ends, _state.MinIsr, states[broker]))
            .ToList();
        foreach (var view in views.TakeWhile(_ => !_partition.HasLeader))
        {
            if (view.IsBehind is not { } isBehind)
                continue;
            var endsWithholding = !isBehind && view.IsComplete && ends[view.MostComplete].Offset == 0;
            var state = states[view.LocalId] = view
                .Local.With(Ineligibility.Behind, isBehind)
                .With(Ineligibility.Emptied, view.Local.Has(Ineligibility.Emptied) && !endsWithholding);
            Assign(view.LocalId, state.Assignment(before.Directory(view.LocalId), isAssignedOnline: true));
        }
        if (_partition != before)
            return true;
        var cluster = _controller.Image.Cluster;
        foreach (var view in views.TakeWhile(_ => !_partition.HasLeader))
        {
            var isWaiting = _state.Trigger != Trigger.Waited && ElectionState.Brokers.Any(broker => LeaderNominator.IsAwaited(view, cluster, broker));
            if (view.Nominee is { } nominee && !isWaiting && LeaderNominator.IsElectable(cluster, before, nominee))
                Apply(Change() with { Election = Election.Online, Nominee = nominee });
        }
        return false;
    }

    private void Assign(int broker, Uuid directory)
    {
        if (directory == _partition.Directory(broker))
            return;
        var isr = directory == DirectoryId.Lost ? PartitionChangeBuilder.Without(_partition.Isr, broker) : _partition.Isr;
        Apply(
            Change() with
            {
                Directories = new Dictionary<int, Uuid> { [broker] = directory },
                Isr = isr,
            }
        );
    }

    private PartitionChangeBuilder Change() =>
        new(_controller, _partition, Uuid.One, 0, _controller.IsActive, _state.MinIsr)
        {
            Election = _state.Trigger == Trigger.AutomaticUnclean ? Election.Unclean : Election.Online,
        };

    private void Apply(PartitionChangeBuilder change)
    {
        if (change.Build() is { } record)
            _partition = _partition.Merge(record);
    }
}
