using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using static Barnabas.Protocol.Messages.MetadataResponse;

namespace Barnabas.Broker.Tests.Requests;

public sealed class TopicDescriberTests
{
    private const int Online = 1;
    private const int Fenced = 2;
    private const int WithoutListener = 3;
    private const int AlsoOnline = 4;
    private const int Unregistered = 5;
    private static readonly Uuid TopicId = new(7, 7);

    [Fact]
    public void Describe_writes_the_bytes_of_the_equivalent_lists_at_every_version()
    {
        var image = ImageWith([
            new()
            {
                Leader = Online,
                Replicas = [Online, Fenced, Unregistered],
                Isr = [Online, Fenced],
                LeaderEpoch = 3,
            },
            new()
            {
                Leader = AlsoOnline,
                Replicas = [AlsoOnline],
                Isr = [AlsoOnline],
            },
            new()
            {
                Leader = WithoutListener,
                Replicas = [WithoutListener, Online],
                Isr = [WithoutListener, Online],
            },
            new()
            {
                Leader = -1,
                Replicas = [Online, AlsoOnline],
                Directories = [DirectoryId.Lost, new(9, 9)],
            },
            new()
            {
                Leader = Online,
                Replicas = [Online, AlsoOnline],
                Isr = [AlsoOnline, Online],
                Directories = [new(8, Online), new(8, AlsoOnline)],
            },
        ]);
        for (short version = 0; version <= new MetadataResponse().HighestVersion; version++)
        {
            List<MetadataResponsePartition> expected =
            [
                Partition(
                    0,
                    version == 0 ? ErrorCode.ReplicaNotAvailable : ErrorCode.None,
                    Online,
                    [Online, Fenced, Unregistered],
                    [Online, Fenced],
                    [Fenced, Unregistered]
                ),
                Partition(1, ErrorCode.None, AlsoOnline, [AlsoOnline], [AlsoOnline], []),
                Partition(2, ErrorCode.ListenerNotFound, -1, [WithoutListener, Online], [WithoutListener, Online], [WithoutListener]),
                Partition(3, ErrorCode.LeaderNotAvailable, -1, [Online, AlsoOnline], [], [Online, AlsoOnline]),
                Partition(4, ErrorCode.None, Online, [Online, AlsoOnline], [AlsoOnline, Online], []),
            ];
            using MessageWriter listed = new(),
                streamed = new();

            new MetadataResponse
            {
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        TopicId = TopicId,
                        Partitions = expected,
                    },
                ],
            }.Write(listed, version);
            Write(image, streamed, version);

            Assert.Equal(listed.ToArray(), streamed.ToArray());

            MetadataResponsePartition Partition(int index, ErrorCode error, int leader, int[] replicas, int[] isr, int[] offline) =>
                new()
                {
                    PartitionIndex = index,
                    ErrorCode = error,
                    LeaderId = leader,
                    LeaderEpoch = index == 0 ? 3 : -1,
                    ReplicaNodes = [.. replicas.Except(version == 0 ? offline : [])],
                    IsrNodes = [.. isr.Except(version == 0 ? offline : [])],
                    OfflineReplicas = [.. offline],
                };
        }
    }

    [Fact]
    public void Describe_allocates_nothing_per_partition()
    {
        const int Partitions = 10_000;
        var image = ImageWith([
            .. Enumerable
                .Range(0, Partitions)
                .Select(_ => new PartitionRecord
                {
                    Leader = Online,
                    Replicas = [Online, Fenced],
                    Isr = [Online],
                }),
        ]);
        using var writer = new MessageWriter(1 << 20);
        Write(image, writer, 12);
        writer.Reset();

        var before = GC.GetAllocatedBytesForCurrentThread();
        Write(image, writer, 12);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Partitions);
        Assert.InRange(writer.WrittenLength, 30 * Partitions, 40 * Partitions);
    }

    private static void Write(MetadataImage image, MessageWriter writer, short version) =>
        new MetadataResponse { Topics = [new TopicDescriber(image, "PLAINTEXT", version).Describe(image.Topics.Find(TopicId)!)] }.Write(writer, version);

    private static MetadataImage ImageWith(PartitionRecord[] partitions)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (var id in (int[])[Online, Fenced, WithoutListener, AlsoOnline])
            delta.Replay(
                new RegisterBrokerRecord
                {
                    BrokerId = id,
                    Fenced = id == Fenced,
                    EndPoints = [new() { Name = id == WithoutListener ? "OTHER" : "PLAINTEXT" }],
                    LogDirs = [new(8, id)],
                },
                0
            );
        delta.Replay(new TopicRecord { Name = "t", TopicId = TopicId }, 0);
        foreach (var (index, partition) in partitions.Index())
        {
            (partition.TopicId, partition.PartitionId) = (TopicId, index);
            delta.Replay(partition, 0);
        }
        return delta.Apply(new MetadataProvenance(0, 0, 0));
    }
}
