using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Records;

/// <summary>The records that a page shows, each once and in order; no more than a page can hold.</summary>
/// <param name="isNewestFirst">The order.</param>
internal sealed class RecordList(bool isNewestFirst)
{
    public const int Most = 500;

    private readonly SortedSet<RecordRow> _records =
        new(Comparer<RecordRow>.Create((one, other) => isNewestFirst ? RecordRow.Compare(other, one) : RecordRow.Compare(one, other)));

    public IEnumerable<RecordRow> Records => _records;

    public int Count => _records.Count;

    /// <summary>Takes records in, and lets those go that come last where there are too many.</summary>
    /// <param name="records">The records.</param>
    /// <param name="most">How many are shown.</param>
    public void Add(IEnumerable<RecordRow> records, int most)
    {
        _records.UnionWith(records);
        while (_records.Count > most) _records.Remove(_records.Max!);
    }
}
