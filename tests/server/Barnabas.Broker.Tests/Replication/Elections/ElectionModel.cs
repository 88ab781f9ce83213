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
        Bootstrap = BootstrapMetadata.FromVersions(MetadataVersion.Default, new Dictionary<string, short>(), "a test"),
    };

    private readonly ElectionState _state;
    private readonly ControllerState _controller;
    private readonly Dictionary<int, LogReport> _reports = [];
    private PartitionRegistration _partition;
    private bool _awaitsReports;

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
        for (var round = 0; Compare(states, hasWaited: false); round++)
            Assert.True(round < MaxRounds, $"The directory assignments do not settle in {_state}");
        if (_state.Trigger == Trigger.Waited)
            Compare(states, hasWaited: true);
        if (_awaitsReports)
            Apply(Change() with { Election = Election.UncleanAfterWait });
        if (_state.Trigger == Trigger.RequestedUnclean)
            Apply(Change() with { Election = Election.RequestedUnclean });
        return _partition.Leader;
    }

    private static Uuid DirectoryOf(int broker) => new(9, broker);

    private static ControllerState ControllerOf(ElectionState state)
    {
        List<IMetadataRecord> records =
        [
            new FeatureLevelRecord { Name = MetadataVersion.FeatureName, FeatureLevel = MetadataVersion.Default.Level },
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
            Origin = _state[broker] switch
            {
                Replica.Replaced => LogOrigin.Replacement,
                Replica.Wiped => LogOrigin.Wiped,
                Replica.TailLost or Replica.Complete => LogOrigin.Eligible,
                _ => LogOrigin.Original,
            },
        };

    /// <summary>Runs one comparison on every broker, and returns whether the partition has changed and is still offline.</summary>
    private bool Compare(Dictionary<int, ReplicaState> states, bool hasWaited)
    {
        if (_partition.HasLeader)
            return false;
        var before = _partition;
        var views = ComparingBrokers.Select(broker => ViewOf(broker, states[broker], hasWaited)).ToList();
        foreach (var (report, facts) in views)
        {
            var broker = report.BrokerId;
            _reports[broker] = report;
            Apply(Change());
            if (facts.IsBehind(broker) is { } isBehind)
                states[broker] = states[broker].AfterComparison(isBehind, facts.AreAllLogsEmpty);
            Assign(broker, states[broker].Assignment(before.Directory(broker), isAssignedOnline: true));
        }
        return _partition != before && !_partition.HasLeader;
    }

    private (LogReport Report, OfflinePartition Facts) ViewOf(int broker, ReplicaState state, bool hasWaited)
    {
        var logs = ElectionState.Brokers.Where(id => _state.EndOf(id) is not null).Select(id => new ReportedLog(id, 0, _state.EndOf(id)!.Value));
        var report = new LogReport(broker, 0, ElectionState.LeaderEpoch, [.. logs]) { Origin = state.Origin, IsHealthy = state.IsHealthy };
        if (hasWaited && FactsOf(report).Nominee is not null)
            report = report with { HasWaited = true };
        return (report, FactsOf(report));
    }

    private OfflinePartition FactsOf(LogReport report) => OfflinePartition.Of(_partition, _state.MinIsr, _controller.Image.Cluster, [report]);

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
            Reports = [.. _reports.Values],
        };

    private void Apply(PartitionChangeBuilder change)
    {
        if (_partition.HasLeader)
            return;
        if (change.Build() is { } record)
            _partition = _partition.Merge(record);
        _awaitsReports |= change.AwaitsReports;
    }
}
