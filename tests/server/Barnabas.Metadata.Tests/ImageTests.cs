using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests;

public sealed class ImageTests
{
    [Fact]
    public void A_random_image_round_trips_through_its_records()
    {
        for (var seed = 1; seed <= 200; seed++)
        {
            var image = RandomImage(new Random(seed));
            var delta = new MetadataDelta(MetadataImage.Empty);
            foreach (var record in image.ToRecords())
                delta.Replay(MetadataRecordSerde.Deserialize(MetadataRecordSerde.Serialize(record)).Record, 0);
            var rebuilt = delta.Apply(image.Provenance);
            Assert.True(Dump(image) == Dump(rebuilt), $"seed {seed}: the snapshot lost something:\n{Dump(image)}\n{Dump(rebuilt)}");
        }
    }

    [Fact]
    public void The_first_delta_of_a_publisher_lists_the_whole_image_without_copying_partitions()
    {
        foreach (var seed in TestSeeds.Range(50))
        {
            var image = RandomImage(new Random(seed));
            var delta = MetadataDelta.Creating(image);

            Assert.True(delta.Image.IsEmpty && Dump(image) == Dump(delta.Apply(image.Provenance)), $"seed {seed}");
            Assert.Equal(image.Topics.ByName.Keys.Order(StringComparer.Ordinal), delta.Topics?.CreatedTopics.Keys ?? []);
            Assert.All(image.Topics.ById.Values, topic => Assert.Equal(topic.Partitions, delta.Topics!.ChangedTopics[topic.Id].PartitionChanges.ToList()));
        }
    }

    [Fact]
    public void Partitions_with_equal_broker_lists_keep_their_own_values_after_a_change()
    {
        var record = new PartitionRecord { Replicas = [1, 2, 3], Isr = [1, 2, 3] };
        var (first, second) = (PartitionRegistration.From(record), PartitionRegistration.From(record));

        var changed = first.Merge(
            new PartitionChangeRecord
            {
                Isr = [1],
                EligibleLeaderReplicas = [2],
                AddingReplicas = [3],
            }
        );
        var restored = changed.Merge(new PartitionChangeRecord { EligibleLeaderReplicas = [] });

        Assert.Equal(
            [
                [1],
                [2],
                [3],
                [],
            ],
            (int[][])[changed.Isr, changed.Elr, changed.AddingReplicas, changed.RemovingReplicas]
        );
        Assert.Equal(
            [
                [1],
                [],
                [3],
            ],
            (int[][])[restored.Isr, restored.Elr, restored.AddingReplicas]
        );
        Assert.Equal(
            [
                [1, 2, 3],
                [],
                [],
            ],
            (int[][])[second.Isr, second.Elr, second.AddingReplicas]
        );
    }

    [Fact]
    public void Loading_a_snapshot_completely_replaces_the_previous_image()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var old = RandomImage(new Random(seed));
            var wanted = RandomImage(new Random(seed + 10_000));
            var delta = new MetadataDelta(old, fromSnapshot: true);
            foreach (var record in wanted.ToRecords())
                delta.Replay(record.Record, 0);
            delta.FinishSnapshot();
            Assert.True(Dump(wanted) == Dump(delta.Apply(wanted.Provenance)), $"seed {seed}: something of the older image is left");
        }
    }

    [Fact]
    public void Transaction_records_become_visible_on_commit_and_are_discarded_on_abort()
    {
        var filter = new TransactionFilter();
        List<(IMetadataRecord Record, long Offset)> visible = [];
        Add(0, new BeginTransactionRecord());
        Add(1, new NoOpRecord());
        Assert.Empty(visible);
        Assert.Equal(0, filter.OpenOffset);
        Add(2, new EndTransactionRecord());
        Assert.Equal([1L], visible.Select(v => v.Offset));
        Add(3, new BeginTransactionRecord());
        Add(4, new NoOpRecord());
        Add(5, new AbortTransactionRecord());
        Add(6, new NoOpRecord());
        Assert.Equal([1L, 6L], visible.Select(v => v.Offset));
        Assert.Throws<InvalidDataException>(() => Add(7, new EndTransactionRecord()));

        void Add(long offset, IMetadataRecord record) => filter.Add(new VersionedRecord(record, 0), offset, visible);
    }

    [Fact]
    public void ClearElrRecord_bumps_the_epoch_of_each_partition_that_it_changes()
    {
        var (delta, id) = (new MetadataDelta(MetadataImage.Empty), new Uuid(1, 1));
        delta.Replay(new TopicRecord { Name = "t", TopicId = id }, 0);
        for (var index = 0; index < 2; index++)
            delta.Replay(
                new PartitionRecord
                {
                    TopicId = id,
                    PartitionId = index,
                    Replicas = [1, 2],
                    Isr = [1],
                    PartitionEpoch = 5,
                    EligibleLeaderReplicas = index == 0 ? [2] : [],
                },
                0
            );
        delta.Replay(new ClearElrRecord { TopicName = "t" }, 0);
        var topic = delta.Apply(MetadataImage.Empty.Provenance).Topics.Find("t")!;
        Assert.Equal((0, 6, 5), (topic.Partition(0)!.Elr.Length, topic.Partition(0)!.PartitionEpoch, topic.Partition(1)!.PartitionEpoch));
    }

    [Fact]
    public void A_feature_record_for_kraft_version_is_ignored()
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        delta.Replay(new FeatureLevelRecord { Name = "kraft.version", FeatureLevel = 1 }, 0);
        Assert.Equal(0, delta.Apply(MetadataImage.Empty.Provenance).Features.Level("kraft.version"));
    }

    [Fact]
    public void Replay_rejects_inconsistent_and_unknown_records()
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        Assert.Throws<InvalidDataException>(() => delta.Replay(new PartitionRecord { PartitionId = 0, TopicId = new Uuid(1, 1) }, 0));
        Assert.Throws<InvalidDataException>(() => delta.Replay(new FenceBrokerRecord { Id = 3 }, 0));
        Assert.Throws<InvalidDataException>(() => MetadataRecordSerde.Deserialize(new byte[] { 1, 99, 0 }));
        Assert.Throws<InvalidDataException>(() => MetadataRecordSerde.Deserialize(new byte[] { 2, 20, 0, 0 }));
        Assert.Throws<InvalidDataException>(() => MetadataRecordSerde.Deserialize(Array.Empty<byte>()));
    }

    private static MetadataImage RandomImage(Random random)
    {
        var image = MetadataImage.Empty;
        for (var round = 0; round < 3; round++)
        {
            var delta = new MetadataDelta(image);
            foreach (var record in RandomRecords(random, image, round))
                delta.Replay(record, round);
            image = delta.Apply(new MetadataProvenance(round, 1, 1));
        }
        return image;
    }

    private static IEnumerable<IMetadataRecord> RandomRecords(Random random, MetadataImage image, int round)
    {
        if (round == 0)
            yield return new FeatureLevelRecord { Name = "metadata.version", FeatureLevel = 30 };
        yield return new FeatureLevelRecord { Name = "group.version", FeatureLevel = (short)random.Next(2) };
        foreach (var topic in image.Topics.ById.Values)
        {
            if (random.Next(3) == 0)
                yield return new RemoveTopicRecord { TopicId = topic.Id };
            else if (random.Next(2) == 0)
                yield return new PartitionChangeRecord
                {
                    TopicId = topic.Id,
                    PartitionId = 0,
                    Isr = [],
                    Leader = -1,
                    EligibleLeaderReplicas = [1],
                    LastKnownElr = [1],
                };
        }
        for (var i = random.Next(5); i > 0; i--)
        {
            var id = Uuid.Random(random);
            var name = $"t{round}-{i}";
            yield return new TopicRecord { Name = name, TopicId = id };
            yield return new ConfigRecord
            {
                ResourceType = 2,
                ResourceName = name,
                Name = "retention.ms",
                Value = $"{random.Next(9)}",
            };
            for (var p = 0; p <= random.Next(4); p++)
            {
                yield return new PartitionRecord
                {
                    TopicId = id,
                    PartitionId = p,
                    Replicas = [1, 2],
                    Isr = [1],
                    Leader = 1,
                    LeaderEpoch = random.Next(5),
                    PartitionEpoch = random.Next(5),
                    Directories = [Uuid.Random(random), Uuid.Random(random)],
                    LeaderRecoveryState = (sbyte)random.Next(2),
                };
            }
        }
        yield return new ConfigRecord
        {
            ResourceType = 4,
            ResourceName = "",
            Name = "log.retention.ms",
            Value = random.Next(2) == 0 ? null : "5",
        };
        var broker = random.Next(3);
        yield return new RegisterBrokerRecord
        {
            BrokerId = broker,
            BrokerEpoch = round,
            IncarnationId = Uuid.Random(random),
            LogDirs = [Uuid.Random(random)],
            CordonedLogDirs = random.Next(2) == 0 ? null : [],
        };
        if (random.Next(2) == 0)
            yield return new BrokerRegistrationChangeRecord
            {
                BrokerId = broker,
                BrokerEpoch = round,
                Fenced = -1,
            };
        yield return new ProducerIdsRecord
        {
            BrokerId = 1,
            BrokerEpoch = 2,
            NextProducerId = random.Next(5) * 1000,
        };
        yield return new ClientQuotaRecord
        {
            Entity = [new() { EntityType = "user", EntityName = random.Next(2) == 0 ? null : "alice" }],
            Key = "producer_byte_rate",
            Value = random.Next(9),
            Remove = random.Next(3) == 0,
        };
        yield return new AccessControlEntryRecord
        {
            Id = new Uuid(1, random.Next(4)),
            ResourceType = 2,
            ResourceName = "t",
            PatternType = 3,
            Principal = "User:a",
            Host = "*",
            Operation = 3,
            PermissionType = 3,
        };
        yield return new UserScramCredentialRecord
        {
            Name = $"u{random.Next(3)}",
            Mechanism = 1,
            Salt = new byte[] { 1 },
            StoredKey = new byte[] { 2 },
            ServerKey = new byte[] { 3 },
            Iterations = 4096,
        };
        yield return new DelegationTokenRecord
        {
            TokenId = $"{random.Next(3)}",
            Owner = "User:o",
            Requester = "User:r",
        };
        yield return new RegisterControllerRecord { ControllerId = random.Next(2), IncarnationId = Uuid.Random(random) };
    }

    /// <summary>Dumps an image's records in a canonical order.</summary>
    private static string Dump(MetadataImage image) =>
        string.Join(
            '\n',
            image
                .ToRecords()
                .Select(r => $"{r.Record.RecordType} {r.Version} {Convert.ToHexString(MetadataRecordSerde.Serialize(r))}")
                .Order(StringComparer.Ordinal)
        );
}
