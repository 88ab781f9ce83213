namespace Barnabas.Tiering.Restore;

/// <summary>
/// Copies the committed records of a stored topic to the offsets 0, 1, 2, ... of a new one. The new topic is the only record of progress: a run compares all
/// of its records with the source before it appends the rest, so it resumes an interrupted run and rejects a topic that has other records.
/// </summary>
internal sealed class TopicRestore(RestoreSource source, IRestoreTarget target, TargetSettings settings)
{
    private const int MaxConcurrentPartitions = 4;

    private volatile CommittedReader[] _readers = [];

    /// <summary>The reader of each partition of the new topic, with its counts.</summary>
    public IReadOnlyList<CommittedReader> Partitions => _readers;

    /// <summary>The number of records that an earlier run had written.</summary>
    public long ExistingRecords { get; private set; }

    /// <summary>Whether the topic did not exist before this run.</summary>
    public bool IsNewTopic { get; private set; }

    /// <param name="plans">The plans of the stored partitions.</param>
    /// <param name="isDryRun">Whether to read and check everything, but change nothing.</param>
    /// <param name="cancellation">Interrupts the restore.</param>
    /// <exception cref="RestoreException">The source is damaged, or the target is unsuitable.</exception>
    /// <exception cref="IOException">The store failed.</exception>
    public async Task RunAsync(IReadOnlyList<PartitionPlan> plans, bool isDryRun, CancellationToken cancellation)
    {
        if (plans.All(static plan => plan.Ranges.Count == 0))
            throw new RestoreException($"The store has no complete segment of topic {source.Topic.Name} to restore.");
        var existing = await target.DescribeAsync(cancellation);
        var count = settings.ChoosePartitionCount(source.Topic.Partitions[^1], existing);
        IsNewTopic = existing is null;
        if (IsNewTopic)
            await target.CreateAsync(count, settings.ReplicationFactor, settings.FinalConfigs, validateOnly: true, cancellation);
        foreach (var plan in plans)
            await source.VerifyAsync(plan, cancellation);
        var byNumber = plans.ToDictionary(static plan => plan.Partition.Partition);
        _readers = [.. Enumerable.Range(0, count).Select(i => source.Open(byNumber.GetValueOrDefault(i) ?? new(source.Topic.PartitionOf(i), [], false, [])))];

        if (existing is not null)
        {
            var hasMore = await Concurrently.MapAsync(
                _readers,
                MaxConcurrentPartitions,
                (reader, token) => CompareAsync(reader, existing, token),
                cancellation
            );
            settings.Check(existing, hasRecordsToWrite: hasMore.Contains(true));
            ExistingRecords = _readers.Sum(static reader => reader.Records);
        }
        else if (!isDryRun)
        {
            await target.CreateAsync(count, settings.ReplicationFactor, settings.InitialConfigs, validateOnly: false, cancellation);
        }

        await Concurrently.MapAsync(_readers, MaxConcurrentPartitions, CopyAsync, cancellation);
        if (!isDryRun && (existing is null || TargetSettings.HasTemporaryConfigs(existing)))
            await target.AlterAsync(settings.FinalChanges, cancellation);

        async Task<long> CopyAsync(CommittedReader reader, CancellationToken token)
        {
            if (isDryRun)
                return await reader.ReadAsync(token).LongCountAsync(token);
            await target.AppendAsync(reader.Plan.Partition.Partition, reader.Records, reader.ReadAsync(token), token);
            return reader.Records;
        }
    }

    /// <summary>Advances a reader past the records that the target has, and returns whether more remain.</summary>
    private async Task<bool> CompareAsync(CommittedReader reader, ExistingTopic existing, CancellationToken cancellation)
    {
        var partition = reader.Plan.Partition.Partition;
        var (start, end) = existing.Offsets[partition];
        await using var expected = reader.ReadAsync(cancellation).GetAsyncEnumerator(cancellation);
        var hasExpected = await expected.MoveNextAsync();
        await foreach (var actual in target.ReadAsync(partition, start, end, cancellation))
        {
            // Retention or compaction may have removed records, if the user has enabled them.
            while (hasExpected && reader.Records < actual.Offset)
                hasExpected = await expected.MoveNextAsync();
            if (!hasExpected || !expected.Current.HasSameContent(actual))
                throw Foreign($"offset {actual.Offset} of partition {partition} is not a record of this restore");
            hasExpected = await expected.MoveNextAsync();
        }
        return reader.Records == end ? hasExpected : throw Foreign($"offset {end - 1} of partition {partition} was deleted, or is a transaction marker");
    }

    private RestoreException Foreign(string reason) =>
        new($"Cannot append to the existing topic {settings.Topic}: {reason}. Choose another name with --target-topic, or delete the topic.");
}
