using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>All rows, in table order. Register new rows here.</summary>
internal static class RowCatalog
{
    private static readonly int[] Sizes = [100, 1024, 10240];
    private static readonly int[] Partitions = [1, 6];
    private static readonly string[] Acks = ["1", "all"];
    private static readonly string[] Codecs = ["none", "lz4", "zstd", "gzip", "snappy"];

    public static IReadOnlyList<IRow> Select(BenchOptions options)
    {
        var selected = WithoutFlushes(options).Concat(Durable()).Where(row => options.Rows.IsMatch(row.Name)).ToList();
        return selected.Count > 0 ? selected : throw new BenchException($"no row matches {options.Rows}");
    }

    private static IEnumerable<IRow> WithoutFlushes(BenchOptions options)
    {
        foreach (var load in Produces(options.Full))
            yield return new KbenchProduceRow(load);
        foreach (var size in Sizes)
            yield return new JavaProduceRow(size);
        yield return new KcatRow();
        foreach (var size in Sizes)
        {
            foreach (var from in Enum.GetValues<ConsumeFrom>())
                yield return new KbenchConsumeRow(size, from);
        }
        foreach (var size in Sizes)
            yield return new JavaConsumeRow(size);
        foreach (var rate in (int[])[1_000, 10_000])
            yield return new LatencyRow(rate);
        yield return new JavaLatencyRow();
        yield return new SustainedLatencyRow();
        yield return new IsolationRow("recompression", ("compression.type", "gzip"));
        yield return new IsolationRow("fsync", ("flush.messages", "1"));
        foreach (var workload in (string[])["lz4", "gzip", "zstd", "snappy", "unbatched"])
            yield return new WorkloadRow(workload, "record");
        yield return new WorkloadRow("transactions", "transaction");
        yield return new WorkloadRow("offset-commits", "commit");
        yield return new WorkloadRow("fan-out", "poll");
        yield return new WorkloadRow("share-group", "record");
        yield return new WorkloadRow("metadata-changes", "change");
        yield return new CompactionRow();
        yield return new TieredProduceRow();
        yield return new TieredDirectoryReadRow();
        yield return new TieredS3ReadRow();
        yield return new TieredStartupRow();
        yield return new TlsRow();
        yield return new GroupRow(50);
        foreach (var size in Sizes)
        {
            yield return new ClientProduceRow(size);
            yield return new ClientConsumeRow(size);
        }
        foreach (var isConfluent in (bool[])[false, true])
        {
            foreach (var size in (int[])[100, 1024])
            {
                yield return new DotNetClientRow(isConfluent, produces: true, size);
                yield return new DotNetClientRow(isConfluent, produces: false, size);
            }
        }
        foreach (var row in SerializerRow.All)
            yield return row;
        yield return new HandlerRow();
        yield return new HandlerMemoryRow();
        foreach (var isExactlyOnce in (bool[])[false, true])
        {
            foreach (var kind in (string[])["map", "count", "window", "join"])
                yield return new StreamsRow(kind, isExactlyOnce);
        }
        foreach (var (kind, manyKeys) in ((string, int)[])[("stream-join", 600_000), ("suppress", 100_000), ("foreign-key-join", 100_000)])
        {
            yield return new StreamsOperatorRow(kind, 1_000);
            yield return new StreamsOperatorRow(kind, manyKeys);
        }
        yield return new StreamsRestoreRow();
        yield return new StreamsLargeStateRow();
        yield return new OutboxRow();
        yield return new JdbcSinkRow();
        yield return new JdbcSourceRow();
        yield return new CdcRow();
        yield return new ParquetRow();
        yield return new ParquetBackfillRow();
        yield return new S3CommitRow();
        yield return new WideRecordsRow();
        yield return new OptionalFieldsRow();
        yield return new DeadLetterRow();
        yield return new MixedChangesRow("connect/jdbc-two-schemas", hasDeletes: false, isMySql: false, 200_000);
        yield return new MixedChangesRow("connect/jdbc-deletes", hasDeletes: true, isMySql: false, 200_000);
        yield return new MixedChangesRow("connect/mysql-deletes", hasDeletes: true, isMySql: true, 20_000, 200_000);
        yield return new DatabaseSinkRow("connect/mongodb-sink", scratch => new MongoSinkDatabase(scratch));
        yield return new DatabaseSinkRow("connect/mysql-sink", scratch => new MySqlSinkDatabase(scratch));
        yield return new DatabaseSinkRow("connect/opensearch-sink", scratch => new OpenSearchSinkDatabase(scratch));
        yield return new IdleConnectorsRow();
        yield return new SinkBacklogRow("zstd", recordsPerBatch: 1, comparesWithKafka: true);
        foreach (var (codec, recordsPerBatch) in ((string, int)[])[("gzip", 1), ("lz4", 1), ("zstd", 200), ("gzip", 200), ("lz4", 200)])
            yield return new SinkBacklogRow(codec, recordsPerBatch, comparesWithKafka: false);
        yield return new ConsoleSearchRow();
        yield return new SqlWindowRow();
        yield return new SqlQueryRow();
        foreach (var row in SqlShapeRow.All)
            yield return row;
        yield return new ApplyRow();
        foreach (var codec in (string[])["none", "lz4"])
            yield return new MirrorRow(codec);
        yield return new SchemaRegistryRow();
        yield return new RestProxyRow();
        yield return new StartRow();
        yield return new ManyPartitionsRow();
        yield return new ManyTopicsRow();
        yield return new FullLoadRow();
        yield return new ManyConnectionsRow();
        yield return new PartitionGrowthRow();
        yield return new LogGrowthRow(options.Full);
        yield return new ScaleRow();
        yield return new KbenchProduceRow(new ProduceLoad(1024, 6, "all", "none"), cluster: true);
        foreach (var rate in (int[])[1_000, 10_000])
            yield return new LatencyRow(rate, cluster: true);
        yield return new WorkloadRow("gzip", "record", cluster: true);
        yield return new FailoverRow();
        yield return new RollingRestartRow();
        yield return new ClusterPartitionsRow();
        yield return new CatchUpRow();
        yield return new NewReplicaRow();
    }

    private static IEnumerable<IRow> Durable()
    {
        var bulk = new ProduceLoad(1024, 6, "all", "none");
        yield return new DurableRow("bulk", new KbenchProduceRow(bulk with { RecordCount = 1_500_000 }), Goal.Min(1.3), Goal.Min(1.5));
        yield return new DurableRow("50-clients/6p", SmallWritesRow.OneInFlight(50, partitions: 6, records: 100_000), Goal.Min(1.2), Goal.Min(4));
        yield return new DurableRow("50-clients/300p", SmallWritesRow.OneInFlight(50, partitions: 300, records: 50_000), Goal.Min(1), Goal.Min(3.5));
        foreach (var partitions in (int[])[6, 300])
            yield return new DurableRow($"latency/{partitions}p", SmallWritesRow.Paced(10_000, partitions), Goal.Max(0.5), Goal.Max(0.25));
        yield return new DurableRow("1-client", SmallWritesRow.OneInFlight(1, partitions: 1, records: 10_000), goalWithFsync: Goal.Min(3));
        yield return new SlowDiskRow();
        yield return new DurableRow("transactions", new WorkloadRow("transactions", "transaction"));
        yield return new DurableRow("cluster/bulk", new KbenchProduceRow(bulk, cluster: true));
        yield return new DurableRow("cluster/50-clients", SmallWritesRow.OneInFlight(50, partitions: 6, records: 30_000, cluster: true));
    }

    private static IEnumerable<ProduceLoad> Produces(bool full)
    {
        foreach (var size in Sizes)
        {
            foreach (var partitions in Partitions)
            {
                foreach (var acks in Acks)
                {
                    foreach (var codec in Codecs)
                    {
                        // Codec cost does not depend on the partition count, so by default codecs run with only one workload.
                        if (full || codec == "none" || (size == 1024 && partitions == 6 && acks == "all"))
                            yield return new ProduceLoad(size, partitions, acks, codec);
                    }
                }
            }
        }
    }
}
