using System.Text;

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>The transactions that have been handled: MySQL's intervals per source, or MariaDB's last transaction per domain. Not thread-safe.</summary>
internal sealed class GtidSet
{
    private readonly SortedDictionary<string, List<(long First, long Last)>> _sources = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _domains = new(StringComparer.Ordinal);

    /// <exception cref="ConnectException">The text is invalid, or has tagged GTIDs.</exception>
    public GtidSet(string text)
    {
        foreach (var entry in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            Add(entry);
    }

    public bool IsEmpty => _sources.Count + _domains.Count == 0;

    /// <summary>Whether the GTIDs have MariaDB's form.</summary>
    public bool HasDomains => _domains.Count > 0;

    /// <summary>Whether a set of MySQL has tagged GTIDs, which are not supported.</summary>
    public static bool HasTags(string text) => text.Split(':').Skip(1).Any(part => part is not [>= '0' and <= '9', ..]);

    /// <summary>Adds <c>UUID:1-5:7</c> or <c>DOMAIN-SERVER-SEQUENCE</c>.</summary>
    public void Add(string entry)
    {
        if (entry.Split('-') is [var domain, var server, var sequence] && ((string[])[domain, server, sequence]).All(IsNumber))
        {
            _domains[domain] = entry;
            return;
        }
        var parts = entry.ToLowerInvariant().Split(':');
        foreach (
            var bounds in parts.Length > 1
                ? parts.Skip(1).Select(interval => interval.Split('-'))
                :
                [
                    [""],
                ]
        )
        {
            if (!Guid.TryParseExact(parts[0], "D", out _) || bounds.Length > 2 || !bounds.All(IsNumber))
                throw new ConnectException($"The GTID set {entry} is invalid, or has tagged GTIDs, which are not supported.");
            var intervals = _sources.TryGetValue(parts[0], out var known) ? known : _sources[parts[0]] = [];
            Merge(intervals, long.Parse(bounds[0], CultureInfo.InvariantCulture), long.Parse(bounds[^1], CultureInfo.InvariantCulture));
        }

        static bool IsNumber(string text) => text.Length is > 0 and < 19 && text.All(char.IsAsciiDigit);
    }

    /// <summary>Encodes MySQL's intervals for COM_BINLOG_DUMP_GTID, whose ends are exclusive.</summary>
    public byte[] Encode()
    {
        List<byte> bytes = [.. BinlogDump.Little(_sources.Count, 8)];
        foreach (var (source, intervals) in _sources)
        {
            bytes.AddRange([.. Guid.Parse(source).ToByteArray(bigEndian: true), .. BinlogDump.Little(intervals.Count, 8)]);
            foreach (var (first, last) in intervals)
                bytes.AddRange([.. BinlogDump.Little(first, 8), .. BinlogDump.Little(last + 1, 8)]);
        }
        return [.. bytes];
    }

    public override string ToString()
    {
        var text = new StringBuilder().AppendJoin(',', _domains.Values);
        foreach (var (source, intervals) in _sources)
        {
            text.Append(text.Length > 0 ? "," : "").Append(source);
            foreach (var (first, last) in intervals)
                text.Append(CultureInfo.InvariantCulture, $":{first}-{last}");
        }
        return text.ToString();
    }

    private static void Merge(List<(long First, long Last)> intervals, long first, long last)
    {
        var index = intervals.Count;
        while (index > 0 && intervals[index - 1].Last >= first - 1)
            index--;
        while (index < intervals.Count && intervals[index].First <= last + 1)
        {
            (first, last) = (Math.Min(first, intervals[index].First), Math.Max(last, intervals[index].Last));
            intervals.RemoveAt(index);
        }
        intervals.Insert(index, (first, last));
    }
}
