namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>The number of leading records that only one of two logs has. At least one of the numbers is 0.</summary>
internal readonly record struct HeadAlignment(long OnlyOnSource, long OnlyOnTarget)
{
    private const int HeadRecords = 4096;

    /// <summary>
    /// Searches each log for the first records of the other, if retention has truncated the other. The result is only a hypothesis, which
    /// <see cref="SequenceComparison"/> checks record by record.
    /// </summary>
    public static async Task<HeadAlignment> FindAsync(PartitionLog source, PartitionLog target)
    {
        if (source.Start == 0 && target.Start == 0)
            return default;
        await using var sourceRecords = source.Records.GetAsyncEnumerator();
        await using var targetRecords = target.Records.GetAsyncEnumerator();
        var (sourceHead, targetHead) = (await ReadHeadAsync(sourceRecords), await ReadHeadAsync(targetRecords));
        if (sourceHead.Count == 0 || targetHead.Count == 0)
            return default;

        // A log has lost at most as many records as its start offset, which bounds each search.
        var inTarget = new HeadSearch(sourceHead, source.Start, static (head, record) => head.IsCopiedBy(record));
        var inSource = new HeadSearch(targetHead, target.Start, static (head, record) => record.IsCopiedBy(head));
        targetHead.ForEach(inTarget.Add);
        sourceHead.ForEach(inSource.Add);
        while (!inTarget.IsFound && !inSource.IsFound && !(inTarget.IsOver && inSource.IsOver))
        {
            await inTarget.AdvanceAsync(targetRecords);
            await inSource.AdvanceAsync(sourceRecords);
        }

        // If the target is behind, it may end in the middle of the source's head.
        return inSource.Matched > inTarget.Matched ? new(inSource.Position, 0)
            : inTarget.Matched > 0 ? new(0, inTarget.Position)
            : default;
    }

    private static async Task<List<RecordDigest>> ReadHeadAsync(IAsyncEnumerator<RecordDigest> records)
    {
        List<RecordDigest> head = [];
        while (head.Count < HeadRecords && await records.MoveNextAsync())
            head.Add(records.Current);
        return head;
    }

    /// <summary>A Knuth-Morris-Pratt search for the first occurrence of a head. Identical records are common, so one record is not enough.</summary>
    private sealed class HeadSearch(List<RecordDigest> head, long maxPosition, Func<RecordDigest, RecordDigest, bool> matches)
    {
        private readonly int[] _borders = BordersOf(head);
        private long _count;

        public int Matched { get; private set; }

        public long Position => _count - Matched;

        public bool IsFound => Matched == head.Count;

        public bool IsOver { get; private set; }

        public void Add(RecordDigest record)
        {
            if (IsOver)
                return;
            while (Matched > 0 && !matches(head[Matched], record))
                Matched = _borders[Matched - 1];
            if (matches(head[Matched], record))
                Matched++;
            _count++;
            if (Position > maxPosition)
                (Matched, IsOver) = (0, true);
            IsOver |= IsFound;
        }

        public async ValueTask AdvanceAsync(IAsyncEnumerator<RecordDigest> records)
        {
            if (!IsOver && await records.MoveNextAsync())
                Add(records.Current);
            else
                IsOver = true;
        }

        private static int[] BordersOf(List<RecordDigest> head)
        {
            var borders = new int[head.Count];
            for (int i = 1, length = 0; i < head.Count; i++)
            {
                while (length > 0 && !head[i].IsCopiedBy(head[length]))
                    length = borders[length - 1];
                if (head[i].IsCopiedBy(head[length]))
                    length++;
                borders[i] = length;
            }

            return borders;
        }
    }
}
