using System.Globalization;

namespace Barnabas.Interop.Tests.History;

/// <summary>A record of the history topic. Its value is TRANSACTION/INDEX.</summary>
internal readonly record struct LogEntry(int Partition, long Offset, string Value)
{
    public string Transaction => Value.Split('/')[0];
}

/// <summary>
/// What the clients observed, and the guarantees that it must satisfy. Each client runs a transactional producer, a consumer group member and a share group
/// member, and reports one event per line. Times are Unix timestamps in milliseconds.
/// <list type="bullet">
/// <item><c>committing NAME</c>, <c>committed NAME</c> and <c>aborted NAME</c>: the progress of a transaction.</item>
/// <item><c>consumed PARTITION OFFSET VALUE TIME</c>: the consumer group received a record, in a poll that started at TIME.</item>
/// <item><c>offset PARTITION OFFSET TIME</c>: an offset commit had succeeded by TIME.</item>
/// <item><c>delivered PARTITION OFFSET VALUE</c>: the share group received a record.</item>
/// <item><c>accepted PARTITION OFFSET</c>: the broker confirmed an acknowledgement.</item>
/// <item><c>error TEXT</c> and <c>fatal TEXT</c>: an error that a node failure can cause, and one that it must not cause.</item>
/// </list>
/// </summary>
internal sealed class ClientHistory(IEnumerable<string> lines)
{
    public const string Topic = "history";
    public const int Partitions = 6;
    public const int RecordsPerTransaction = 4;

    private readonly ILookup<string, string[]> _events = lines.Select(line => line.Split(' ')).ToLookup(words => words[0], words => words[1..]);

    public int Count(string kind) => _events[kind].Count();

    /// <summary>Returns the records that one of the groups has not received.</summary>
    public IEnumerable<LogEntry> Unread(IReadOnlyList<LogEntry> log) => log.Except(Received("consumed")).Union(log.Except(Received("delivered")));

    /// <summary>Returns examples of each violated guarantee.</summary>
    /// <param name="log">The committed records, read after all producers have stopped.</param>
    public Dictionary<string, string> FindAnomalies(IReadOnlyList<LogEntry> log)
    {
        var sizes = log.Distinct().GroupBy(entry => entry.Transaction).ToDictionary(one => one.Key, one => one.DistinctBy(entry => entry.Value).Count());
        var mayBeVisible = Names("committing").Except(Names("aborted")).ToHashSet();
        var commits = _events["offset"].ToLookup(words => words[0], words => (Offset: Number(words[1]), Time: Number(words[2])));
        var anomalies = new Dictionary<string, IEnumerable<string>>
        {
            ["lost"] = Names("committed").Where(name => !sizes.ContainsKey(name)),
            ["torn"] = sizes.Where(size => size.Value != RecordsPerTransaction).Select(size => size.Key),
            ["duplicate"] = Repeated(log.Select(entry => entry.Value)),
            ["aborted read"] = log.Concat(Received("consumed")).Concat(Received("delivered")).Select(entry => entry.Transaction).Except(mayBeVisible),
            ["received but not in the log"] = Received("consumed").Concat(Received("delivered")).Except(log).Select(entry => $"{entry}"),
            ["skipped"] = Unread(log).Select(entry => $"{entry}"),
            ["consumed below a committed offset"] =
                from words in _events["consumed"]
                let offset = Number(words[1])
                let time = Number(words[3])
                where commits[words[0]].Any(commit => commit.Offset > offset && commit.Time < time)
                select string.Join(' ', words),
            ["accepted twice"] = Repeated(_events["accepted"].Select(words => string.Join(' ', words))),
            ["fatal error"] = _events["fatal"].Select(words => string.Join(' ', words)),
        };
        return anomalies
            .Select(kind => (kind.Key, Examples: string.Join("; ", kind.Value.Take(5))))
            .Where(kind => kind.Examples.Length > 0)
            .ToDictionary(kind => kind.Key, kind => kind.Examples);
    }

    private static IEnumerable<string> Repeated(IEnumerable<string> items) =>
        items.CountBy(item => item).Where(count => count.Value > 1).Select(count => count.Key);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private IEnumerable<string> Names(string kind) => _events[kind].Select(words => words[0]);

    private IEnumerable<LogEntry> Received(string kind) => _events[kind].Select(words => new LogEntry((int)Number(words[0]), Number(words[1]), words[2]));
}
