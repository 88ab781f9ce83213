using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Records;

/// <summary>A bounded, sorted set of the records that a page shows.</summary>
/// <param name="isNewestFirst">The order.</param>
internal sealed class RecordList(bool isNewestFirst)
{
    public const int Most = 500;

    private readonly SortedSet<RecordRow> _records = new(
        Comparer<RecordRow>.Create((one, other) => isNewestFirst ? RecordRow.Compare(other, one) : RecordRow.Compare(one, other))
    );

    public IEnumerable<RecordRow> Records => _records;

    public int Count => _records.Count;

    /// <summary>Adds records, and drops the last ones in sort order if the limit is exceeded.</summary>
    /// <param name="records">The records.</param>
    /// <param name="most">The maximum number of records to keep.</param>
    public void Add(IEnumerable<RecordRow> records, int most)
    {
        _records.UnionWith(records);
        while (_records.Count > most)
            _records.Remove(_records.Max!);
    }
}
