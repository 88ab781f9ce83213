using System.Runtime.CompilerServices;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Operations.Probing;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Contracts;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Searches all partitions of a topic together, forwards or backwards, until it has the requested number of records. Its memory does not depend on the topic's
/// size. The methods throw <see cref="KafkaException"/> if the cluster is unreachable or rejects a request, or if other reads occupy the memory budget.
/// Thread-safe.
/// </summary>
internal sealed class RecordSearch(AdminClient admin, ConsumerOptions options, ClientEnvironment environment)
{
    // Each step discards the data that the previous one has prefetched.
    private const int LargestStep = 200_000;

    // The smallest size has space for a decompressed batch, or for the decoded forms of a record of 1 MiB.
    private const long MinReadBytes = 12 * 1024 * 1024;
    private const long MaxReadBytes = 64 * 1024 * 1024;

    private static readonly TimeSpan MemoryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private long ReadBytes => Math.Clamp(environment.Memory.Bytes / 32, MinReadBytes, MaxReadBytes);

    /// <summary>Runs a search, and periodically yields new matches and progress. Unavailable partitions are skipped and reported.</summary>
    public async IAsyncEnumerable<FoundRecords> RunAsync(RecordQuery query, SchemaLookup? schemas, [EnumeratorCancellation] CancellationToken stop)
    {
        var ranges = await FindRangesAsync(query, stop);
        var search = new Search(query, ranges);
        var decoder = new RecordDecoder(query, schemas, environment.Time);
        var screen = new RecordScreen(query, schemas is not null, file: null);
        var reportedAt = environment.Time.GetTimestamp();
        // Polling an idle topic opens no connections.
        using var memory = ranges.Ranges.Values.Any(range => range.From < range.To) ? await ClaimMemoryAsync(MemoryTimeout, stop) : null;
        await using var reader = memory is null ? null : OpenReader(query);
        while (reader is not null && search.NextStep(LargestStep) is { Count: > 0 } step)
        {
            reader.Assign(step);
            while (reader is { Remaining.Count: > 0, IsStalled: false })
            {
                foreach (var record in await PollCandidatesAsync(reader, screen, search, stop))
                {
                    if (!search.IsSatisfied(record.Partition) && await decoder.DecodeCandidateAsync(record, stop) is { } decoded)
                        search.Take(decoded);
                }
                foreach (var partition in step.Count == reader.Remaining.Count ? [] : step.Keys.Except(reader.Remaining.Keys).ToList())
                {
                    search.Complete(partition);
                    step.Remove(partition);
                }
                if (environment.Time.GetElapsedTime(reportedAt) < ProgressInterval)
                    continue;
                yield return search.TakeProgress(isLast: false);
                reportedAt = environment.Time.GetTimestamp();
            }
            foreach (var partition in reader.Remaining.Keys)
                search.Abandon(partition);
        }
        yield return search.TakeProgress(isLast: true);
    }

    /// <summary>Yields an empty result, and then every matching record that is appended after it.</summary>
    public async IAsyncEnumerable<FoundRecords> FollowAsync(RecordQuery query, SchemaLookup? schemas, [EnumeratorCancellation] CancellationToken stop)
    {
        var (scanned, reportedAt) = (0L, (long?)null);
        while (true)
        {
            var found = await CollectAsync(query, schemas, stop);
            scanned += found.Looked;
            if (found.Records.Count > 0 || reportedAt is null || environment.Time.GetElapsedTime(reportedAt.Value) > KeepAliveInterval)
            {
                yield return found with
                {
                    Looked = scanned,
                    Total = scanned,
                    Next = null,
                    Ends = null,
                };
                reportedAt = environment.Time.GetTimestamp();
            }
            query = query with
            {
                After = OffsetToken.Parse(found.Next ?? found.Ends!),
                Positions = null,
                TopicId = found.TopicId,
                Most = RecordQuery.MaxRecords,
            };
            if (found.Next is null)
                await Task.Delay(ProgressInterval, environment.Time, stop);
        }
    }

    /// <summary>Runs a search to its end.</summary>
    public async Task<FoundRecords> CollectAsync(RecordQuery query, SchemaLookup? schemas, CancellationToken stop)
    {
        var all = new FoundRecords([], 0, 0, null);
        await foreach (var part in RunAsync(query, schemas, stop))
            all = part with { Records = RecordRow.TakeFirst(all.Records.Concat(part.Records), query.Most, query.From == SearchFrom.Newest) };
        return all;
    }

    /// <summary>Reads one record with its original, unmasked bytes.</summary>
    /// <returns>Null if the record does not exist.</returns>
    public async Task<ConsumeResult<byte[]?, byte[]?>?> FindAsync(TopicPartition partition, long offset, CancellationToken stop)
    {
        var query = new RecordQuery
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Isolation = IsolationLevel.ReadUncommitted,
        };
        var (first, end) = (await RequireRangesAsync(query, stop)).Ranges[partition];
        if (offset < first || offset >= end)
            return null;
        await foreach (var record in ReadAsync(query, new() { [partition] = (offset, offset + 1) }, hasRegistry: false, file: null, MemoryTimeout, stop))
            return record;
        return null;
    }

    /// <summary>Finds the offset ranges of a query, and fails if a partition is unavailable.</summary>
    public async Task<SearchRanges> RequireRangesAsync(RecordQuery query, CancellationToken stop)
    {
        var found = await FindRangesAsync(query, stop);
        return found.Unavailable.Count == 0 ? found : throw Unavailable(query, found.Unavailable);
    }

    /// <summary>Fails unless the memory for a read becomes available soon.</summary>
    public async Task RequireMemoryAsync(CancellationToken stop) => (await ClaimMemoryAsync(MemoryTimeout, stop)).Dispose();

    /// <summary>
    /// Reads the records in the ranges that may match, unmasked, once there is memory. It writes those that need no decoding to the file itself, in their
    /// order among the others. Fails if a partition becomes unavailable.
    /// </summary>
    public IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> ReadAsync(
        RecordQuery query,
        Dictionary<TopicPartition, (long From, long To)> ranges,
        bool hasRegistry,
        RecordFile? file,
        CancellationToken stop
    ) => ReadAsync(query, ranges, hasRegistry, file, TimeSpan.MaxValue, stop);

    private async IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> ReadAsync(
        RecordQuery query,
        Dictionary<TopicPartition, (long From, long To)> ranges,
        bool hasRegistry,
        RecordFile? file,
        TimeSpan memoryTimeout,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        using var memory = await ClaimMemoryAsync(memoryTimeout, stop);
        await using var reader = OpenReader(query);
        var screen = new RecordScreen(query, hasRegistry, file);
        reader.Assign(ranges);
        while (reader.Remaining.Count > 0)
        {
            if (reader.IsStalled)
                throw Unavailable(query, reader.Remaining.Keys.Select(partition => partition.Partition));
            foreach (var record in await PollCandidatesAsync(reader, screen, null, stop))
                yield return record;
            if (file is { IsFull: true })
                await file.FlushAsync(stop);
        }
    }

    private static async Task<List<ConsumeResult<byte[]?, byte[]?>>> PollCandidatesAsync(
        RangeReader reader,
        RecordScreen screen,
        Search? search,
        CancellationToken stop
    )
    {
        List<ConsumeResult<byte[]?, byte[]?>> candidates = [];
        (int Partition, long First, long Last)? seen = null;
        await reader.PollInPlaceAsync(
            (TopicPartition partition, in RecordView record) =>
            {
                seen = (partition.Partition, seen?.First ?? record.Timestamp, record.Timestamp);
                screen.Collect(partition, record, candidates);
            },
            stop
        );
        if (seen is var (number, first, last))
            search?.Observe(number, first, last);
        return candidates;
    }

    private static KafkaException Unavailable(RecordQuery query, IEnumerable<int> partitions) =>
        new(ErrorCode.LeaderNotAvailable, $"These partitions of {query.Topic} are unavailable: {string.Join(", ", partitions)}.");

    private Task<SearchRanges> FindRangesAsync(RecordQuery query, CancellationToken stop) =>
        SearchRanges.FindAsync(admin, query, query.Isolation ?? options.IsolationLevel, stop);

    private async Task<IDisposable> ClaimMemoryAsync(TimeSpan timeout, CancellationToken stop) =>
        await environment.Memory.ClaimAsync(ReadBytes, timeout, environment.Time, stop)
        ?? throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, "Other searches and exports occupy the console's memory. Retry later.");

    private RangeReader OpenReader(RecordQuery query) =>
        new(options.Within(ReadBytes / 4) with { IsolationLevel = query.Isolation ?? options.IsolationLevel }, environment);
}
