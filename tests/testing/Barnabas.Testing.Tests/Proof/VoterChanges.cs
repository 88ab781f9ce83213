using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>Removes voters from the metadata quorum and adds them back (KIP-853). At the end, every node is a voter.</summary>
internal sealed class VoterChanges(Trial trial, string name) : Actor(trial, name)
{
    private int _voters;

    public override string ToString() => $"{Name} ({_voters} voters)";

    internal override void Check(IReadOnlyList<Stored> stored) { }

    protected override async Task RunAsync(SimulatedProcess process, ClientEnvironment environment)
    {
        await using var admin = Trial.Admin(environment);
        while (!Trial.IsOver || _voters < Trial.Cluster.Nodes.Count)
        {
            await Task.Delay(TimeSpan.FromSeconds(3 * Trial.Random.NextDouble()), process.Time);
            try
            {
                await ChangeAsync(admin);
            }
            catch (KafkaException e)
            {
                Trial.World.LogEvent(Name, $"request failed: {e.Message}");
            }
        }
    }

    private async Task ChangeAsync(AdminClient admin)
    {
        var quorum = await admin.DescribeMetadataQuorumAsync();
        _voters = quorum.Voters.Count;
        if (_voters == Trial.Cluster.Nodes.Count)
        {
            if (Trial.IsOver)
                return;
            var leaving = quorum.Voters[Trial.Random.Next(_voters)];
            Trial.World.LogEvent(Name, $"removes voter {leaving.ReplicaId}");
            await admin.RemoveRaftVoterAsync(leaving.ReplicaId, leaving.DirectoryId);
        }
        else if (quorum.Observers.FirstOrDefault(observer => observer.DirectoryId != Uuid.Zero) is { } coming)
        {
            Trial.World.LogEvent(Name, $"adds voter {coming.ReplicaId}");
            await admin.AddRaftVoterAsync(
                coming.ReplicaId,
                coming.DirectoryId,
                [new QuorumEndpoint("CONTROLLER", SimulatedCluster.HostOf(coming.ReplicaId), SimulatedCluster.ControllerPort)]
            );
        }
    }
}
