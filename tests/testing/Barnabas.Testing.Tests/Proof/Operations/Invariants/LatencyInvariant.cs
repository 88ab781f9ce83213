using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>A healthy, idle cluster acknowledges acks=all writes in a few network round trips, regardless of its settings and its history.</summary>
internal static class LatencyInvariant
{
    private const string Topic = "probe";
    private const int Partitions = 2;
    private const int WritesPerPartition = 5;

    /// <summary>A round trip takes at most 2 ms. A write that waits for a follower's idle fetch to expire can take 500 ms.</summary>
    private static readonly TimeSpan MaxMedianLatency = TimeSpan.FromMilliseconds(50);

    internal static async Task CheckAsync(OperatorSession session)
    {
        foreach (var node in session.Cluster.AllNodes)
            node.Process.DiskStallRate = 0;
        // The partitions have the same leader, so they share its connections and can belong to different fetchers.
        IReadOnlyList<int> replicas = session.PickBrokers(3);
        var assignments = Enumerable.Range(0, Partitions).ToDictionary(index => index, _ => replicas);
        await session.CreateTopicAsync(new NewTopic { Name = Topic, Assignments = assignments });
        var options = new ProducerOptions { BootstrapServers = session.Cluster.BootstrapServers, Linger = TimeSpan.Zero };
        await using var producer = new Producer<string?, string?>(options, Serializers.Utf8, Serializers.Utf8, session.Environment);
        for (var index = 0; index < Partitions; index++)
        {
            List<TimeSpan> latencies = [];
            while (latencies.Count < WritesPerPartition)
            {
                var start = session.Environment.Time.GetTimestamp();
                await producer.ProduceAsync(new(Topic, "key", "value") { Partition = index });
                latencies.Add(session.Environment.Time.GetElapsedTime(start));
            }
            var median = latencies.Order().ElementAt(WritesPerPartition / 2);
            session.Trial.Hold(median <= MaxMedianLatency, $"The median acks=all latency of a healthy cluster is {median.TotalMilliseconds:0} ms");
        }
    }
}
