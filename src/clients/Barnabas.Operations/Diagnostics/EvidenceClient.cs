using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Diagnostics;

/// <summary>Reads the <see cref="BrokerEvidence"/> of brokers, with one request each. Thread-safe.</summary>
internal sealed class EvidenceClient(AdminClient admin, TimeSpan timeout, Action<ReadFailure> onFailure)
{
    // The offsets and the brokers' rates are measured over different times.
    private const double Tolerance = 0.05;

    /// <summary>Returns the evidence of each broker, or null for one that reports none or cannot be read.</summary>
    /// <param name="brokers">The brokers.</param>
    /// <param name="topics">The topics whose traffic is read.</param>
    /// <param name="stop">Cancels the reading.</param>
    public Task<BrokerEvidence?[]> ReadAsync(IEnumerable<Node> brokers, IReadOnlyList<string> topics, CancellationToken stop) =>
        Task.WhenAll(brokers.Select(node => ReadAsync(node, topics, stop)));

    /// <summary>Returns the busiest clients of some topics. What the brokers do not attribute is unidentified.</summary>
    /// <param name="evidence">The evidence of all brokers.</param>
    /// <param name="written">The growth of each topic's end offsets per second, which measures the traffic that the brokers have not counted.</param>
    public static List<ClientTraffic> TrafficOf(IReadOnlyList<BrokerEvidence?> evidence, IEnumerable<(string Topic, double PerSecond)> written)
    {
        var rates = evidence.SelectMany(one => one?.Traffic ?? []).ToList();
        var uncounted =
            from topic in IsTrafficComplete(evidence) ? [] : written
            let rest = topic.PerSecond - rates.Where(rate => rate.Topic == topic.Topic).Sum(rate => rate.RecordsPerSecond)
            where rest > topic.PerSecond * Tolerance
            select new ClientTraffic(topic.Topic, IsProducer: true, Client: null, rest, BytesPerSecond: 0);
        return ClientTraffic.Summarize(rates.Concat(uncounted));
    }

    public static bool IsTrafficComplete(IReadOnlyList<BrokerEvidence?> evidence) => evidence.All(one => one is { IsTrafficComplete: true });

    private async Task<BrokerEvidence?> ReadAsync(Node node, IReadOnlyList<string> topics, CancellationToken stop)
    {
        try
        {
            return await new Retrier(admin.Cluster).RunAsync(
                "describeCluster",
                timeout,
                async token =>
                {
                    var connection = await admin.Cluster.ConnectAsync(node, ConnectionRole.Regular, token);
                    var response = await connection.SendAsync(new DescribeClusterRequest { UnknownTaggedFields = BrokerEvidence.Request(topics) }, token);
                    return response.ErrorCode == ErrorCode.None
                        ? BrokerEvidence.FromTags(response.UnknownTaggedFields)
                        : throw response.ErrorCode.ToException(response.ErrorMessage);
                },
                stop
            );
        }
        catch (KafkaException error)
        {
            onFailure(new($"the rejected requests of broker {node.Id}", error.ErrorCode, error.Message) { Broker = node.Id });
            return null;
        }
    }
}
