namespace Barnabas.Client.Tests.Contracts;

/// <summary>The shared Apache Kafka node. Its tests are skipped if BARNABAS_PEERS is unset.</summary>
internal sealed class ApacheKafkaCluster(Producer.ApacheKafka kafka) : IClusterUnderTest
{
    public async Task<ClusterAddress> AddressAsync() => new(await kafka.StartAsync(TestContext.Current.CancellationToken), ClientEnvironment.ForProgram());
}
