namespace Barnabas.WebConsole.Contracts;

/// <summary>The records that a page shows: a bounded window without gaps, and the token that continues below it. Not thread-safe.</summary>
/// <param name="isNewestFirst">The direction of the search.</param>
internal sealed class RecordList(bool isNewestFirst)
{
    public const int PageSize = 50;
    public const int MaxRows = 500;

    private readonly List<RecordRow> _rows = [];

    // The best matches of the search in progress. Later results may displace them.
    private List<RecordRow> _page = [];

    public IEnumerable<RecordRow> Records => _rows.Concat(_page);

    public int Count => _rows.Count + _page.Count;

    /// <summary>The number of rows that were removed from the top to stay within <see cref="MaxRows"/>.</summary>
    public int Hidden { get; private set; }

    /// <summary>The token of the next page, or null if there is none.</summary>
    public string? Next { get; private set; }

    /// <summary>Discards all rows, because their topic was deleted.</summary>
    public void Clear()
    {
        _rows.Clear();
        (_page, Next, Hidden) = ([], null, 0);
    }

    /// <summary>Discards the results of an interrupted search, which the next one returns again.</summary>
    public void BeginPage() => _page = [];

    /// <summary>Adds an incremental result of the search for the next page.</summary>
    public void Append(FoundRecords found)
    {
        _page = RecordRow.TakeFirst(_page.Concat(found.Records), PageSize, isNewestFirst);
        if (found.Ends is null)
            return;
        _rows.AddRange(_page);
        (_page, Next) = ([], found.Next);
        var excess = Math.Max(0, _rows.Count - MaxRows);
        _rows.RemoveRange(0, excess);
        Hidden += excess;
    }

    /// <summary>Puts the complete result of a live poll on top. The rows that it displaces become part of the next page.</summary>
    public void Prepend(FoundRecords found)
    {
        // More than a page has arrived, so the old rows do not follow the new ones.
        if (found.Next is not null)
        {
            _rows.Clear();
            Next = found.Next;
        }
        // Offsets repeat after a log is truncated.
        _rows.RemoveAll(row => found.Records.Any(arrived => arrived.Partition == row.Partition && arrived.Offset <= row.Offset));
        _rows.InsertRange(0, found.Records);
        if (_rows.Count <= PageSize)
            return;
        var positions = OffsetToken.Parse(Next ?? "");
        foreach (var displaced in _rows.Skip(PageSize).Reverse())
            positions[displaced.Partition] = displaced.Offset + 1;
        _rows.RemoveRange(PageSize, _rows.Count - PageSize);
        Next = OffsetToken.Write(positions);
    }
}
