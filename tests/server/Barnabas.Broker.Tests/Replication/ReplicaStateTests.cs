using Barnabas.Broker.Replication;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Tests.Replication;

public sealed class ReplicaStateTests
{
    private static readonly Uuid s_directory = new(9, 1);
    private static readonly Uuid s_destination = new(9, 2);
    private static readonly Uuid s_missing = new(9, 3);

    [Fact]
    public void A_replica_with_any_reason_gets_no_online_directory_unless_it_moves_out_of_a_full_one()
    {
        var all = Enum.GetValues<Ineligibility>().Aggregate((one, other) => one | other);
        for (var reasons = (Ineligibility)1; reasons <= all; reasons++)
        {
            Assert.Equal(DirectoryId.Lost, new ReplicaState(s_directory, reasons).Assignment(s_directory, isAssignedOnline: true));
            Assert.Contains(new ReplicaState(s_directory, reasons).Assignment(s_missing, isAssignedOnline: false), (Uuid[])[DirectoryId.Lost, s_missing]);
            var moving = new ReplicaState(s_directory, reasons, s_destination).Assignment(s_directory, isAssignedOnline: true);
            Assert.Equal(reasons == Ineligibility.DiskFull ? s_destination : DirectoryId.Lost, moving);
        }
    }

    [Fact]
    public void An_eligible_replica_is_assigned_to_its_destination_or_else_to_its_directory()
    {
        Assert.Equal(s_directory, new ReplicaState(s_directory).Assignment(DirectoryId.Lost, isAssignedOnline: false));
        Assert.Equal(s_destination, new ReplicaState(s_directory, Destination: s_destination).Assignment(s_directory, isAssignedOnline: true));
        Assert.Equal(s_missing, new ReplicaState(null).Assignment(s_missing, isAssignedOnline: false));
    }

    [Fact]
    public void A_move_keeps_the_origin() =>
        Assert.Equal(
            LogOrigin.Eligible,
            new ReplicaState(s_directory) { Origin = LogOrigin.Eligible }
                .InDirectory(s_destination)
                .Origin
        );

    [Fact]
    public void The_end_of_one_reason_leaves_the_others_in_effect()
    {
        var state = new ReplicaState(s_directory, Ineligibility.DiskFull | Ineligibility.Emptied, s_destination);
        Assert.Equal(new ReplicaState(s_destination, Ineligibility.Emptied), state.InDirectory(s_destination));
        Assert.Equal(state with { Destination = null }, state.InDirectory(s_directory));
    }
}
