using Barnabas.Broker.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Replication;

public sealed class CorruptReplicaTests
{
    private const string Segment = "00000000000000000000.log";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_recovers_a_corrupt_partition_and_a_corrupt_metadata_log_by_replication()
    {
        await using var cluster = await BrokerCluster.StartAsync();
        await using var admin = cluster.Admin();
        var partition = new TopicPartition("words", 0);
        await CreateWordsAsync(cluster, admin);
        await cluster.StopAsync(1);
        var disk = cluster.DiskOf(1);
        Corrupt(disk, $"/data/words-0/{Segment}", "value-0"u8);
        Corrupt(disk, $"/data/__cluster_metadata-0/{Segment}", "words"u8);

        await cluster.StartAsync(1);
        while (!cluster.LogOf(1, partition).SequenceEqual(cluster.LogOf(2, partition)))
            await Task.Delay(TimeSpan.FromMilliseconds(20), Token);
        Assert.All(["/data/words-0", "/data/__cluster_metadata-0"], directory =>
            Assert.Contains(disk.List(directory), file => file.Name.EndsWith(".damaged", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_sole_voter_fails_to_start_if_its_metadata_log_is_missing_but_partition_logs_exist()
    {
        await using var cluster = await BrokerCluster.StartAsync();
        await using (var admin = cluster.Admin())
            await CreateWordsAsync(cluster, admin);
        await cluster.StopAsync(1);
        cluster.DiskOf(1).DeleteDirectory("/data/__cluster_metadata-0");

        var alone = new Dictionary<string, string> { ["controller.quorum.voters"] = "1@localhost:9191" };
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => cluster.StartAsync(1, alone, NullLoggerFactory.Instance, Token));
        Assert.Contains("words-0", error.Message, StringComparison.Ordinal);
        Assert.True(cluster.DiskOf(1).DirectoryExists("/data/words-0"));
    }

    private static async Task CreateWordsAsync(BrokerCluster cluster, AdminClient admin)
    {
        Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "words", PartitionCount = 1 }], cancellationToken: Token))["words"].IsSuccess);
        await using var producer = cluster.Producer();
        for (var i = 0; i < 5; i++)
            await producer.ProduceAsync(new("words", null, $"value-{i}"), Token);
    }

    private static void Corrupt(IDisk disk, string path, ReadOnlySpan<byte> text)
    {
        var bytes = disk.ReadAllBytes(path);
        bytes[bytes.AsSpan().IndexOf(text)] ^= 1;
        disk.WriteAtomically(path, bytes);
    }
}
