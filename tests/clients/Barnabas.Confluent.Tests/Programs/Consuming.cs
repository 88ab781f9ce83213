using Confluent.Kafka;

namespace Programs;

/// <summary>Consuming with subscriptions and manual assignment: positions, EOF, seeking and pausing.</summary>
internal static class Consuming
{
    public static void Run(string bootstrap, Notebook notebook)
    {
        Scenarios.Create(bootstrap, ("words", 1), ("numbers", 2));
        Scenarios.Fill(bootstrap, new TopicPartition("words", 0), 5);
        Scenarios.Fill(bootstrap, new TopicPartition("numbers", 1), 2);
        var config = new ConsumerConfig
        {
            BootstrapServers = bootstrap,
            GroupId = "readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            EnablePartitionEof = true,
        };
        var words = new TopicPartition("words", 0);
        using (
            var consumer = new ConsumerBuilder<string, string>(config)
                .SetPartitionsAssignedHandler(
                    (it, partitions) => notebook.Note("assigned", () => $"{Notebook.Text(partitions)} of {Notebook.Text(it.Assignment)}")
                )
                .SetPartitionsRevokedHandler(
                    (it, partitions) => notebook.Note("revoked", () => $"{Notebook.Text(partitions)} of {Notebook.Text(it.Assignment)}")
                )
                .Build()
        )
        {
            notebook.Note("before", () =>
                $"{Notebook.Text(consumer.Assignment)} {Notebook.Text(consumer.Subscription)} "
                + $"{consumer.Position(words)} {consumer.GetWatermarkOffsets(words)}"
            );
            notebook.Note("nothing to read", () => Notebook.Text(consumer.Consume(10)));
            consumer.Subscribe("words");
            notebook.Note("first", () => Notebook.Text(consumer.Consume(30_000)));
            notebook.Note("position", () => consumer.Position(words));
            notebook.Note("watermarks", () => consumer.GetWatermarkOffsets(words));
            for (var i = 0; i < 5; i++)
                notebook.Note("next", () => Notebook.Text(consumer.Consume(TimeSpan.FromSeconds(30))));
            notebook.Note("seek", () =>
            {
                consumer.Seek(new TopicPartitionOffset(words, 3));
                return Notebook.Text(consumer.Consume(30_000));
            });
            notebook.Note("seek to the end", () =>
            {
                consumer.Seek(new TopicPartitionOffset(words, Offset.End));
                return Notebook.Text(consumer.Consume(30_000));
            });
            notebook.Note("paused", () =>
            {
                consumer.Seek(new TopicPartitionOffset(words, Offset.Beginning));
                consumer.Pause([words]);
                return Notebook.Text(consumer.Consume(100));
            });
            notebook.Note("resumed", () =>
            {
                consumer.Resume([words]);
                return Notebook.Text(consumer.Consume(30_000));
            });
            notebook.Note("cancelled", () => consumer.Consume(new CancellationToken(true)));
            notebook.Note("close", consumer.Close);
            notebook.Note("after the end", () => consumer.Consume(10));
        }
        using (var consumer = new ConsumerBuilder<Ignore, string>(config).Build())
        {
            consumer.Assign(new TopicPartitionOffset("numbers", 1, 1));
            notebook.Note("assigned by hand", () => $"{Notebook.Text(consumer.Assignment)} {Notebook.Text(consumer.Subscription)}");
            notebook.Note("from there", () => Notebook.Text(consumer.Consume(30_000)));
            notebook.Note("its end", () => Notebook.Text(consumer.Consume(30_000)));
            notebook.Note("more", () =>
            {
                consumer.IncrementalAssign([new TopicPartitionOffset(words, 4)]);
                return Notebook.Text(consumer.Consume(30_000));
            });
            notebook.Note("twice", () => consumer.IncrementalAssign([words]));
            notebook.Note("less", () =>
            {
                consumer.IncrementalUnassign([words]);
                return consumer.Assignment;
            });
            notebook.Note("asked for", () => consumer.QueryWatermarkOffsets(words, TimeSpan.FromSeconds(30)));
            notebook.Note("by time", () =>
                consumer.OffsetsForTimes(
                    [
                        new TopicPartitionTimestamp(words, new Timestamp(1, TimestampType.CreateTime)),
                        new TopicPartitionTimestamp("numbers", 1, new Timestamp(DateTime.UtcNow.AddDays(1))),
                    ],
                    TimeSpan.FromSeconds(30)
                )
            );
            notebook.Note("none", () =>
            {
                consumer.Unassign();
                return consumer.Assignment;
            });
        }
        using (var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig(config) { GroupId = "matching" }).Build())
        {
            consumer.Subscribe("^wor.*");
            notebook.Note("by pattern", () =>
                $"{Notebook.Text(consumer.Consume(30_000))} {Notebook.Text(consumer.Assignment)} {Notebook.Text(consumer.Subscription)}"
            );
            consumer.Close();
        }
    }
}
