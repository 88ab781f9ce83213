using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Programs;

/// <summary>Admin client scenarios.</summary>
internal static class Administering
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static void Run(string bootstrap, Notebook notebook)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = bootstrap }).Build();
        var orders = new ConfigResource { Type = ResourceType.Topic, Name = "orders" };
        notebook.Note("create", () => admin
                .CreateTopicsAsync([
                    new TopicSpecification
                    {
                        Name = "orders",
                        NumPartitions = 2,
                        Configs = new Dictionary<string, string> { ["retention.ms"] = "3600000" },
                    },
                    new TopicSpecification { Name = "words" },
                ])
                .Wait());
        notebook.Note("create again", () =>
            admin.CreateTopicsAsync([new TopicSpecification { Name = "orders" }, new TopicSpecification { Name = "more" }]).Wait()
        );
        notebook.Note("more partitions", () => admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = "orders", IncreaseTo = 3 }]).Wait());
        notebook.Note("metadata", () =>
            admin.GetMetadata("orders", CallTimeout).Topics.Select(topic => $"{topic.Topic} {topic.Partitions.Count} {topic.Error.Code}")
        );
        notebook.Note("metadata of a missing topic", () =>
            admin.GetMetadata("missing", CallTimeout).Topics.Select(topic => $"{topic.Topic} {topic.Partitions.Count} {topic.Error.Code}")
        );
        notebook.Note("topics", () =>
            admin.GetMetadata(CallTimeout).Topics.Select(topic => topic.Topic).Where(topic => topic[0] != '_').Order(StringComparer.Ordinal)
        );
        notebook.Note("cluster", () =>
            admin.DescribeClusterAsync().Result is var cluster
                ? $"{cluster.Nodes.Count} {cluster.Controller.Id} {Notebook.Text(cluster.AuthorizedOperations)}"
                : ""
        );
        notebook.Note("topic", () =>
            admin
                .DescribeTopicsAsync(TopicCollection.OfTopicNames(["orders"]))
                .Result.TopicDescriptions.Select(topic =>
                    $"{topic.Name} {topic.IsInternal} {topic.Partitions.Count} {topic.Partitions[0].Leader.Id} {topic.Partitions[0].ISR.Count} "
                    + $"{Notebook.Text(topic.AuthorizedOperations)}"
                )
        );
        notebook.Note("configuration", () =>
            admin.DescribeConfigsAsync([orders]).Result[0].Entries["retention.ms"] is var entry ? $"{entry.Value} {entry.IsDefault} {entry.Source}" : ""
        );
        notebook.Note("change it", () => admin
                .IncrementalAlterConfigsAsync(
                    new Dictionary<ConfigResource, List<ConfigEntry>>
                    {
                        [orders] =
                        [
                            new ConfigEntry
                            {
                                Name = "cleanup.policy",
                                Value = "compact",
                                IncrementalOperation = AlterConfigOpType.Append,
                            },
                            new ConfigEntry { Name = "retention.ms", IncrementalOperation = AlterConfigOpType.Delete },
                        ],
                    }
                )
                .Result.Select(result => result.ConfigResource));
        notebook.Note("changed", () =>
            admin.DescribeConfigsAsync([orders]).Result[0].Entries is var entries
                ? $"{entries["cleanup.policy"].Value} {entries["retention.ms"].IsDefault}"
                : ""
        );
        notebook.Note("configuration of a missing topic", () =>
            admin.DescribeConfigsAsync([new ConfigResource { Type = ResourceType.Topic, Name = "missing" }]).Result
        );
        Scenarios.Fill(bootstrap, new TopicPartition("orders", 0), 5);
        notebook.Note("delete records", () =>
            admin.DeleteRecordsAsync([new TopicPartitionOffset("orders", 0, 2)]).Result.Select(result => $"{result.Topic} {result.Partition} {result.Offset}")
        );
        notebook.Note("offsets", () =>
            admin
                .ListOffsetsAsync([
                    new TopicPartitionOffsetSpec { TopicPartition = new TopicPartition("orders", 0), OffsetSpec = OffsetSpec.Earliest() },
                    new TopicPartitionOffsetSpec { TopicPartition = new TopicPartition("orders", 1), OffsetSpec = OffsetSpec.Latest() },
                ])
                .Result.ResultInfos.Select(info => info.TopicPartitionOffsetError)
                .OrderBy(offset => offset.Partition.Value)
        );
        Groups(admin, bootstrap, notebook);
        notebook.Note("set a password", () => admin
                .AlterUserScramCredentialsAsync([
                    new UserScramCredentialUpsertion
                    {
                        User = "alice",
                        Password = Encoding.UTF8.GetBytes("alice-secret"),
                        ScramCredentialInfo = new ScramCredentialInfo { Mechanism = ScramMechanism.ScramSha256, Iterations = 4096 },
                    },
                ])
                .Wait());
        notebook.Note("credentials", () => admin.DescribeUserScramCredentialsAsync(["alice"]).Result.UserScramCredentialsDescriptions);
        notebook.Note("delete", () => admin.DeleteTopicsAsync(["words", "more"]).Wait());
        notebook.Note("delete again", () => admin.DeleteTopicsAsync(["words"]).Wait());
        notebook.Note("access without an authorizer", () => admin
                .DescribeAclsAsync(
                    new AclBindingFilter
                    {
                        PatternFilter = new ResourcePatternFilter { Type = ResourceType.Any, ResourcePatternType = ResourcePatternType.Any },
                        EntryFilter = new AccessControlEntryFilter { Operation = AclOperation.Any, PermissionType = AclPermissionType.Any },
                    }
                )
                .Result.AclBindings);
    }

    private static void Groups(IAdminClient admin, string bootstrap, Notebook notebook)
    {
        using (
            var consumer = new ConsumerBuilder<Ignore, string>(
                new ConsumerConfig
                {
                    BootstrapServers = bootstrap,
                    GroupId = "readers",
                    ClientId = "one",
                    AutoOffsetReset = AutoOffsetReset.Earliest,
                }
            ).Build()
        )
        {
            consumer.Subscribe("orders");
            consumer.Consume(CallTimeout);
            notebook.Note("groups", () => admin.ListConsumerGroupsAsync().Result.Valid);
            notebook.Note("group", () =>
                admin
                    .DescribeConsumerGroupsAsync(["readers"])
                    .Result.ConsumerGroupDescriptions.Select(group =>
                        $"{group.GroupId} {group.State} {group.PartitionAssignor} {group.Coordinator.Id} {group.Members[0].ClientId} "
                        + $"{Notebook.Text(group.Members[0].Assignment.TopicPartitions)} {Notebook.Text(group.AuthorizedOperations)}"
                    )
            );
            notebook.Note("the old way", () =>
                admin.ListGroup("readers", CallTimeout) is var group
                    ? $"{group.Group} {group.State} {group.ProtocolType} {group.Protocol} {group.Members.Count}"
                    : ""
            );
            notebook.Note("delete one that is in use", () => admin.DeleteGroupsAsync(["readers"]).Wait());
            consumer.Close();
        }
        notebook.Note("committed", () =>
            admin.ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("readers", [new TopicPartition("orders", 0)])]).Result
        );
        notebook.Note("set", () =>
            admin.AlterConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitionOffsets("readers", [new TopicPartitionOffset("orders", 0, 4)])]).Result
        );
        notebook.Note("committed now", () =>
            admin.ListConsumerGroupOffsetsAsync([new ConsumerGroupTopicPartitions("readers", [new TopicPartition("orders", 0)])]).Result
        );
        notebook.Note("delete offsets", () =>
            admin.DeleteConsumerGroupOffsetsAsync("readers", [new TopicPartition("orders", 0)]).Result is var result
                ? $"{result.Group} {Notebook.Text(result.Partitions)}"
                : ""
        );
        notebook.Note("delete group", () => admin.DeleteGroupsAsync(["readers"]).Wait());
        notebook.Note("delete it again", () => admin.DeleteGroupsAsync(["readers"]).Wait());
        notebook.Note("a missing group", () => admin.ListGroup("readers", CallTimeout)?.State);
    }
}
