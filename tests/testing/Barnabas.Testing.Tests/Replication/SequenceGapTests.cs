using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Testing.Tests.Replication;

public sealed class SequenceGapTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_leader_reports_a_sequence_gap_as_retriable_for_a_few_seconds(bool hadNoLeader)
    {
        var scenario = new ReplicationScenario(5, "min.insync.replicas=1");
        int[] replicas = [.. Enumerable.Range(1, 5).Where(id => id != scenario.Cluster.Controller).Take(2)];
        var (first, second) = (scenario.Cluster.Nodes[replicas[0] - 1], scenario.Cluster.Nodes[replicas[1] - 1]);
        scenario.Create("words", replicas);
        Assert.Equal(ErrorCode.None, Append(scenario, replicas[0], sequence: 0));
        scenario.Advance(1);

        scenario.Stop(first);
        if (hadNoLeader)
        {
            scenario.Stop(second);
            scenario.Await(() => !scenario.Registration("words").HasLeader);
            second.Start();
            scenario.Await(second.Started);
        }
        scenario.Await(() => scenario.Replica(replicas[1], "words")!.IsLeader);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, Append(scenario, replicas[1], sequence: 2));
        scenario.Advance(6);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(scenario, replicas[1], sequence: 2));
    }

    private static ErrorCode Append(ReplicationScenario scenario, int broker, int sequence)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(scenario.Cluster.Nodes[broker - 1].Process.Time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[1]);
        builder.SetProducerState(7, 0, sequence, isTransactional: false);
        var batch = builder.Build().ToArray();
        return scenario.Await(
            scenario
                .Cluster.Nodes[broker - 1]
                .Process.RunAsync(() =>
                {
                    try
                    {
                        scenario.Replica(broker, "words")!.Append(batch, -1, AppendOrigin.Client, 1);
                        return Task.FromResult(ErrorCode.None);
                    }
                    catch (KafkaException e)
                    {
                        return Task.FromResult(e.ErrorCode);
                    }
                })
        );
    }
}
